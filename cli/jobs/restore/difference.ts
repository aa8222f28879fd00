/**
 * How the target differs from a moment of the backups. A restore shows that, and then touches only those
 * keys: the others keep their watchers, their place in clients' caches and their rank for eviction.
 */
import { Mistake } from '../../core/errors/mistake.ts'
import { readSnapshots, type Snapshots } from '../../core/files/cluster-backup.ts'
import { keyFilter } from '../../core/files/key-filter.ts'
import { type Contents, damageText, keyText, type Visited } from '../../core/files/rdb-file.ts'
import { table } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import type { Destination } from './destination.ts'
import { keepsExisting, type RestoreFlags } from './flags.ts'
import { indexesIn, type StoredIndex } from './indexes.ts'
import { KeyDigests } from './key-digests.ts'
import { fate, KeyTable } from './key-table.ts'
import type { Opened } from './origin.ts'
import { type Present, presentOf } from './present.ts'
import { Requests } from './requests.ts'

const EXAMPLES_MAX = 3

type Kind = 'changed' | 'deleted' | 'new' | 'same'

/** The keys of each kind on one primary, and about the memory that they take. */
export type Shares = Record<Kind, { keys: number; bytes: number }>

export class Difference implements Disposable {
  /** Whether the keys that are new since the moment are deleted. */
  readonly deletesNew: boolean
  /** Whether the target's data is known in full, so that `--replace` needs no flush. */
  isWhole = true
  /** The target's search indexes. */
  indexes: StoredIndex[] = []
  private readonly flags: RestoreFlags
  private readonly digests: KeyDigests
  private readonly keys = new KeyTable()
  private readonly presents: Present[] = []
  private readonly shares = new Map<Destination, Shares>()
  private readonly examples: Record<Kind, string[]> = { changed: [], deleted: [], new: [], same: [] }

  private constructor({ isOwn, pin }: Opened, nowMs: number, flags: RestoreFlags) {
    // Another deployment's history does not say which keys are new here, nor does one that lacks shards.
    const isUndo = isOwn === true && !pin?.isUndo && !flags.merge && !flags.partial
    this.deletesNew = flags.replace === true || isUndo
    this.flags = flags
    this.digests = new KeyDigests(nowMs)
  }

  /** Null if all primaries are empty, or the data is not a moment of the backups. */
  static async of(
    opened: Opened,
    all: readonly Destination[],
    flags: RestoreFlags,
  ): Promise<Difference | null> {
    const filled = all.filter(({ before, dbs }) => before.keys > 0 && dbs?.length !== 0)
    if (opened.points === undefined || filled.length === 0) return null
    using guard = new DisposableStack()
    const difference = guard.use(new Difference(opened, all[0]!.before.timeMs, flags))
    for (const destination of filled) await difference.readPresent(destination)
    await difference.compare(opened.file, all)
    guard.move()
    return difference
  }

  sharesOf(destination: Destination): Shares {
    const none = () => ({ keys: 0, bytes: 0 })
    return this.shares.getOrInsertComputed(destination, () => ({
      changed: none(),
      deleted: none(),
      new: none(),
      same: none(),
    }))
  }

  get lines(): string[] {
    const [restored, stays] = ['to be restored', 'to stay']
    const fates: Record<Kind, string> = {
      changed: keepsExisting(this.flags) ? stays : restored,
      deleted: restored,
      new: this.deletesNew ? 'to be deleted' : stays,
      same: '',
    }
    const rows = (Object.keys(fates) as Kind[]).map(kind => {
      const keys = this.shares.values().reduce((sum, each) => sum + each[kind].keys, 0)
      const examples = this.examples[kind].toSorted().join(', ') + (keys > EXAMPLES_MAX ? ', ...' : '')
      return ['', kind, `${keys}`, ...(keys === 0 || kind === 'same' ? [] : [fates[kind], examples])]
    })
    return ['The keys since that moment:', ...table(rows)]
  }

  /** Whether the target has this key of the backup as it is. */
  isSame(visited: Visited): boolean {
    return this.keys.fateOf(this.digests.idOf(visited)) === fate.same
  }

  /**
   * Deletes the new keys, if that is asked for. On a server that is nearly full it also deletes the changed
   * ones, because the old value of one may need the room of another.
   */
  async clear(): Promise<void> {
    for (const present of this.presents) {
      const { destination } = present
      const { changed, deleted, new: made } = this.sharesOf(destination)
      const { counted, max } = destination.before.memory
      const isTight = max > 0 && counted + 2 * (changed.bytes + deleted.bytes) > max
      const goes = [
        this.deletesNew && made.keys > 0 && fate.new,
        this.flags.replace && isTight && fate.changed,
      ]
      if (!goes.some(Boolean)) continue
      const requests = new Requests(destination, this.flags)
      const visit = (visited: Visited): void => {
        if (goes.includes(this.keys.fateOf(this.digests.idOf(visited)) as never)) requests.remove(visited)
      }
      await this.read(present, 'Deleting', visit, () => requests.pace())
      await requests.settle(true)
      await destination.awaitFreed()
    }
  }

  [Symbol.dispose](): void {
    for (const { file } of this.presents) file[Symbol.dispose]()
  }

  private async readPresent(destination: Destination): Promise<void> {
    const { digests, keys } = this
    const present = await presentOf(destination, this.flags.quiet === true)
    this.presents.push(present)
    const { metadata, unsupported } = await this.read(present, 'Reading the target', visited =>
      keys.add(digests.idOf(visited), digests.ofValue(visited)),
    )
    this.isWhole &&= present.hasValues && unsupported.describe().length === 0
    if (this.presents.length === 1) this.indexes = indexesIn(metadata)
  }

  private async compare(backup: Snapshots, all: readonly Destination[]): Promise<void> {
    const { digests, keys } = this
    let shared = 0
    await this.walk(backup, 'Comparing', visited => {
      const destination = all.find(each => each.takes(visited.db, visited.key))!
      if (destination.hasPassed(visited.expireAtMs)) return
      const found = keys.compare(digests.idOf(visited), () => digests.ofValue(visited))
      if (found !== fate.absent) shared++
      this.count(
        destination,
        found === fate.absent ? 'deleted' : found === fate.same ? 'same' : 'changed',
        visited,
      )
    })
    for (const present of shared < keys.size ? this.presents : [])
      await this.read(present, 'Finding the new keys', visited => {
        if (keys.fateOf(digests.idOf(visited)) === fate.new) this.count(present.destination, 'new', visited)
      })
  }

  private count(destination: Destination, kind: Kind, { bytes, db, key }: Visited): void {
    const share = this.sharesOf(destination)[kind]
    share.keys++
    share.bytes += bytes
    if (this.examples[kind].length < EXAMPLES_MAX)
      this.examples[kind].push(`${keyText(key.copy())}${db === 0 ? '' : ` in database ${db}`}`)
  }

  /** Visits the keys of a primary that the restore is about. */
  private read(
    { destination, file }: Present,
    label: string,
    visit: (visited: Visited) => void,
    afterPiece?: () => Promise<void>,
  ): Promise<Contents> {
    const counts = ({ db, key, expireAtMs }: Visited): boolean =>
      destination.dbs?.includes(db) !== false &&
      destination.takes(db, key) &&
      !destination.hasPassed(expireAtMs)
    return this.walk(file, label, visited => counts(visited) && visit(visited), afterPiece)
  }

  private async walk(
    file: Snapshots,
    label: string,
    visit: (visited: Visited) => void,
    afterPiece?: () => Promise<void>,
  ): Promise<Contents> {
    const { match, onlyDb, quiet = false } = this.flags
    const contents = await withProgress({ label, total: file.size, quiet }, advance => {
      const step = async (done: number): Promise<void> => {
        await afterPiece?.()
        advance(done)
      }
      return readSnapshots(file, step, visit, { db: onlyDb, names: keyFilter(match) })
    })
    if (contents.damage !== null) throw new Mistake(damageText(file.path, contents))
    return contents
  }
}
