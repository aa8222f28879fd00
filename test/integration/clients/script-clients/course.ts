/*
 * The work of one library in the test of libraries that depend on scripts: one part before the failover, one
 * after it.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'

export interface Course {
  /** Resolves when all of its work is complete. */
  before(): Promise<void>
  /** Continues with the same library objects and the new primary. */
  after(): Promise<void>
  end(): Promise<void>
}

/** Creates connections in Sentinel mode that wait for a primary without a limit. */
export type Connect = () => Redis

export function connector(sentinels: { host: string; port: number }[], name: string): Connect {
  return () => {
    const redis = new Redis({
      sentinels,
      name,
      maxRetriesPerRequest: null,
      sentinelRetryStrategy: () => 50,
      retryStrategy: () => 50,
    })
    // Lost connections are expected in this test.
    redis.on('error', () => {})
    return redis
  }
}

/**
 * A port that leads to the primary, for clients that do not support sentinels, like a Service in Kubernetes.
 */
export async function openProxy(primaryPort: () => number): Promise<{ port: number; server: Server }> {
  const server = createServer(client => {
    const primary = connect(primaryPort(), '127.0.0.1')
    for (const [from, to] of [
      [client, primary],
      [primary, client],
    ] as const) {
      from.on('error', () => to.destroy())
      from.on('close', () => to.destroy())
      from.pipe(to)
    }
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { port: (server.address() as AddressInfo).port, server }
}

/** Waits until `holds` returns true, or fails with what was missing. */
export async function waitFor(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const end = performance.now() + 30_000
  while (!(await holds())) {
    if (performance.now() > end) throw new Error(`in vain: ${what}`)
    await sleep(20)
  }
}
