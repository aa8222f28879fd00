/**
 * `io-uring`: whether the main thread serves a TCP connection through io_uring (docs/internals/io-uring.md).
 * The rings are made for the first connection that can use them, and stay.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { Socket } from 'node:net'
import type { ConfigStore } from '../../../config/store.ts'
import type { SendBatch } from '../../../net/send-batch.ts'
import type { Log } from '../../../ports/log.ts'
import type { Connection } from '../connection.ts'
import { USE_ONREAD } from '../read-into.ts'
import { descriptorOf } from '../socket-handle.ts'
import type * as Rings from './rings.ts'

const IS_POSSIBLE = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch) && USE_ONREAD

interface Parts {
  readonly store: ConfigStore
  readonly log: Log
  readonly batch: SendBatch
  /** Whether descriptors are few. */
  readonly isTight: boolean
  accept(connection: Connection): void
  /** See `Receiver`. */
  inOneTurn(deliver: () => void): void
}

export class IoUring {
  private readonly parts: Parts
  private onRings: ((socket: Socket) => Connection) | null = null
  /** The values of the directive with which the rings could not be made; each is tried once. */
  private readonly failed = new Set<string>()

  constructor(parts: Parts) {
    this.parts = parts
  }

  get isUsed(): boolean {
    return this.onRings !== null && this.mode !== 'no'
  }

  private get mode(): string {
    return this.parts.store.text('io-uring')
  }

  /** Takes a plain TCP socket that was just accepted; false if Node alone must serve it. */
  take(socket: Socket): boolean {
    const { mode } = this
    if (mode === 'no' || descriptorOf(socket) < 0) return false
    if (this.onRings === null && !this.failed.has(mode)) this.start(mode)
    if (this.onRings === null) return false
    this.parts.accept(this.onRings(socket))
    return true
  }

  private start(mode: string): void {
    const { batch, inOneTurn, log } = this.parts
    try {
      if (!IS_POSSIBLE) throw new Error('this system does not have it')
      const doubt = mode === 'auto' ? this.doubt() : null
      if (doubt !== null) throw new Error(`${doubt}; 'io-uring yes' tries it anyway`)
      const { makeRings }: typeof Rings = createRequire(import.meta.url)('./rings.ts')
      this.onRings = makeRings(batch, inOneTurn)
    } catch (error) {
      this.failed.add(mode)
      const level = mode === 'yes' ? 'warning' : 'notice'
      if (IS_POSSIBLE || mode === 'yes') log[level](`io_uring is not used (${(error as Error).message})`)
    }
  }

  /** Why `auto` does not try it, or null. */
  private doubt(): string | null {
    const read = (path: string): string => readFileSync(path, 'latin1')
    // A filter may end the process instead of refusing a call, and there is no way to ask it.
    if (/^Seccomp:\t[1-9]/m.test(read('/proc/self/status'))) return 'the process has a seccomp filter'
    if (this.parts.isTight) return 'the limit on open files is low'
    const [major = 0, minor = 0] = read('/proc/sys/kernel/osrelease').split(/\D/).map(Number)
    return major > 6 || (major === 6 && minor >= 12) ? null : 'it is untested before Linux 6.12'
  }
}
