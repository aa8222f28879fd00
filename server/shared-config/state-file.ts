/**
 * What a server must know before it has loaded its data, or without any: the shared users and directives,
 * and what its own files said, which tells an edit from a mere restart.
 */

import { plainText } from '../../shared/config/edited-text.ts'
import { type Around, HOW_TO_EDIT } from '../../shared/disk/checked-text.ts'
import type { Files } from '../../shared/ports/files.ts'
import {
  assumed,
  type Infer,
  optional,
  pairsOf,
  parsed,
  record,
  text,
  texts,
} from '../../shared/replication/schema.ts'
import type { Server } from '../engine/server.ts'
import { CheckedFile } from '../persistence/files/checked-file.ts'
import { entries } from './entry.ts'

const savedState = record({
  entries,
  /** See `OwnFiles`. */
  edits: entries,
  /** By the key of their topic. */
  unedited: pairsOf(text, texts),
  /** `acl-pubsub-default` when the files' users were last read. */
  allChannels: optional(assumed<boolean>()),
  /** The entries are from before a full sync, which may have undone them. */
  superseded: optional(assumed<boolean>()),
  /** See `ReplacedSecret`. */
  replacedSecret: optional(assumed<string>()),
})
export interface SavedState extends Infer<typeof savedState> {}

/** Among a user's unedited values: the passwords in the files count as edited, whatever they are. */
export const NEW_PASSWORDS = '(new passwords)'

/** Null if it is damaged. */
export function parseState(content: string): SavedState | null {
  return parsed(plainText(content), savedState)
}

/** The space before the brace is lost, and the stamp void, if another program passes the JSON on. */
export function aroundStamp(state: SavedState): Around {
  return [`${JSON.stringify({ ...state, checksum: undefined }).slice(0, -1)}, "checksum": "`, '" }']
}

const WAY_OUT =
  'Remove it and its twin, and this server takes the shared users and settings from its data or its primary.'
const FROM_THE_DATA =
  'This server takes the shared users and settings from its data or its primary. They overrule any edit ' +
  'of its files that has not spread yet.'

export class StateFile extends CheckedFile {
  /** The start has found no sound copy. */
  isLost = false

  constructor(server: Server, files: Files, state: () => SavedState) {
    super(server, files, {
      path: () => files.resolve(pathOf(server)),
      around: () => aroundStamp(state()),
    })
  }

  /**
   * Null without the file, or if it is lost; a text says why the server must not start.
   * @throws FileError
   */
  load(): SavedState | null | string {
    const text = this.read()
    if (text === null) return null
    if (typeof text === 'string')
      return parseState(text) ?? `The state file ${pathOf(this.server)} is damaged. ${WAY_OUT}`
    if (!hasOtherSource(this.server)) return `The state file ${text.message} ${WAY_OUT} ${HOW_TO_EDIT}`
    this.isLost = true
    this.giveUp(FROM_THE_DATA)
    return null
  }

  /** Takes the outcome of a save. */
  readonly saved = (failure: string | null): void =>
    this.noteSave(failure, `Shared config: can't write ${pathOf(this.server)}`)
}

/** A save may be older than the last change of a password. */
function hasOtherSource({ inCluster, store }: Server): boolean {
  const hasPeers = inCluster || store.list('replicaof').length > 0 || store.text('deployment-id') !== ''
  return hasPeers || store.bool('appendonly')
}

function pathOf({ store }: Server): string {
  return store.path('shared-config-state-file')
}
