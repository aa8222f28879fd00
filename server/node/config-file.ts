/** The configuration file, as CONFIG REWRITE replaces it: completely and durably, or not at all. */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { AtomicFile } from '../../shared/disk/atomic-file.ts'
import { directoryOf, orNull } from '../../shared/disk/attempt.ts'
import type { Server } from '../engine/server.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { ConfigRewriter } from '../subsystems.ts'
import type { NodePorts } from './ports.ts'

export class ConfigFile implements ConfigRewriter {
  /** Number of rewrites that wait for the disk. */
  pending = 0
  /** Called before a rewrite; its result is called when that has replaced the file. */
  onRewrite: () => () => void = () => () => {}
  /** Rewrites are numbered, because one must not replace the file of a later one that was faster. */
  private begun = 0
  private latest = 0
  private readonly server: Server
  private readonly turns: Turns
  private readonly ports: NodePorts

  constructor(server: Server, turns: Turns, ports: NodePorts) {
    this.server = server
    this.turns = turns
    this.ports = ports
  }

  private get path(): string {
    return this.ports.process.info().configFile
  }

  rewriteNow(all: boolean): string | null {
    const replaced = this.onRewrite()
    const file = this.write(all)
    file.commit(() => {})
    if (file.error !== null) return file.error
    this.latest = this.begun
    replaced()
    return null
  }

  rewrite(done: (failure: string | null) => void): void {
    const replaced = this.onRewrite()
    const file = this.write(false)
    const number = this.begun
    const end = (failure: string | null): void => {
      this.turns.begin()
      this.pending--
      if (failure === null && number === this.begun) replaced()
      done(failure)
    }
    this.pending++
    if (file.error !== null) {
      file.abandon()
      return this.turns.soon(() => end(file.error))
    }
    file.sync(() => {
      if (number > this.latest) file.rename()
      else file.abandon()
      if (file.error !== null) return end(file.error)
      this.latest = Math.max(this.latest, number)
      this.ports.files.syncDirectory(directoryOf(this.path), error => end(error?.message ?? null))
    })
  }

  private write(all: boolean): AtomicFile {
    const { path } = this
    const { files } = this.ports
    const { pid } = this.ports.process
    const old = orNull(() => files.readNow(path))
    const bytes = latin1Bytes(this.server.store.rewrite(old === null ? '' : latin1(old), all))
    const temporary = `${path}.${pid}.${++this.begun}.tmp`
    const file = new AtomicFile(files, { temporary, name: path, permissions: { like: path } })
    file.write(bytes, bytes.length)
    return file
  }
}
