// The rows that only `holdfast up` takes part in. Each starts its own appliances.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, createSecureContext } from 'node:tls'
import { promisify } from 'node:util'
import { env, isolation } from '../../lab/sandbox.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startUp } from './deployments.ts'
import { encryptedLinks } from './links.ts'
import type { Figures } from './loads.ts'

const CROWD = 5000
const CONNECTING_AT_ONCE = 50

/** From kill -9 of the primary until each client has the reply to a write that it sends right then. */
async function throughKillMs(cli: string, count: number): Promise<number> {
  await using appliance = await startUp(cli, '--tls')
  const secureContext = createSecureContext()
  const clients: RawClient[] = []
  const increment = async (at: number, expected: number) => {
    const reply = plain(await clients[at]!.send('INCR', `client:${at}`))
    if (Number(reply) !== expected) throw new Error(`a client's INCR number ${expected} has yielded ${reply}`)
  }
  const connectSome = async () => {
    while (clients.length < count) {
      const socket = connect(appliance.port, '127.0.0.1', { secureContext, rejectUnauthorized: false })
      const at = clients.push(new RawClient(socket, 60_000)) - 1
      await once(socket, 'secureConnect')
      await increment(at, 1)
    }
  }
  try {
    await Promise.all(Array.from({ length: CONNECTING_AT_ONCE }, connectSome))
    await sleep(2000)
    const start = performance.now()
    process.kill(appliance.pids.primary[0]!, 'SIGKILL')
    const outcomes = await Promise.allSettled(clients.map((_, at) => increment(at, 2)))
    const ms = performance.now() - start
    const failed = outcomes.filter(outcome => outcome.status === 'rejected')
    if (failed.length === 0) return ms
    throw new Error(
      `${failed.length} of ${count} clients failed in ${Math.round(ms)} ms: ${failed[0]!.reason}`,
    )
  } finally {
    for (const client of clients) client.close()
  }
}

async function tlsFailover(cli: string): Promise<Figures> {
  const [one, all] = [await throughKillMs(cli, 1), await throughKillMs(cli, CROWD)]
  return { 'one client, ms': one, '5,000 clients, ms': all, '5,000 clients, to one': all / one }
}

async function shortConnections(cli: string): Promise<Figures> {
  const sources = join(import.meta.dirname, '../../../shared/io/typescript-modules.ts')
  const program = [process.execPath, '--import', sources, join(import.meta.dirname, 'few-ports-main.ts'), cli]
  return JSON.parse((await promisify(execFile)('unshare', [...isolation, ...program], { env })).stdout)
}

export const crowds: Record<string, (cli: string) => Promise<Figures>> = {
  'tls-failover': tlsFailover,
  'short-connections': shortConnections,
  'encrypted-links': encryptedLinks,
}
