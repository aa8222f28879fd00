/**
 * The keys that one load leaves out under `skip-unsupported-keys`. The files that hold them would be replaced
 * by the next save or rewrite, so they are copied first.
 */
import { Crc64 } from '../../shared/bytes/crc64.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Unsupported } from '../rdb/read/left-out.ts'
import type { Disk } from './disk.ts'

/** How many keys of each type are logged by name. */
const NAMED_MAX = 10
/** How many types are counted apart: a damaged file can name any number of modules. */
const TYPES_MAX = 64

export class SkippedKeys {
  count: number
  /** By type: how many, and the names of the first, safe to print. */
  readonly byType: Map<string, { count: number; keys: string[] }>
  private readonly logger: Log

  constructor(logger: Log) {
    this.count = 0
    this.byType = new Map()
    this.logger = logger
  }

  add({ key, type, isMetadata }: Unsupported, db: number): void {
    const { byType } = this
    const name = byType.has(type) || byType.size < TYPES_MAX ? type : 'other'
    const found = byType.get(name) ?? { count: 0, keys: [] }
    byType.set(name, found)
    this.count++
    if (++found.count > NAMED_MAX) return
    found.keys.push(key)
    const what = isMetadata ? `the ${type} of the key '${key}'` : `the key '${key}' of type ${type}`
    this.logger.warning(`Skipping ${what} in database ${db}`)
  }

  /** Logs the totals, after the last key. */
  report(): void {
    if (this.count === 0) return
    const types = [...this.byType].map(([type, { count }]) => `${type}: ${count}`).join(', ')
    this.logger.warning(`Keys skipped because of skip-unsupported-keys: ${this.count} (${types})`)
  }
}

/**
 * Copies files, one after the other, into a file `<stem>.skipped-<checksum>`; the parts of an append only
 * file make one that Redis loads. The checksum is that of the first file, so loading the same data again adds
 * no further copy. Returns null, or why that is impossible.
 */
export function keepSkipped(disk: Disk, logger: Log, stem: string, files: readonly string[]): string | null {
  const crc = new Crc64()
  // Without the last byte: an RDB file ends with its own checksum, which makes that of the whole file zero.
  let failure = disk.readNow(files[0]!, (bytes, length) => crc.update(bytes, 0, length - 1))
  const name = `${stem}.skipped-${crc.text()}`
  const copy = disk.createNow(`${name}.tmp`, name)
  for (const file of files) failure ??= disk.readNow(file, (bytes, length) => copy.write(bytes, length))
  if (failure !== null) copy.abandon()
  else {
    copy.commit(error => {
      failure = error
    })
  }
  if (failure !== null) return `Can't keep the skipped keys in ${name}: ${failure}`
  logger.warning(`What was skipped will be missing from the next save or rewrite. A full copy is in ${name}`)
  return null
}
