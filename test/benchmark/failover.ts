/*
 * The time from kill -9 of the primary to the first write that another server accepts: one primary, two
 * replicas, three sentinels, down-after 1000 ms, all of the same kind. Each run starts a new appliance.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { fields, until } from '../support/appliance.ts'
import { asArguments, type Certificates } from '../support/certificates.ts'
import { freePort } from '../support/free-port.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { type Maker, type ServerProcess, startSentinel, startServer } from '../support/server-process.ts'
import type { Options } from './options.ts'
import { median, type Row } from './table.ts'

const targetS = 2
const patienceMs = 60_000
const pollMs = 5

export interface Appliance {
  primary: ServerProcess
  replicas: ServerProcess[]
  sentinels: ServerProcess[]
}

/** What a sentinel knows of the primary. */
export async function primaryAt(sentinel: ServerProcess): Promise<Map<string, string>> {
  return fields(plain(await sentinel.send('SENTINEL', 'MASTER', 'mymaster')))
}

async function linked(replica: ServerProcess): Promise<boolean> {
  return /^master_link_status:up/m.test(String(plain(await replica.send('INFO', 'replication'))))
}

async function knowsAll(sentinel: ServerProcess): Promise<boolean> {
  const known = await primaryAt(sentinel)
  return known.get('num-slaves') === '2' && known.get('num-other-sentinels') === '2'
}

const SECURE_PEERS = { 'tls-replication': 'yes', 'tls-auth-clients': 'no' }

export function portForPeers({ args, port }: ServerProcess): number {
  return args.includes('--tls-port') ? Number(args[args.indexOf('--tls-port') + 1]) : port
}

/** @param directives for each server */
export async function build(
  maker: Maker,
  directives: readonly string[] = [],
  tls?: Certificates,
): Promise<Appliance> {
  const secure = async () =>
    tls ? asArguments({ ...tls.directives, ...SECURE_PEERS, 'tls-port': await freePort() }) : []
  const start = async (args: string[]) =>
    startServer(maker, { args: [...directives, ...(await secure()), ...args] })
  const primary = await start(['--repl-diskless-sync-delay', '0'])
  const follow = ['--replicaof', `127.0.0.1 ${portForPeers(primary)}`]
  const replicas = [await start(follow), await start(follow)]
  for (const replica of replicas) await until('replica in sync', () => linked(replica))
  const config = [
    `sentinel monitor mymaster 127.0.0.1 ${portForPeers(primary)} 2`,
    'sentinel down-after-milliseconds mymaster 1000',
    'sentinel failover-timeout mymaster 10000',
  ].join('\n')
  const sentinels: ServerProcess[] = []
  for (let at = 0; at < 3; at++) sentinels.push(await startSentinel({ config, args: await secure() }, maker))
  for (const sentinel of sentinels) await until('sentinels know each other', () => knowsAll(sentinel))
  return { primary, replicas, sentinels }
}

/**
 * Tries to write on each replica until one accepts it. A promotion closes connections, so it opens new ones.
 */
async function firstAcceptedWrite(replicas: ServerProcess[]): Promise<void> {
  const clients = new Map<ServerProcess, RawClient>()
  const deadline = performance.now() + patienceMs
  while (performance.now() < deadline) {
    for (const replica of replicas) {
      const client = clients.get(replica) ?? (await replica.connect())
      clients.set(replica, client)
      const reply = await client.send('SET', 'failover', 'survived').catch(() => undefined)
      if (reply === undefined) clients.delete(replica)
      if (reply?.kind === 'simple') {
        for (const open of clients.values()) open.close()
        return
      }
    }
    await sleep(pollMs)
  }
  throw new Error(`no write was accepted within ${patienceMs} ms`)
}

/** @returns seconds */
async function failOnce(maker: Maker): Promise<number> {
  const { primary, replicas, sentinels } = await build(maker)
  // Now the first round of the sentinels' hellos and INFOs is complete.
  await sleep(2000)
  const start = performance.now()
  await primary.kill9()
  await firstAcceptedWrite(replicas)
  const seconds = (performance.now() - start) / 1000
  await Promise.all([primary, ...replicas, ...sentinels].map(server => server.stop()))
  return seconds
}

export async function failover({ rounds }: Options): Promise<Row[]> {
  const redis: number[] = []
  const holdfast: number[] = []
  for (let round = 0; round < rounds; round++) {
    redis.push(await failOnce('redis'))
    holdfast.push(await failOnce('holdfast'))
  }
  const show = (times: number[]) => `${median(times).toFixed(2)} s (max ${Math.max(...times).toFixed(2)})`
  return [
    {
      what: 'kill -9 of the primary to the first accepted write, down-after 1000',
      redis: show(redis),
      holdfast: show(holdfast),
      ratio: median(holdfast) / median(redis),
      target: `<= ${targetS} s`,
      met: median(holdfast) <= targetS,
    },
  ]
}
