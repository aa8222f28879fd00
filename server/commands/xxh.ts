/** What the commands compute with XXH3, whose code few servers need. */
import { Xxh3 } from '../../shared/bytes/xxh3.ts'
import type { Database } from '../keyspace/database.ts'

export { contentId } from './stream/content-id.ts'

const hasher = new Xxh3()
const digest = Buffer.alloc(8)

/** The digest of the string just looked up: XXH3 as 16 lower-case hexadecimal digits. */
export function digestOf({ records }: Database): string {
  hasher.hash(records.valueBytes, records.valueAt, records.valueLength)
  digest.writeInt32BE(hasher.high, 0)
  digest.writeInt32BE(hasher.low, 4)
  return digest.toString('hex')
}
