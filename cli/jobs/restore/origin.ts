/** What `holdfast restore` reads: an RDB file, a cluster's backup, or something that it first builds. */
import { statSync } from 'node:fs'
import type { Entry } from '../../../server/engine/metadata/format.ts'
import type { Target } from '../../core/connect/target.ts'
import { orCannot } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { findAof } from '../../core/files/aof-files.ts'
import { isList, type Snapshots, snapshotsIn } from '../../core/files/cluster-backup.ts'
import { openInput, temporaryFile } from '../../core/files/input-file.ts'
import { OpenFile } from '../../core/files/rdb-file.ts'
import { LATEST, readTime } from '../../core/flags/times.ts'
import { warn } from '../../core/output/output.ts'
import type { Recipient } from '../backups/choice.ts'
import type { Written } from '../backups/write-moment.ts'
import { keepsExisting, type RestoreFlags } from './flags.ts'

export interface Origin {
  /** The argument that names the target. */
  readonly targetArgument: string | undefined
  /** Whether it is the data of a whole deployment; a file may be that of one shard. */
  readonly isWhole: boolean
  /** Whether opening it takes long. */
  readonly isBuilt: boolean
  /** The file or directory; undefined for backups. */
  readonly path: string | undefined
  open(target: Target, recipient: Recipient): Promise<Opened>
}

/** `metadata` has the entries that a file which was built leaves out. */
export interface Opened extends Partial<Written> {
  readonly file: Snapshots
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

function namesList(path: string): boolean {
  if (path === '-') return false
  // What keeps it from being read is the first thing to tell: the name may be that of a cluster's backup.
  if (!orCannot(`read ${path}`, () => statSync(path)).isFile()) return false
  using file = new OpenFile(path)
  return isList(file)
}

/** With a flag for backups, a single argument is the target. */
export function originOf(first: string | undefined, second: string | undefined, flags: RestoreFlags): Origin {
  const { at, beforeFlush, from } = flags
  const isRelaxed = flags.rdbVersionCheck === 'relaxed'
  const untilMs = at === undefined ? LATEST : readTime(at)
  const kind = first === undefined ? null : kindOf(first)
  if (kind === 'append-only' && !beforeFlush && from === undefined) {
    const path = findAof(first!)
    const open: Origin['open'] = async (_, { pin = { untilMs, isUndo: false } }) => {
      const { writeAppendOnly } = await import('./append-only.ts')
      let metadata: Entry[] = []
      const file = await temporaryFile(path, async sink => {
        metadata = await writeAppendOnly(path, sink, pin.untilMs, flags)
      })
      return { file, metadata, ...(untilMs !== LATEST && { pin }) }
    }
    return { targetArgument: second, isWhole: false, isBuilt: true, path, open }
  }
  if ((at ?? beforeFlush ?? from ?? flags.history) !== undefined) {
    if (kind !== null && second === undefined && /^\d+$/.test(first!))
      throw new Mistake(`${first} is a file or directory here; for the port, write 127.0.0.1:${first}.`)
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
    isWhole: namesList(first),
    isBuilt: false,
    path: first,
    open: async () => ({ file: snapshotsIn(await openInput(first), isRelaxed) }),
  }
}

function momentOrigin(targetArgument: string | undefined, flags: RestoreFlags): Origin {
  const open: Origin['open'] = async (target, recipient) => {
    const { writeMoment } = await import('../backups/write-moment.ts')
    let written!: Written
    const file = await temporaryFile('the backup', async (sink, rewind) => {
      written = await writeMoment(flags, () => target, sink, {
        ...recipient,
        merges: keepsExisting(flags),
        rewind,
      })
    })
    if (!flags.quiet) warn(`The backup has ${written.text}.`)
    return { ...written, file }
  }
  return { targetArgument, isWhole: true, isBuilt: true, path: undefined, open }
}
