/*
 * What clients see of a handover, in each way that one can begin: what they see of a failover by the
 * sentinels of Redis and Valkey, which is a closed connection. Besides, no request runs without its reply.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { masterName, until } from '../../support/appliance.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles } from '../../support/oracles.ts'
import { type Arg, encodeRequest, type RawClient } from '../../support/raw-client.ts'
import { plain, type Reply } from '../../support/reply.ts'
import type { Maker } from '../../support/server-process.ts'
import { type ServerProcess, startSentinel, startServer } from '../../support/servers.ts'

const patienceMs = 60_000
/** How long a handover waits for a consumer to record its job. */
const DRAIN_MS = 1000
const peers: Maker[] = hasOracles ? ['redis', 'redis-8.8', 'valkey-9.1'] : ['redis']

interface Pair {
  primary: ServerProcess
  replica: ServerProcess
  sentinel: ServerProcess | null
  controlPort: number
}

async function ask(server: ServerProcess, ...request: Arg[]): Promise<string> {
  const client = await server.connect({ patienceMs })
  const reply = await client.send(...request).finally(() => client.close())
  return reply.kind === 'error' ? reply.text : String(plain(reply))
}

function sees(server: ServerProcess, request: string, pattern: RegExp): Promise<string> {
  return until(
    request,
    () => ask(server, ...request.split(' ')),
    text => pattern.test(text),
  )
}

async function startPair(maker: Maker, watcher: Maker | null): Promise<Pair> {
  const config = 'repl-diskless-sync-delay 0\n'
  const controlPort = await freePort()
  const ours =
    `shutdown-on-sigterm failover\nshutdown-timeout 60\ncontrol-port ${controlPort}\ncontrol-token token\n` +
    'control-bind 127.0.0.1\nappendonly yes\nappendfsync always\n'
  const primary = await startServer(maker, { config: config + (maker === 'holdfast' ? ours : '') })
  const replica = await startServer(maker, { config: `${config}replicaof 127.0.0.1 ${primary.port}\n` })
  await sees(primary, 'INFO replication', /state=online/)
  if (watcher === null) return { primary, replica, sentinel: null, controlPort }
  const sentinel = await startSentinel(
    { config: `sentinel monitor ${masterName} 127.0.0.1 ${primary.port} 1` },
    watcher,
  )
  // Redis's sentinel demotes the old primary after four periods of hellos.
  await ask(sentinel, 'SENTINEL', 'DEBUG', 'PUBLISH-PERIOD', 100, 'INFO-PERIOD', 500)
  await sees(sentinel, `SENTINEL REPLICAS ${masterName}`, /flags,slave,.*master-link-status,ok/)
  await sees(primary, 'INFO commandstats', /cmdstat_publish/)
  return { primary, replica, sentinel, controlPort }
}

const BLOCKING = [
  'BLPOP none 0',
  'BRPOP none 0',
  'BLMOVE none other LEFT LEFT 0',
  'BRPOPLPUSH none other 0',
  'BLMPOP 0 1 none LEFT',
  'BZPOPMIN none 0',
  'BZPOPMAX none 0',
  'BZMPOP 0 1 none MIN',
  'XREAD BLOCK 0 STREAMS stream $',
  'XREADGROUP GROUP group me BLOCK 0 STREAMS stream >',
  'WAIT 5 0',
]
const IDLE = [
  ['SUBSCRIBE news'],
  ['HELLO 3', 'CLIENT TRACKING ON', 'GET none'],
  ['MULTI', 'SET k v'],
  ['PING'],
]

/** Clients that wait, each in another state; only what they receive from now on is collected. */
async function waitingClients(server: ServerProcess, idle: string[][]): Promise<Map<string, RawClient>> {
  await ask(server, 'XGROUP', 'CREATE', 'stream', 'group', '$', 'MKSTREAM')
  const clients = new Map<string, RawClient>()
  for (const lines of [...idle, ...BLOCKING.map(line => [line])]) {
    const client = await server.connect({ patienceMs })
    for (const line of lines) {
      if (BLOCKING.includes(line)) client.write(`${line}\r\n`)
      else await client.send(...line.split(' '))
    }
    client.collect()
    clients.set(lines.join('; '), client)
  }
  await sees(server, 'INFO clients', new RegExp(`blocked_clients:${BLOCKING.length}\r`))
  return clients
}

/** Expects that every connection is closed after these bytes. */
async function expectLastWords(clients: Map<string, RawClient>, words: string): Promise<void> {
  for (const [state, client] of clients) {
    await client.untilClosed()
    expect([state, String(client.received())]).toEqual([state, words])
  }
}

/** Repeats requests until the connection is closed; returns the replies to the last one of each round. */
async function repeat(client: RawClient, requests: Arg[][], errors: string[], depth = 1): Promise<Reply[]> {
  const replies: Reply[] = []
  const round = Buffer.concat(requests.map(encodeRequest))
  for (let i = 1; i < depth; i++) client.write(round)
  try {
    for (;;) {
      client.write(round)
      for (const request of requests) {
        const reply = await client.next()
        if (reply.kind === 'error') errors.push(reply.text)
        else if (request === requests.at(-1)) replies.push(reply)
      }
      if (depth === 1) await sleep(1)
    }
  } catch {
    return replies
  }
}

/** Like Celery: pops a job, and records it on another connection. Returns how many it popped. */
async function consume(pops: RawClient, records: RawClient, errors: string[]): Promise<number> {
  let popped = 0
  try {
    for (;;) {
      const job = await pops.send('BRPOP', 'jobs', 0)
      if (job.kind === 'error') errors.push(job.text)
      else popped++
      await sleep(5)
      await records.send('INCR', 'recorded')
    }
  } catch {
    return popped
  }
}

/** Like PHP: asks the sentinel and connects, for each write, until one arrives at the new primary. */
async function visit({ primary, replica, sentinel }: Pair, errors: string[]): Promise<void> {
  for (let moved = sentinel === null; !moved;) {
    const asked = performance.now()
    moved = (await ask(sentinel!, 'SENTINEL', 'MASTERS')).includes(`port,${replica.port},`)
    const reply = await ask(moved ? replica : primary, 'SET', 'visit', 1).catch(() => 'OK')
    // The old primary answers READONLY to a client that needs half a second to get there.
    if (reply !== 'OK' && (moved || performance.now() - asked < 500)) errors.push(reply)
  }
}

const viaSentinel = (...options: string[]) => {
  return async ({ sentinel }: Pair) =>
    expect(await ask(sentinel!, 'SENTINEL', 'FAILOVER', masterName, ...options)).toBe('OK')
}
const viaSignal = async ({ primary }: Pair) => void process.kill(primary.pid, 'SIGTERM')
const viaApi = async ({ controlPort }: Pair) => {
  const request = { method: 'POST', headers: { authorization: 'Bearer token' } }
  expect((await fetch(`http://127.0.0.1:${controlPort}/api/v1/actions/failover`, request)).status).toBe(202)
}

const WAYS: [string, Maker | null, (pair: Pair) => Promise<void>][] = [
  ['SENTINEL FAILOVER', 'holdfast', viaSentinel()],
  ['SIGTERM', 'holdfast', viaSignal],
  ["SIGTERM, with Redis's sentinel", 'redis', viaSignal],
  ['SIGTERM, without a sentinel', null, viaSignal],
  ["the server's API", null, viaApi],
]

test.each(WAYS)(
  '%s: connections are closed, and every request that ran is answered',
  async (_, watcher, begin) => {
    const pair = await startPair('holdfast', watcher)
    const { primary, replica } = pair
    const connect = () => primary.connect({ patienceMs })
    const waiting = await waitingClients(primary, IDLE)
    const errors: string[] = []
    const counters = {
      plain: repeat(await connect(), [['INCR', 'plain']], errors),
      pipelined: repeat(await connect(), [['INCR', 'pipelined']], errors, 50),
      multi: repeat(await connect(), [['MULTI'], ['INCR', 'multi'], ['EXEC']], errors),
      script: repeat(await connect(), [['EVAL', "return redis.call('incr', KEYS[1])", 1, 'script']], errors),
    }
    const waits = repeat(await connect(), [['WAIT', 1, 0]], errors)
    const pushes = repeat(await connect(), [['LPUSH', 'jobs', 'job']], errors)
    const pops = consume(await connect(), await connect(), errors)
    const visits = visit(pair, errors)
    await sees(primary, 'GET recorded', /^\d\d/)

    const begunAt = performance.now()
    const consumedFor = pops.then(() => performance.now() - begunAt)
    await begin(pair)
    await expectLastWords(waiting, '')
    await Promise.all([waits, visits, pushes, pops, ...Object.values(counters)])
    expect(errors).toEqual([])
    for (const [key, replies] of Object.entries(counters)) {
      expect([key, Number(await ask(replica, 'GET', key))]).toEqual([key, (await replies).length])
    }
    // On a busy machine the consumer may miss its time. Then the handover has waited for all of it.
    const unrecorded = (await pops) - Number(await ask(replica, 'GET', 'recorded'))
    expect((await consumedFor) < DRAIN_MS ? [0] : [0, 1]).toContain(unrecorded)
    expect(Number(await ask(replica, 'LLEN', 'jobs'))).toBe((await pushes).length - (await pops))
    await Promise.all([primary.kill9(), replica.kill9(), pair.sentinel?.kill9()])
  },
)

test('a client that reads late, and goes on sending, gets the whole reply to what it popped', async () => {
  const pair = await startPair('holdfast', 'holdfast')
  const [slow, witness] = [await pair.primary.connect({ patienceMs }), await pair.primary.connect()]
  const job = 'j'.repeat(20_000_000)
  await slow.send('RPUSH', 'jobs', job)
  await slow.send('WAIT', 1, 0)
  slow.stopReading()
  const popped = slow.send('LPOP', 'jobs')
  await sees(pair.primary, 'LLEN jobs', /^0$/)
  await viaSentinel()(pair)
  await witness.untilClosed(patienceMs)
  slow.socket.on('data', () => slow.write('PING\r\n')).resume()
  expect(plain(await popped) === job).toBe(true)
})

test.skipIf(!hasOracles)("Valkey's coordinated failover is a handover too", async () => {
  const pair = await startPair('holdfast', 'valkey-9.1')
  const waiting = await waitingClients(pair.primary, IDLE)
  // Now and then its sentinel does not end the pause, which then lasts for this time.
  await ask(pair.sentinel!, 'SENTINEL', 'SET', masterName, 'failover-timeout', 20_000)
  await viaSentinel('COORDINATED')(pair)
  await expectLastWords(waiting, '')
})

function testPlainFailovers(maker: Maker): void {
  test("a failover by a peer's sentinel closes the connections without a word", async () => {
    const pair = await startPair(maker, maker === 'holdfast' ? 'redis' : maker)
    const waiting = await waitingClients(pair.primary, IDLE)
    await viaSentinel()(pair)
    await expectLastWords(waiting, '')
  })

  test('a plain FAILOVER or REPLICAOF answers with errors', async () => {
    const { primary, replica } = await startPair(maker, null)
    const unblocked =
      '-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)\r\n'
    for (const [server, request] of [
      [primary, ['FAILOVER']],
      [replica, ['REPLICAOF', '127.0.0.1', await freePort()]],
    ] as const) {
      const waiting = await waitingClients(server, [])
      const writer = await server.connect({ patienceMs })
      expect(await ask(server, ...request)).toBe('OK')
      await expectLastWords(waiting, unblocked)
      expect(await writer.send('SET', 'k', 'v')).toMatchObject({ text: expect.stringMatching(/^READONLY/) })
    }
  })
}

describe.concurrent('holdfast', () => testPlainFailovers('holdfast'))
describe.concurrent.each(peers)('%s', { tags: 'release' }, testPlainFailovers)
