/** What `holdfast restore` reads: an RDB file, or something that it first makes one of. */
import { statSync } from 'node:fs'
import type { Entry } from '../../../server/engine/metadata/format.ts'
import type { BackupsFlags } from '../../backups/flags.ts'
import { LATEST, readTime, timeText } from '../../backups/times.ts'
import { Mistake } from '../../mistake.ts'
import { findAof } from '../aof-files.ts'
import type { Target } from '../connect/target.ts'
import { openInput, temporaryFile } from '../input-file.ts'
import { warn } from '../output.ts'
import type { OpenFile } from '../rdb-file.ts'

export interface OriginFlags extends BackupsFlags {
  readonly skipUnsupported?: boolean
}

export interface Origin {
  /** The argument that names the target. */
  readonly targetArgument: string | undefined
  /** Whether it is the data of a whole deployment; a file may be that of one shard. */
  readonly isWhole: boolean
  /** Whether opening it takes long. */
  readonly isBuilt: boolean
  /** After `open`: the flags that name the same data again, when the restore itself is in the backups too. */
  readonly again: readonly string[]
  /** After `open`: the entries that a file which was built leaves out. */
  readonly metadata: readonly Entry[]
  open(target: Target): Promise<OpenFile>
}

function kindOf(path: string): 'append-only' | 'file' | null {
  try {
    const stat = statSync(path)
    if (stat.isDirectory() || (stat.isFile() && /\.(manifest|aof)$/.test(path))) return 'append-only'
    return stat.isSocket() ? null : 'file'
  } catch {
    return null
  }
}

/** With a flag for backups, a single argument is the target. */
export function originOf(first: string | undefined, second: string | undefined, flags: OriginFlags): Origin {
  const { at, beforeFlush, from, quiet = false, skipUnsupported: skipsUnsupported = false } = flags
  const untilMs = at === undefined ? LATEST : readTime(at)
  const kind = first === undefined ? null : kindOf(first)
  if (kind === 'append-only' && !beforeFlush && from === undefined) {
    const path = findAof(first!)
    const metadata: Entry[] = []
    const open = async (): Promise<OpenFile> => {
      const { writeAppendOnly } = await import('./append-only.ts')
      return temporaryFile(path, async sink => {
        for (const entry of await writeAppendOnly(path, sink, { untilMs, skipsUnsupported, quiet }))
          metadata.push(entry)
      })
    }
    return { targetArgument: second, isWhole: false, isBuilt: true, again: [], metadata, open }
  }
  if ((at ?? beforeFlush ?? from) !== undefined) {
    if (kind !== null || second !== undefined)
      throw new Mistake(
        '--at, --before-flush and --from read backups, so name no file; --from names their directory.',
      )
    return momentOrigin(first, flags)
  }
  if (first === undefined)
    throw new Mistake('Name a file, or a moment of the backups with --at or --before-flush.')
  if (first.includes('://')) throw new Mistake('The file comes first: "holdfast restore <file> [target]".')
  return {
    targetArgument: second,
    isWhole: false,
    isBuilt: false,
    again: [],
    metadata: [],
    open: () => openInput(first),
  }
}

function momentOrigin(targetArgument: string | undefined, flags: OriginFlags): Origin {
  const again: string[] = []
  const metadata: Entry[] = []
  const open = async (target: Target): Promise<OpenFile> => {
    const { writeMoment } = await import('../../backups/write-moment.ts')
    return temporaryFile('the backup', async sink => {
      const { text, points, metadata: entries } = await writeMoment(flags, () => target, sink, true)
      for (const entry of entries) metadata.push(entry)
      again.push(...(flags.beforeFlush ? ['--before-flush'] : []), '--at', timeText(points[0]!.timeMs))
      if (!flags.quiet) warn(`The backup has ${text}.`)
    })
  }
  return { targetArgument, isWhole: true, isBuilt: true, again, metadata, open }
}
