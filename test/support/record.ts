/* Gives running processes the record of a deployment by the server's own commands, as quorum writes need it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseInfo } from '../../shared/health/fields.ts'
import { plain, type Reply } from './reply.ts'

export const DEPLOYMENT_ID = 'test'
const TRIES_MAX = 3000

export interface Founder {
  readonly port: number
  readonly host?: string
  /** Returns the reply as plain values, or an Error. */
  ask(...request: string[]): Promise<unknown>
}

/** A `ServerProcess` as a founder. */
export function founder(server: { port: number; send(...request: string[]): Promise<Reply> }): Founder {
  return { port: server.port, ask: (...request) => server.send(...request).then(plain) }
}

/**
 * Returns when the primary has taken the record. Servers without a `deployment-id` get one.
 * @param servers the primary, and then its replicas, which may still be connecting
 */
export async function foundRecord(
  servers: readonly Founder[],
  sentinels: readonly Pick<Founder, 'host' | 'port'>[] = [],
): Promise<void> {
  const members: object[] = []
  let id = ''
  for (const server of servers) {
    const { host = '127.0.0.1', port } = server
    const info = async () => parseInfo(String(await server.ask('INFO', 'replication')))
    id = (await info()).deployment_id ?? DEPLOYMENT_ID
    await server.ask('CONFIG', 'SET', 'deployment-id', id)
    members.push({ kind: 'server', host, port, role: 'voter', id: (await info()).deployment_member_id })
  }
  for (const { host = '127.0.0.1', port } of sentinels) members.push({ kind: 'sentinel', host, port })
  const record = JSON.stringify({ id, generation: 1, version: 1, members })
  for (let tries = 0; ; tries++, await sleep(50)) {
    const reply = String(await servers[0].ask('DEPLOYMENT', 'FOUND', record))
    if (reply === 'OK') return
    if (!/TRYAGAIN|LOADING/.test(reply) || tries === TRIES_MAX) throw new Error(`the founding gets ${reply}`)
  }
}
