/**
 * Which folder of the store a server's log belongs to. The marks of its primary name the folder, and
 * `backup.state` remembers it for a restart.
 *
 * Two deployments must never archive to one folder. So that file counts only at the *place* where it was
 * written, which is a host, a port and a directory: a server that starts on a copy of the files begins a
 * folder of its own. So does a replica that is made a primary without a failover.
 */
import { sha1Into } from '../../shared/bytes/sha1.ts'
import { orNull } from '../../shared/disk/attempt.ts'
import { BeyondRepair } from '../../shared/disk/checked-text.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { Server } from '../engine/server.ts'
import { CheckedFile } from '../persistence/files/checked-file.ts'
import { isShardFolder, isUnsharded, suffixOf, UNSHARDED } from './layout.ts'

export const STATE_FILE = 'backup.state'

interface State {
  readonly folder: string
  readonly place: string
  readonly origin: string | null
  readonly isGuest: boolean
}

/** One line: the folder, the hash of the place, the origin or `-`, perhaps `guest`, and the checksum. */
export function parseState(text: string): State | null {
  const [folder = '', place = '', origin = ''] = text.match(/[\w.]+/g) ?? []
  if (!isShardFolder(folder)) return null
  return { folder, place, origin: isShardFolder(origin) ? origin : null, isGuest: text.includes(' guest ') }
}

function formatState({ folder, place, origin, isGuest }: State): string {
  return `${folder} ${place} ${origin ?? '-'} ${isGuest ? 'guest ' : ''}`
}

function hashOf(text: string): string {
  const hash = Buffer.alloc(20)
  sha1Into(hash, 0, Buffer.from(text))
  return hash.toString('hex', 0, 8)
}

export class FolderChoice {
  /** Host, port and directory; `place` is its hash. */
  readonly placeText: string
  readonly place: string
  /** The suffix of the folder's name. A cluster has none until it is moved or copied. */
  suffix: string
  /** The suffix that this process uses if it begins a folder. */
  readonly ownSuffix: string
  /**
   * The folder that ours descends from: the one in the files that this server had at its first start at this
   * place, or the one whose log it continues.
   */
  origin: string | null
  /**
   * `host` if this server has logged the last mark that named its folder, `guest` if its primary has; else
   * null.
   */
  role: 'host' | 'guest' | null
  private readonly server: Server
  private readonly file: CheckedFile
  /** What the file says or is to say, before its checksum; null if there is no file. */
  private line: string | null = null
  private hasSaved = false

  /** At the start, before the server has written any file; or when backups are switched on. */
  constructor(server: Server, files: Files, hostName: string, isCluster: boolean) {
    const { store } = server
    const announced = store.text('cluster-announce-hostname') || store.text('replica-announce-ip')
    const port = store.number('port') || store.number('tls-port')
    const path = (): string => files.resolve(STATE_FILE)
    this.server = server
    this.file = new CheckedFile(server, files, { path, around: () => [this.line!] })
    const text = this.read()
    const state = parseState(text ?? '')
    if (text !== null) this.line = state === null ? '- ' : formatState(state)
    this.placeText = `${hostName}:${port}${announced && ` (${announced})`} in ${files.resolve('.')}`
    this.place = hashOf(this.placeText)
    this.ownSuffix = `.${server.runId.slice(-8)}`
    const isOfThisMode = state !== null && isUnsharded(state.folder) !== isCluster
    const isHome = isOfThisMode && state.place === this.place
    const exists = (name: string): boolean => orNull(() => files.existsNow(store.path(name))) === true
    // A node that has run before, but lacks the file, may be a copy.
    const isNewNode = isCluster && !exists('cluster-config-file')
    if (isHome) this.suffix = suffixOf(state.folder)
    else this.suffix = isNewNode && !isOfThisMode ? '' : this.ownSuffix
    this.role = !isHome ? null : state.isGuest ? 'guest' : 'host'
    // Releases up to 0.3.0 have only one folder, and no such file.
    const hasData = exists('dbfilename') || exists('appenddirname') || (isCluster && !isNewNode)
    this.origin = isHome ? state.origin : (state?.folder ?? (hasData ? UNSHARDED : null))
  }

  private read(): string | null {
    const text = orNull(() => this.file.read())
    if (!(text instanceof BeyondRepair)) return text
    this.file.giveUp("The server takes its primary's folder, or begins one.")
    return ''
  }

  /**
   * Takes the folder that a mark names, and saves it.
   * @param last the folder of the mark before, if this server holds that mark
   */
  follow(folder: string, isGuest: boolean, last?: string): void {
    if (this.suffix === '' && isUnsharded(folder)) this.origin = UNSHARDED
    else if (last !== undefined && last !== folder && isUnsharded(folder)) this.origin = last
    this.suffix = suffixOf(folder)
    this.role = isGuest ? 'guest' : 'host'
    this.save(formatState({ folder, place: this.place, origin: this.origin, isGuest }))
  }

  /** Begins a new folder. The old one stays with our former primary, which may still run or may return. */
  branch(): void {
    const last = UNSHARDED + this.suffix
    this.follow(
      `${UNSHARDED}.${hashOf(`${this.server.runId} ${this.server.keyspace.state.now}`).slice(0, 8)}`,
      false,
      last,
    )
  }

  /**
   * Saves the file once after the start, and again after a failure. Only a save repairs a damaged copy, and a
   * server that gets no marks, as in a standby, would never make one.
   */
  renew(): void {
    if (this.line !== null) this.save(this.line)
  }

  private save(line: string): void {
    const isDue = !this.hasSaved || (this.file.hasFailed && !this.file.isSaving)
    if (!isDue && line === this.line) return
    this.hasSaved = true
    this.line = line
    this.file.save(failure => this.file.noteSave(failure, `Backup: can't write ${STATE_FILE}`))
  }
}
