/**
 * What a member remembers across restarts (`quorum-state-file`). A server that never had a sync set has no
 * such file. It changes only with elections and changes of the set, so it is written on the serving thread,
 * and nothing that depends on a change can leave before it is on disk.
 */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { replaceFile } from '../../shared/disk/atomic-file.ts'
import { orMissing } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { QuorumMode } from '../config/settings.ts'
import type { Server } from '../engine/server.ts'
import { count, flag, id, oneOf, optional, orNull, parsed, record, word } from '../peers/schema.ts'
import { mode, syncSet } from './schemas.ts'
import type { SyncSet } from './sync-set.ts'

/** Where a write is before this server confirms it: in memory, written to the file, or synced there. */
export const Level = { memory: 0, written: 1, synced: 2 } as const
export type Level = (typeof Level)[keyof typeof Level]

export interface MemberState {
  readonly format: 1
  readonly id: string
  readonly set: SyncSet | null
  /** An earlier set of the same deployment, which stops ours until an operator decides (`rivals.ts`). */
  readonly rival?: SyncSet | undefined
  /** The latest epoch that it has promised. */
  readonly epoch: number
  /** The latest epoch whose first entry its data has, its replication ID, and an offset that it had. */
  readonly dataEpoch: number
  readonly replid: string
  readonly dataOffset: number
  /** The same for the epochs before, oldest first: a crash may take the data back to one of them. */
  readonly earlierData?: readonly { readonly epoch: number; readonly offset: number }[] | undefined
  /** It has everything that it ever confirmed. */
  readonly intact: boolean
  /** All of that has at least this level. */
  readonly level: Level
  readonly bootId: string
  /** The offset of the data at an orderly shutdown, or -1. */
  readonly closedAt: number
  /** The value of `quorum-writes`, and what the configuration had at the start: an edit there counts. */
  readonly directive: QuorumMode
  readonly configured: QuorumMode
}

const STATE = record({
  format: oneOf([1]),
  id,
  set: orNull(syncSet),
  rival: optional(syncSet),
  epoch: count,
  dataEpoch: count,
  replid: id,
  dataOffset: count,
  earlierData: optional(list => Array.isArray(list) && list.every(record({ epoch: count, offset: count }))),
  intact: flag,
  level: oneOf(Object.values(Level)),
  bootId: word,
  closedAt: count,
  directive: mode,
  configured: mode,
})

/** The fields of a server that has promised and confirmed nothing. */
export const BLANK = {
  rival: undefined,
  epoch: 0,
  dataEpoch: 0,
  replid: '',
  dataOffset: 0,
  earlierData: undefined,
  intact: false,
  level: Level.memory,
} as const

export class StateFile {
  state: MemberState
  /** Why the state on disk may be an older one; null when it is the current one. */
  failure: string | null = null
  private readonly server: Server
  private readonly files: Files

  constructor(server: Server, files: Files) {
    const { quorumWrites } = server.settings
    this.server = server
    this.files = files
    this.state = {
      ...BLANK,
      format: 1,
      id: server.runId,
      set: null,
      bootId: '',
      closedAt: -1,
      directive: quorumWrites,
      configured: quorumWrites,
    }
  }

  private get path(): string {
    return this.files.resolve(this.server.store.path('quorum-state-file'))
  }

  /**
   * Reads the file, if there is one; returns null, or why the server must not start.
   * @throws FileError
   */
  load(): string | null {
    const bytes = orMissing(() => this.files.readNow(this.path), null)
    if (bytes === null) return null
    const state = parsed<MemberState>(plainText(latin1(bytes)), STATE)
    if (state === null) {
      return (
        `The quorum state file ${this.path} is damaged, or from a later release. Remove it, and this ` +
        'server joins its sync set again as a new member.'
      )
    }
    this.state = state
    return null
  }

  /** Changes the state, and returns whether it is on disk. */
  save(changes: Partial<MemberState> = {}): boolean {
    const { path, server } = this
    this.state = { ...this.state, ...changes }
    if (this.state.set === null) return true
    const bytes = latin1Bytes(`${JSON.stringify(this.state)}\n`)
    const failure = replaceFile(this.files, `${path}.tmp`, path, bytes)
    if (failure !== null && this.failure === null) {
      server.logger.warning(`Quorum: can't write ${path}: ${failure}. This server does not count meanwhile.`)
    }
    this.failure = failure
    return failure === null
  }

  /**
   * Forgets the sync set and takes a new ID.
   * @throws FileError
   */
  remove(): void {
    this.files.removeNow(this.path)
    this.files.syncDirectoryNow(this.files.directory())
    this.state = { ...this.state, ...BLANK, id: this.server.random.hex(40), set: null }
    this.failure = null
  }
}
