/**
 * `io-uring`: whether the main thread serves a TCP connection through io_uring (docs/internals/io-uring.md).
 * The rings are made for the first connection that can use them, and stay.
 */
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { USE_ONREAD } from '../../../../shared/io/net/read-into.ts'
import { descriptorOf } from '../../../../shared/io/net/socket-handle.ts'
import type { Server } from '../../../engine/server.ts'
import type { Sessions } from '../../../node/sessions.ts'
import { Receiver } from './receiver.ts'
import { Sender } from './sender.ts'
import { SystemCalls } from './system-calls.ts'
import { type Rings, UringConnection } from './uring-connection.ts'

const IS_POSSIBLE = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch) && USE_ONREAD

export class IoUring {
  private readonly server: Server
  private readonly sessions: Sessions
  /** Whether descriptors are few. */
  private readonly isTight: boolean
  private rings: Rings | null = null
  /** The values of the directive with which the rings could not be made; each is tried once. */
  private readonly failed = new Set<string>()

  constructor(server: Server, sessions: Sessions, isTight: boolean) {
    this.isTight = isTight
    this.server = server
    this.sessions = sessions
  }

  get isUsed(): boolean {
    return this.rings !== null && this.mode !== 'no'
  }

  private get mode(): string {
    return this.server.store.text('io-uring')
  }

  /** Takes a plain TCP socket that was just accepted; false if Node alone must serve it. */
  take(socket: Socket): boolean {
    const { mode } = this
    if (mode === 'no' || descriptorOf(socket) < 0) return false
    if (this.rings === null && !this.failed.has(mode)) this.start(mode)
    if (this.rings === null) return false
    this.sessions.accept(new UringConnection(socket, this.rings), null)
    return true
  }

  private start(mode: string): void {
    const { logger } = this.server
    const { batch } = this.server.outbox
    try {
      if (!IS_POSSIBLE) throw new Error('this system does not have it')
      const doubt = mode === 'auto' ? this.doubt() : null
      if (doubt !== null) throw new Error(`${doubt}; 'io-uring yes' tries it anyway`)
      const system = new SystemCalls()
      const sender = new Sender(system)
      const receiver = new Receiver(system, deliver => this.sessions.inOneTurn(deliver))
      this.rings = { receiver, sender, batch }
      batch.submit = sender.submit
    } catch (error) {
      this.failed.add(mode)
      const level = mode === 'yes' ? 'warning' : 'notice'
      if (IS_POSSIBLE || mode === 'yes') logger[level](`io_uring is not used (${(error as Error).message})`)
    }
  }

  /** Why `auto` does not try it, or null. */
  private doubt(): string | null {
    const read = (path: string): string => readFileSync(path, 'latin1')
    // A filter may end the process instead of refusing a call, and there is no way to ask it.
    if (/^Seccomp:\t[1-9]/m.test(read('/proc/self/status'))) return 'the process has a seccomp filter'
    if (this.isTight) return 'the limit on open files is low'
    const [major = 0, minor = 0] = read('/proc/sys/kernel/osrelease').split(/\D/).map(Number)
    return major > 6 || (major === 6 && minor >= 12) ? null : 'it is untested before Linux 6.12'
  }
}
