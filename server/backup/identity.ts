/**
 * Which folder of the store a server's log belongs to. The marks of its primary say so, and `backup.state`
 * remembers it for a restart. That file counts only at the place where it was written: a copy of the
 * configuration, or of the whole directory, begins a folder of its own.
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
}

/** The file is one line: the folder, the hash of the place, the origin or `-`, and the checksum. */
export function parseState(text: string): State | null {
  const [folder = '', place = '', origin = ''] = text.match(/[\w.]+/g) ?? []
  return isShardFolder(folder) ? { folder, place, origin: isShardFolder(origin) ? origin : null } : null
}

function formatState({ folder, place, origin }: State): string {
  return `${folder} ${place} ${origin ?? '-'} `
}

function hashOf(text: string): string {
  const hash = Buffer.alloc(20)
  sha1Into(hash, 0, Buffer.from(text))
  return hash.toString('hex', 0, 8)
}

export class Identity {
  /** Host, port and directory; `place` is its hash. */
  readonly placeText: string
  readonly place: string
  /** Of the folder's name. A cluster has none until it is moved or copied. */
  suffix: string
  /** For a folder that this process begins. */
  readonly ownSuffix: string
  /** The folder whose files this server had when it first started at this place. */
  origin: string | null
  private readonly server: Server
  private readonly file: CheckedFile
  /** What the file says or is to say, before its checksum; null if there is no file. */
  private line: string | null = null
  private hasSaved = false
  private hasFailed = false

  /** Before the server has written any file. */
  constructor(server: Server, files: Files, hostName: string, isCluster: boolean) {
    const { store } = server
    const announced = store.text('cluster-announce-hostname') || store.text('replica-announce-ip')
    const port = store.number('port') || store.number('tls-port')
    const path = (): string => files.resolve(STATE_FILE)
    this.server = server
    this.file = new CheckedFile(server, files, { path, around: () => [this.line!] })
    const text = this.read(path())
    const state = parseState(text ?? '')
    if (text !== null) this.line = state === null ? '- ' : formatState(state)
    this.placeText = `${hostName}:${port}${announced && ` (${announced})`} in ${files.resolve('.')}`
    this.place = hashOf(this.placeText)
    this.ownSuffix = `.${server.runId.slice(-8)}`
    const isOfThisMode = state !== null && isUnsharded(state.folder) !== isCluster
    const isHome = isOfThisMode && state.place === this.place
    if (isHome) this.suffix = suffixOf(state.folder)
    else this.suffix = isCluster && !isOfThisMode ? '' : this.ownSuffix
    // Releases up to 0.3.0 have only one folder, and no such file.
    const hasData = ['dbfilename', 'appenddirname'].some(name =>
      orNull(() => files.existsNow(store.path(name))),
    )
    this.origin = isHome ? state.origin : (state?.folder ?? (hasData ? UNSHARDED : null))
  }

  private read(path: string): string | null {
    try {
      return orNull(() => this.file.read())
    } catch (error) {
      if (!(error instanceof BeyondRepair)) throw error
      this.file.found(
        path,
        'neither it nor its twin is sound',
        "The server takes its primary's folder, or begins one.",
      )
      return ''
    }
  }

  /** A mark has named it. */
  follow(folder: string): void {
    if (this.suffix === '' && isUnsharded(folder)) this.origin = UNSHARDED
    this.suffix = suffixOf(folder)
    this.save(formatState({ folder, place: this.place, origin: this.origin }))
  }

  /** A server that gets no mark, as in a standby, saves what it has read: only that repairs damage. */
  renew(): void {
    if (this.line !== null) this.save(this.line)
  }

  private save(line: string): void {
    const isDue = !this.hasSaved || (this.hasFailed && !this.file.isSaving)
    if (!isDue && line === this.line) return
    this.hasSaved = true
    this.line = line
    this.file.save(failure => {
      if (failure !== null && !this.hasFailed)
        this.server.logger.warning(`Backup: can't write ${STATE_FILE}: ${failure}. Trying again.`)
      this.hasFailed = failure !== null
    })
  }
}
