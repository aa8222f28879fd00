/**
 * All that the tools use of the world, besides local files, so that the simulation can run whole command
 * lines. A tool is one asynchronous call, so its ports follow that call instead of being passed along.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import type { Address } from './address.ts'
import * as system from './socket.ts'

export type Stream = Pick<Socket, 'read' | 'write' | 'cork' | 'uncork' | 'destroy' | 'on' | 'remoteAddress'>

type Shell = Pick<NodeJS.Process, 'env' | 'stdin' | 'stdout' | 'stderr' | 'exitCode'>

export interface ToolPorts {
  /** @throws Mistake if the address cannot be reached */
  connect(address: Address, options: system.SocketOptions): Promise<Stream>
  /** Whether the peer says that it has `encrypt-links`. @throws Mistake like `connect` */
  encrypts?(address: Address, options: system.SocketOptions): Promise<boolean>
  /** Empty if the name is not resolved in time. */
  addressesOf(host: string, timeoutMs: number): Promise<string[]>
  /** Monotonic. */
  nowMs(): number
  wallMs(): number
  /** Calls `late` after `ms`, unless the function that it returns is called first. */
  deadline(ms: number, late: () => void): () => void
  randomHex(bytes: number): string
  /** From now on Ctrl-C calls this before it ends the process. */
  onInterrupt(last: () => void): void
  readonly shell: Shell
}

const SYSTEM: ToolPorts = {
  connect: system.openSocket,
  encrypts: system.encrypts,
  addressesOf: system.addressesOf,
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  deadline: system.deadline,
  randomHex: bytes => randomBytes(bytes).toString('hex'),
  onInterrupt(last) {
    process.once('SIGINT', () => {
      last()
      process.kill(process.pid, 'SIGINT')
    })
  },
  shell: process,
}

const scope = new AsyncLocalStorage<ToolPorts>()

/** They hold for `work`, and for all that it awaits. */
export function withPorts<T>(given: ToolPorts, work: () => T): T {
  return scope.run(given, work)
}

export const ports = (): ToolPorts => scope.getStore() ?? SYSTEM
export const shell = (): Shell => ports().shell
export const nowMs = (): number => ports().nowMs()
export const wallMs = (): number => ports().wallMs()
export const randomHex = (bytes: number): string => ports().randomHex(bytes)
export const deadline = (ms: number, late: () => void): (() => void) => ports().deadline(ms, late)
export const sleep = (ms: number): Promise<void> => new Promise(resolve => deadline(ms, resolve))
