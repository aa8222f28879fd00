/*
 * Free ports that stay free while their server is down. Otherwise a parallel test could take the port of a
 * killed server, and that server's sentinels would make the newcomer a replica.
 *
 * The ports are even, and below those that the kernel hands out. Whoever listens on the odd port after one
 * owns it, which works across processes and ends with the owner.
 */
import { isFree, listenOn } from '../core/local/busy-ports.ts'
import { host } from '../core/local/layout.ts'

const LOWEST = 10_000
const PAIRS = 2000

export interface Reservation {
  readonly port: number
  release(): void
}

export async function reservePort(): Promise<Reservation> {
  const first = Math.floor(Math.random() * PAIRS)
  for (let i = 0; i < PAIRS; i++) {
    const port = LOWEST + 2 * ((first + i) % PAIRS)
    const lock = (await listenOn(port + 1))?.unref()
    if (lock === undefined) continue
    if (await isFree(port)) return { port, release: () => void lock.close() }
    lock.close()
  }
  throw new Error(`No port from ${LOWEST} to ${LOWEST + 2 * PAIRS - 1} is free on ${host}.`)
}
