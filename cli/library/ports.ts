import { isFree, listenOn } from '../appliance/busy-ports.ts'
import { host } from '../appliance/layout.ts'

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
