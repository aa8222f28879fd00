/** DEBUG STRUCTSIZE: sizes in bytes of the data structures used here. */
import { BUCKET_BYTES } from '../../../memory/buckets.ts'
import type { DebugSubcommand } from './subcommand.ts'

/** Size of a record without its key: without an expiry, and what an expiry adds. */
const RECORD = 8
const EXPIRY = 12

export const debugStructsize: DebugSubcommand = {
  name: 'STRUCTSIZE',
  least: 2,
  most: 2,
  summary: "Tells how many bytes a record's header, an expiry and a bucket take.",
  run({ reply }) {
    reply.status(`bits:64 record:${RECORD} expiry:${EXPIRY} bucket:${BUCKET_BYTES}`)
  },
}
