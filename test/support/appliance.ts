/*
 * A whole appliance as child processes on free ports: one primary, two replicas and three sentinels, each
 * with its own configuration file. It is ready when every sentinel knows all others and both replicas are in
 * sync, with quorum writes as voters of a record and members of its sync set.
 *
 * A busy machine must not cause a failover that the test did not ask for. So silence alone makes no server
 * count as down, unless the test says so (`replaceSilent`); a killed one is known by its refused connections.
 * For the same reason requests wait long for a quorum.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { type Fields, parseInfo } from '../../shared/health/fields.ts'
import { DEPLOYMENT_ID, founder, foundRecord } from './record.ts'
import { plain } from './reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from './server-process.ts'

export const masterName = 'mymaster'
const host = '127.0.0.1'
const patienceMs = 60_000
/** Longer than any test. */
const neverMs = 600_000

export interface Appliance {
  servers: ServerProcess[]
  sentinels: ServerProcess[]
}

/** Reads until the value is accepted, and returns it; otherwise fails with the last value. */
export async function until<T>(
  what: string,
  read: () => T | Promise<T>,
  accept: (value: T) => boolean = Boolean,
): Promise<T> {
  const deadline = performance.now() + patienceMs
  for (let pollMs = 25; ; pollMs = Math.min(1.2 * pollMs, 200)) {
    const value = await read()
    if (accept(value)) return value
    if (performance.now() > deadline) throw new Error(`${what}: in the end ${JSON.stringify(value)}`)
    await sleep(pollMs)
  }
}

/** Sends one request on a new connection; null without a reply. */
function ask(server: ServerProcess, ...request: string[]): Promise<unknown> {
  return server.send(...request).then(plain, () => null)
}

/** The fields of INFO. There are none without a reply, as when a sentinel has the server close its clients. */
async function infoOf(server: ServerProcess, section: string): Promise<Fields> {
  return parseInfo(String((await ask(server, 'INFO', section)) ?? ''))
}

/** A reply that is a flat list of names and values. */
export function fields(reply: unknown): Map<string, string> {
  if (!Array.isArray(reply)) return new Map()
  return new Map(reply.flatMap((name, at) => (at % 2 === 0 ? [[String(name), String(reply[at + 1])]] : [])))
}

/**
 * @param directives further lines for the servers' configuration, or for that of each
 * @param programs those of another release
 */
export async function startAppliance(
  directives: string | readonly string[] = '',
  programs?: { server: string; sentinel: string },
): Promise<Appliance> {
  const hasQuorum = String(directives).includes('quorum-writes')
  const ofQuorum = `quorum-timeout ${patienceMs}\ndeployment-id ${DEPLOYMENT_ID}\n`
  const common = `repl-diskless-sync-delay 0\n${hasQuorum ? ofQuorum : ''}`
  const conf = (at: number) => `${common}${typeof directives === 'string' ? directives : directives[at]}\n`
  const primary = await startHoldfast({ config: conf(0), program: programs?.server })
  const follow = (at: number) =>
    startHoldfast({ config: `${conf(at)}replicaof ${host} ${primary.port}\n`, program: programs?.server })
  const servers = [primary, ...(await Promise.all([follow(1), follow(2)]))]
  // Otherwise the sentinels learn of the replicas only with their second INFO, after 10 s.
  await until(
    'the replicas are in sync',
    async () => String(await ask(primary, 'INFO', 'replication')),
    info => info.match(/state=online/g)?.length === 2,
  )
  const config = [
    `sentinel monitor ${masterName} ${host} ${primary.port} 2`,
    `sentinel down-after-milliseconds ${masterName} ${neverMs}`,
    `sentinel refused-after-milliseconds ${masterName} 1000`,
    `sentinel failover-timeout ${masterName} 10000`,
    ...(hasQuorum ? [`sentinel deployment-id ${masterName} ${DEPLOYMENT_ID}`] : []),
  ].join('\n')
  const watch = () => startSentinel({ config, program: programs?.sentinel })
  const appliance = { servers, sentinels: await Promise.all([watch(), watch(), watch()]) }
  if (hasQuorum) await foundRecord(servers.map(founder), appliance.sentinels)
  await (hasQuorum ? untilWhole : untilSettled)(appliance)
  return appliance
}

/** Waits until every sentinel knows all others and considers all of them healthy. */
export async function untilSettled({ servers, sentinels }: Appliance): Promise<void> {
  const replicas = Array(servers.length - 1).fill('slave ok')
  const wanted = ['master', servers.length - 1, sentinels.length - 1, ...replicas].join()
  const view = async (sentinel: ServerProcess) => {
    const master = fields(await ask(sentinel, 'SENTINEL', 'MASTER', masterName))
    const reply = await ask(sentinel, 'SENTINEL', 'REPLICAS', masterName)
    const seen = (Array.isArray(reply) ? reply : []).map(fields)
    const health = seen.map(replica => `${replica.get('flags')} ${replica.get('master-link-status')}`)
    return [
      master.get('flags'),
      master.get('num-slaves'),
      master.get('num-other-sentinels'),
      ...health,
    ].join()
  }
  const views = () => Promise.all(sentinels.map(view))
  await until('the sentinels know everybody', views, all => all.every(text => text === wanted))
}

/** With quorum writes: waits until any one server may fail, and returns the primary of that moment. */
export async function untilWhole(appliance: Appliance): Promise<ServerProcess> {
  const { servers } = appliance
  const look = async () => {
    await untilSettled(appliance)
    const named = servers.indexOf(await agreedPrimary(appliance))
    return { named, infos: await Promise.all(servers.map(server => infoOf(server, 'quorum'))) }
  }
  const whole = await until(
    'the sync set is whole',
    look,
    ({ named, infos }) =>
      infos[named]!.quorum_members_online === String(servers.length) &&
      infos.every(info => info.quorum_intact === '1'),
  )
  return servers[whole.named]!
}

/** The addresses of the sentinels, for clients. */
export function sentinelAddresses({ sentinels }: Appliance): { host: string; port: number }[] {
  return sentinels.map(({ port }) => ({ host, port }))
}

async function namedBy(sentinel: ServerProcess): Promise<number> {
  const address = await ask(sentinel, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName)
  return Array.isArray(address) ? Number(address[1]) : 0
}

/** The server that all sentinels name as the primary, when it is another one than `not`. */
export async function agreedPrimary(appliance: Appliance, not?: ServerProcess): Promise<ServerProcess> {
  const ports = await until(
    'the sentinels agree on the primary',
    async () => [...new Set(await Promise.all(appliance.sentinels.map(namedBy)))],
    named => named.length === 1 && named[0] !== 0 && named[0] !== not?.port,
  )
  return appliance.servers.find(({ port }) => port === ports[0])!
}

/** Has the primary hand over, and returns its successor. A sentinel that is not ready is asked again. */
export async function handOver(
  appliance: Appliance,
  sentinel = appliance.sentinels[0]!,
): Promise<ServerProcess> {
  const old = await agreedPrimary(appliance)
  const named = async () => {
    const master = fields(await ask(sentinel, 'SENTINEL', 'MASTER', masterName))
    const port = Number(master.get('port') ?? old.port)
    if (port === old.port && master.get('flags') === 'master') {
      await ask(sentinel, 'SENTINEL', 'FAILOVER', masterName)
    }
    return port
  }
  await until('the primary has handed over', named, port => port !== old.port)
  return agreedPrimary(appliance, old)
}

/** Makes a second of silence count as a failure until this primary is replaced; returns its successor. */
export async function replaceSilent(appliance: Appliance, primary: ServerProcess): Promise<ServerProcess> {
  const downAfter = (ms: number) =>
    Promise.all(
      appliance.sentinels.map(sentinel =>
        until(
          'the sentinel has the setting',
          () => ask(sentinel, 'SENTINEL', 'SET', masterName, 'down-after-milliseconds', String(ms)),
          reply => reply === 'OK',
        ),
      ),
    )
  await downAfter(1000)
  await until(
    'a replica is promoted',
    () => Promise.all(appliance.sentinels.map(namedBy)),
    ports => ports.some(port => port !== 0 && port !== primary.port),
  )
  await downAfter(neverMs)
  return agreedPrimary(appliance, primary)
}

interface Standing {
  port: number
  /** The role, and for a replica its primary and the state of the link. */
  role: string
  offset: string
}

async function standing(server: ServerProcess): Promise<Standing> {
  const info = await infoOf(server, 'replication')
  const role = [info.role, info.master_port, info.master_link_status].join(' ').trim()
  return { port: server.port, role, offset: info.master_repl_offset ?? '' }
}

/**
 * Waits until all servers except the primary follow it, have the same offset and the same data. Call this
 * when there are no more writes. A key that expires between two digests makes them differ, so they are then
 * read again. A digest blocks its server, for seconds on a busy machine; so they are read one after the
 * other.
 * @param primary without it, whichever the sentinels name at each look: a failover may still be under way
 */
export async function expectEqual(appliance: Appliance, primary?: ServerProcess): Promise<void> {
  const { servers } = appliance
  await until(
    'all follow the primary',
    async () => ({
      named: (primary ?? (await agreedPrimary(appliance))).port,
      all: await Promise.all(servers.map(standing)),
    }),
    ({ named, all }) =>
      all.every(({ port, role, offset }) => {
        const wanted = port === named ? 'master' : `slave ${named} up`
        return role === wanted && offset === all[0]!.offset
      }),
  )
  const digests = async () => {
    const read = []
    for (const server of servers) read.push(await ask(server, 'DEBUG', 'DIGEST'))
    return read
  }
  const equal = await until('all hold the same', digests, read => new Set(read).size === 1)
  expect(equal[0]).toMatch(/^[0-9a-f]{40}$/)
}
