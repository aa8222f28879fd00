/**
 * The replication IDs that the log has had. PSYNC knows two, but a server that has loaded gigabytes may have
 * missed several elections. Two servers find the end of their common history by comparing these lists.
 */

/** Before offset `end`, our log is the same as that of this history. */
export interface Branch {
  readonly id: string
  readonly end: number
}

/** The end of the log as it was found in the files at the start. */
export interface LoadedEnd {
  readonly offset: number
  /** When the load ended, by `KeyspaceState.steadyNow`. */
  readonly at: number
  /** The last bytes before that offset. */
  readonly tail: Uint8Array
  /** Commands follow the last line that names the history, and another program may have written them. */
  readonly isUnproven: boolean
}

/** The `end` of the current history. */
const OPEN_END = 10 ** 15 - 1
/** So many fit the 1,024 bytes that Redis allows a line of the append only file. */
const BRANCHES_MAX = 12

export class Ancestry {
  /** The latest first. Each change makes a new array. */
  branches: readonly Branch[] = []
  private loaded: LoadedEnd | null = null

  /** The log shares nothing with earlier histories; without an ID, with none at all. */
  begin(id: string | null): void {
    this.branches = id === null ? [] : [{ id, end: OPEN_END }]
    this.loaded = null
  }

  branch(id: string, offset: number): void {
    this.branches = upTo(this.branches, offset)
    this.inherit([{ id, end: OPEN_END }])
  }

  /** Adds the branches of a log that ours is the beginning of. */
  inherit(branches: readonly Branch[]): void {
    const all = [...branches, ...this.branches].sort((a, b) => b.end - a.end)
    this.branches = all
      .filter(({ id }, i) => all.findIndex(each => each.id === id) === i)
      .slice(0, BRANCHES_MAX)
  }

  restore(branches: readonly Branch[], loaded: LoadedEnd): void {
    this.inherit(upTo(branches, loaded.offset))
    this.loaded = loaded
  }

  /** What the files have told, if the log still ends at that offset. */
  loadedAt(end: number): LoadedEnd | null {
    return this.loaded?.offset === end ? this.loaded : null
  }

  /** Those that a new file may name at that end of the log: it lacks the bytes that prove the others. */
  proven(end: number): readonly Branch[] {
    return this.loadedAt(end)?.isUnproven ? this.branches.slice(0, 1) : this.branches
  }
}

export function upTo(branches: readonly Branch[], offset: number): Branch[] {
  return branches.map(({ id, end }) => ({ id, end: Math.min(end, offset) }))
}

/** The offset up to which two logs are known to be the same; -1 if they have no history in common. */
export function commonEnd(ours: readonly Branch[], theirs: readonly Branch[]): number {
  const ends = ours.map(({ id, end }) => Math.min(end, theirs.find(each => each.id === id)?.end ?? -1))
  return Math.max(-1, ...ends)
}

/** `id,id:end,id:end` */
export function printBranches(branches: readonly Branch[]): string {
  return branches.map(({ id, end }) => (end === OPEN_END ? id : `${id}:${end}`)).join(',')
}

/** None if the text is anything else. */
export function parseBranches(text: string): Branch[] {
  const found = text.split(',', BRANCHES_MAX).map(each => /^([0-9a-f]{40})(?::(\d{1,15}))?$/.exec(each))
  return found.includes(null) ? [] : found.map(each => ({ id: each![1]!, end: Number(each![2] ?? OPEN_END) }))
}
