/**
 * What a server must know before it has loaded its data, or without any: the shared users and directives,
 * and what its own files said, which tells an edit from a mere restart.
 */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { replaceFile } from '../../shared/disk/atomic-file.ts'
import { orMissing } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'
import { listOf, pairsOf, parsed, record, text } from '../peers/schema.ts'
import { type Entry, entries } from './entry.ts'

export interface SavedState {
  readonly entries: readonly Entry[]
  /** See `OwnFiles`. */
  readonly edits: readonly Entry[]
  readonly unedited: readonly [key: string, values: string[]][]
  /** `acl-pubsub-default` when the files' users were last read. */
  readonly allChannels?: boolean
}

/** Among a user's unedited values: the passwords in the files count as edited, whatever they are. */
export const NEW_PASSWORDS = '(new passwords)'

const STATE = record({ entries, edits: entries, unedited: pairsOf(listOf(text)) })

/** Null if it is damaged. */
export function parseState(content: string): SavedState | null {
  return parsed<SavedState>(plainText(content), STATE)
}

export class StateFile {
  private readonly server: Server
  private readonly files: Files
  private hasFailed = false

  constructor(server: Server, files: Files) {
    this.server = server
    this.files = files
  }

  private get path(): string {
    return this.server.store.path('shared-config-state-file')
  }

  /**
   * Null without the file; a text says why the server must not start.
   * @throws FileError
   */
  load(): SavedState | null | string {
    const bytes = orMissing(() => this.files.readNow(this.path), null)
    if (bytes === null) return null
    return (
      parseState(latin1(bytes)) ??
      `The state file ${this.path} is damaged. Remove it, and this server takes the shared users and ` +
        'settings from its data or its primary.'
    )
  }

  /** Returns whether it is on disk. */
  save(state: SavedState): boolean {
    const { path } = this
    const failure = replaceFile(this.files, `${path}.tmp`, path, latin1Bytes(`${JSON.stringify(state)}\n`))
    if (failure !== null && !this.hasFailed)
      this.server.logger.warning(`Shared config: can't write ${path}: ${failure}. Trying again.`)
    this.hasFailed = failure !== null
    return !this.hasFailed
  }
}
