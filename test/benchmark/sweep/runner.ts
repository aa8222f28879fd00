// A server of the sweep.
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../support/free-port.ts'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import {
  type Maker,
  type ProcessOptions,
  type ServerProcess,
  startServer,
} from '../../support/server-process.ts'
import { restingCpuUs } from '../process-usage.ts'

export const patienceMs = 300_000

export interface Candidate extends ProcessOptions {
  name: string
  maker: Maker
}

export interface Runner {
  name: string
  server: ServerProcess
  admin: RawClient
  /** The fixtures that it has. */
  built: Set<string>
}

/** Repeats a request until its reply contains `text`, and tells whether it had to. */
async function until(admin: RawClient, request: string[], text: string): Promise<boolean> {
  for (let polls = 0; polls < patienceMs / 10; polls++) {
    if (String(plain(await admin.send(...request))).includes(text)) return polls > 0
    await sleep(10)
  }
  throw new Error(`${request.join(' ')} never says ${text}`)
}

/** A new server warms itself up between requests, which would be charged to the first cases. */
async function untilIdle(pid: number): Promise<void> {
  for (let tries = 0; tries < 20; tries++) {
    const before = await restingCpuUs(pid)
    await sleep(150)
    if ((await restingCpuUs(pid)) - before < 5000) return
  }
}

/** @param isCluster makes it a cluster of one node */
export async function startRunner(
  { name, maker, ...options }: Candidate,
  isCluster: boolean,
): Promise<Runner> {
  const config = isCluster
    ? `cluster-enabled yes\ncluster-require-full-coverage no\ncluster-port ${await freePort()}\n`
    : ''
  const server = await startServer(maker, { ...options, config })
  const admin = await server.connect({ patienceMs })
  if (isCluster) {
    await admin.send('CLUSTER', 'ADDSLOTSRANGE', 0, 16383)
    await until(admin, ['CLUSTER', 'INFO'], 'cluster_state:ok')
  }
  if (maker === 'holdfast') await untilIdle(server.pid)
  return { name, server, admin, built: new Set() }
}

export async function dropFixtures({ admin, built }: Runner): Promise<void> {
  await admin.send('FLUSHALL', 'SYNC')
  built.clear()
}

/** Waits for the memory that it frees after replying, and tells whether there was any. */
export function untilFreed({ admin }: Runner): Promise<boolean> {
  return until(admin, ['INFO', 'memory'], 'lazyfree_pending_objects:0')
}
