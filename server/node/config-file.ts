/** The configuration file, as CONFIG REWRITE replaces it: completely and durably, or not at all. */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { orNull } from '../../shared/disk/attempt.ts'
import { type Draft, SavedFile } from '../../shared/disk/saved-file.ts'
import type { Server } from '../engine/server.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { ConfigRewriter } from '../subsystems.ts'
import type { NodePorts } from './ports.ts'

export class ConfigFile implements ConfigRewriter {
  readonly file: SavedFile
  /** Called before a rewrite; its result is called when that has replaced the file. */
  onRewrite: () => () => void = () => () => {}
  private readonly server: Server
  private readonly turns: Turns
  private readonly ports: NodePorts

  constructor(server: Server, turns: Turns, ports: NodePorts) {
    this.server = server
    this.turns = turns
    this.ports = ports
    this.file = new SavedFile(ports.files, () => this.draft(false))
  }

  rewriteNow(all: boolean): string | null {
    return this.file.saveNow(this.draft(all))
  }

  rewrite(done: (failure: string | null) => void): void {
    this.file.save(failure => {
      this.turns.begin()
      done(failure)
    })
  }

  private draft(all: boolean): Draft {
    const { ports } = this
    const path = ports.process.info().configFile
    const replaced = this.onRewrite()
    const old = orNull(() => ports.files.readNow(path))
    const bytes = latin1Bytes(this.server.store.rewrite(old === null ? '' : latin1(old), all))
    return { path, temporary: `${path}.${ports.process.pid}.tmp`, bytes, replaced }
  }
}
