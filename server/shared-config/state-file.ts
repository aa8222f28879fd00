/**
 * What a server must know before it has loaded its data, or without any: the shared users and directives,
 * and what its own files said, which tells an edit from a mere restart.
 */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { orMissing } from '../../shared/disk/attempt.ts'
import { SavedFile } from '../../shared/disk/saved-file.ts'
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

export class StateFile extends SavedFile {
  private readonly server: Server
  private readonly read: () => Uint8Array
  /** Whether the last save has failed. */
  hasFailed = false

  constructor(server: Server, files: Files, state: () => SavedState) {
    super(files, () => {
      const path = files.resolve(pathOf(server))
      return { path, temporary: `${path}.tmp`, bytes: latin1Bytes(`${JSON.stringify(state())}\n`) }
    })
    this.server = server
    this.read = () => files.readNow(pathOf(server))
  }

  /**
   * Null without the file; a text says why the server must not start.
   * @throws FileError
   */
  load(): SavedState | null | string {
    const bytes = orMissing(this.read, null)
    if (bytes === null) return null
    return (
      parseState(latin1(bytes)) ??
      `The state file ${pathOf(this.server)} is damaged. Remove it, and this server takes the shared ` +
        'users and settings from its data or its primary.'
    )
  }

  /** Takes the outcome of a save. */
  readonly saved = (failure: string | null): void => {
    const { server } = this
    if (failure !== null && !this.hasFailed)
      server.logger.warning(`Shared config: can't write ${pathOf(server)}: ${failure}. Trying again.`)
    this.hasFailed = failure !== null
  }
}

function pathOf({ store }: Server): string {
  return store.path('shared-config-state-file')
}
