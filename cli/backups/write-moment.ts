/** From the flags to an RDB stream, for `restore`, `backups verify` and `backups export`. */
import type { RdbSink } from '../../server/rdb/write/rdb-writer.ts'
import type { Target } from '../tools/connect/target.ts'
import { count, warn } from '../tools/output.ts'
import { keyFilter } from '../tools/restore/key-filter.ts'
import { chooseMoment, momentText } from './choice.ts'
import type { BackupsFlags } from './flags.ts'
import { type Rebuilt, rebuild } from './rebuild.ts'
import { withSource } from './source.ts'

/** Writes the moment that the flags name as RDB. `text` says what that is: `3 keys as of ...`. */
export function writeMoment(
  flags: BackupsFlags,
  target: () => Target,
  sink: RdbSink,
  mayBypass = false,
): Promise<Rebuilt & { text: string; failure: string | undefined }> {
  return withSource(flags, target, async source => {
    const moment = await chooseMoment(source, flags)
    const { match, partial: isPartial = false, quiet = false } = flags
    const rebuilt = await rebuild(moment, { sink, filter: keyFilter(match), isPartial, mayBypass, quiet })
    for (const line of rebuilt.warnings) warn(line)
    const keys = count(rebuilt.keys, match === undefined ? 'key' : 'matching key')
    const shards = rebuilt.points.length > 1 ? ` of ${rebuilt.points.length} shards` : ''
    return {
      ...rebuilt,
      failure: source.problem ?? source.lag ?? undefined,
      text: `${keys}${shards} ${momentText(moment)}`,
    }
  })
}
