/** The file with a member's state (`quorum-state-file`). A server that never had a sync set has none. */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { replaceFile } from '../../shared/disk/atomic-file.ts'
import { orMissing } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'
import { count, flag, id, oneOf, optional, orNull, parsed, record, word } from '../peers/schema.ts'
import { Level, type MemberState } from './core/member-state.ts'
import { mode, syncSet } from './messages.ts'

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

export class StateFile {
  private hasFailed = false
  private readonly server: Pick<Server, 'logger' | 'store'>
  private readonly files: Files

  constructor(server: Pick<Server, 'logger' | 'store'>, files: Files) {
    this.server = server
    this.files = files
  }

  private get path(): string {
    return this.files.resolve(this.server.store.path('quorum-state-file'))
  }

  /**
   * Returns the state, null without a file, or why the server must not start.
   * @throws FileError
   */
  read(): MemberState | string | null {
    const bytes = orMissing(() => this.files.readNow(this.path), null)
    if (bytes === null) return null
    return (
      parsed<MemberState>(plainText(latin1(bytes)), STATE) ??
      `The quorum state file ${this.path} is damaged, or from a later release. Remove it, and this ` +
        'server joins its sync set again as a new member.'
    )
  }

  /** Returns null when the state is on disk, or why it is not. */
  write(state: MemberState): string | null {
    const { path, server } = this
    const failure = replaceFile(this.files, `${path}.tmp`, path, latin1Bytes(`${JSON.stringify(state)}\n`))
    if (failure !== null && !this.hasFailed) {
      server.logger.warning(`Quorum: can't write ${path}: ${failure}. This server does not count meanwhile.`)
    }
    this.hasFailed = failure !== null
    return failure
  }

  /** @throws FileError */
  remove(): void {
    this.files.removeNow(this.path)
    this.files.syncDirectoryNow(this.files.directory())
    this.hasFailed = false
  }
}
