/*
 * Free ports for test servers, found by binding them. They are below the range that the kernel uses for
 * outgoing connections, and each of vitest's two workers has its own range, so a port remains free until its
 * server binds it, and while that server is restarted. The same holds for the ports that `up` and `init`
 * derive from one: 3,000, 10,000 and 13,000 above it.
 */
import { once } from 'node:events'
import { createServer } from 'node:net'

const lowest = process.env.VITEST_POOL_ID === '2' ? 15_500 : 14_000
const highest = lowest + 1499
const handedOut = new Set<number>()

async function canBind(port: number): Promise<boolean> {
  // A peer that still looks for an earlier server on this port would keep it from closing.
  const server = createServer(socket => socket.destroy())
  try {
    server.listen(port, '127.0.0.1')
    await once(server, 'listening')
  } catch {
    return false
  }
  server.close()
  await once(server, 'close')
  return true
}

/** A port of 127.0.0.1 that is free now and that this process has not returned before. */
export function freePort(): Promise<number> {
  return freePorts(1)
}

/**
 * The first of `count` consecutive ports, for servers that a test identifies by their number or that must
 * keep their port after a restart. All of them are free now, and this process has returned none of them
 * before.
 */
export async function freePorts(count: number): Promise<number> {
  for (let tries = 0; tries < 1000; tries++) {
    const first = lowest + Math.floor(Math.random() * (highest - lowest + 2 - count))
    const ports = Array.from({ length: count }, (_, i) => first + i)
    if (ports.some(port => handedOut.has(port))) continue
    for (const port of ports) handedOut.add(port)
    const free = await Promise.all(ports.map(canBind))
    if (!free.includes(false)) return first
  }
  throw new Error(`no ${count} free ports in a row between ${lowest} and ${highest}`)
}
