/*
 * What cluster mode costs a node that has all slots, beside a standalone Holdfast (in the column of Redis) and
 * a node of Valkey; and the atomic migration of 1,000 slots with a million keys beside Valkey's, while a client writes to them.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { keySlot, SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { freePort } from '../support/free-port.ts'
import { hasOracles } from '../support/oracles.ts'
import { plain } from '../support/reply.ts'
import { type Maker, type ServerProcess, startServer } from '../support/server-process.ts'
import { ask, info } from './contestants.ts'
import type { Options } from './options.ts'
import { type Load, redisBenchmark, type Throughput } from './redis-benchmark.ts'
import { median, type Row, ratioGoal } from './table.ts'

const KEYS = 1_000_000
const MOVED_SLOTS = 1000
const DEBUG = ['--enable-debug-command', 'yes']

async function until(server: ServerProcess, subcommand: string, text: RegExp): Promise<void> {
  for (let tries = 0; !text.test(await ask(server, 'CLUSTER', subcommand)); tries++) {
    if (tries === 12_000) throw new Error(`CLUSTER ${subcommand} does not show ${text}`)
    await sleep(10)
  }
}

/** A cluster in which the first nodes share the slots. */
export async function startCluster(
  maker: Maker,
  count: number,
  owners = 1,
  more: string[] = [],
): Promise<ServerProcess[]> {
  const nodes: ServerProcess[] = []
  const firstSlot = (at: number) => Math.floor((at * SLOT_COUNT) / owners)
  while (nodes.length < count) {
    const busPort = await freePort()
    const args = [...DEBUG, ...more, '--cluster-enabled', 'yes', '--cluster-port', String(busPort)]
    const node = await startServer(maker, { args })
    const at = nodes.push(node) - 1
    if (at < owners) await ask(node, 'CLUSTER', 'ADDSLOTSRANGE', firstSlot(at), firstSlot(at + 1) - 1)
    if (at > 0) await ask(nodes[0]!, 'CLUSTER', 'MEET', '127.0.0.1', node.port, busPort)
  }
  for (const node of nodes) await until(node, 'INFO', /cluster_state:ok/)
  return nodes
}

async function costs({ quick, rounds }: Options): Promise<Row[]> {
  const servers = [await startServer('holdfast', { args: DEBUG }), ...(await startCluster('holdfast', 1))]
  if (hasOracles) servers.push(...(await startCluster('valkey-9.1', 1)))
  const bytes: number[] = []
  for (const server of servers) {
    await ask(server, 'DEBUG', 'POPULATE', KEYS, 'key', 64)
    bytes.push((await info(server, 'used_memory')) / KEYS)
    await ask(server, 'FLUSHALL')
    await redisBenchmark(server, { words: ['-t', 'set'], pipeline: 16, requests: 2 * KEYS })
    await redisBenchmark(server, { words: ['-t', 'get'], pipeline: 16, requests: KEYS / 2 })
  }
  const [alone, inCluster] = bytes as [number, number]
  const rows: Row[] = [
    {
      what: 'used_memory per key, standalone and in a cluster',
      redis: `${alone.toFixed(1)} B`,
      holdfast: `${inCluster.toFixed(1)} B`,
      target: '<= 3 B more',
      met: inCluster - alone <= 3,
    },
  ]
  for (const pipeline of [16, 1]) {
    for (const name of ['set', 'get']) {
      const requests = (pipeline === 1 ? 20_000 : 200_000) / (quick ? 2 : 1)
      const load = { words: ['-t', name], pipeline, requests }
      const taken = await interleaved(pipeline === 1 ? servers.slice(0, 2) : servers, load, rounds)
      const [standalone, node, valkey] = taken as [Throughput[], Throughput[], Throughput[]?]
      const what = `${name.toUpperCase()} -P ${pipeline}`
      rows.push(
        compare(
          `${what}, CPU in us, standalone and in a cluster`,
          standalone,
          node,
          'cpuUsPerRequest',
          '<= 1.05',
        ),
      )
      if (valkey === undefined) continue
      rows.push(
        compare(`${what}, CPU in us, nodes of Valkey 9.1 and ours`, valkey, node, 'cpuUsPerRequest', '<= 1'),
      )
      rows.push(
        compare(`${what}, per second, nodes of Valkey 9.1 and ours`, valkey, node, 'perSecond', '>= 1'),
      )
    }
  }
  for (const server of servers) await server.stop()
  return rows
}

/** For each server, one result per round. */
async function interleaved(servers: ServerProcess[], load: Load, rounds: number): Promise<Throughput[][]> {
  const taken = servers.map((): Throughput[] => [])
  for (let round = 0; round < rounds; round++) {
    for (const server of round % 2 === 0 ? servers : servers.toReversed())
      taken[servers.indexOf(server)]!.push(await redisBenchmark(server, load))
  }
  return taken
}

function compare(
  what: string,
  others: Throughput[],
  ours: Throughput[],
  figure: keyof Throughput,
  goal: string,
): Row {
  const show = (runs: Throughput[]) =>
    median(runs.map(run => run[figure])).toFixed(figure === 'perSecond' ? 0 : 2)
  const ratios = ours.map((run, round) => run[figure] / others[round]![figure])
  return { what, redis: show(others), holdfast: show(ours), ...ratioGoal(median(ratios), goal) }
}

/** A hash tag for each of the first slots. */
function tags(): string[] {
  const found = new Map<number, string>()
  for (let n = 0; found.size < MOVED_SLOTS; n++) {
    const slot = keySlot(Buffer.from(String(n)), 0, String(n).length)
    if (slot < MOVED_SLOTS) found.set(slot, `{${n}}`)
  }
  return [...found.values()]
}

/** Until the source has no keys: the time, and the longest wait for a pipeline of 16 writes, in ms. */
async function migrate(maker: Maker): Promise<[number, number]> {
  const [source, target] = (await startCluster(maker, 2)) as [ServerProcess, ServerProcess]
  const prefixes = tags()
  for (const tag of prefixes) await ask(source, 'DEBUG', 'POPULATE', KEYS / MOVED_SLOTS, tag, 64)
  const clients = [await source.connect(), await target.connect()]
  const id = await ask(target, 'CLUSTER', 'MYID')
  const start = performance.now()
  await ask(source, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, MOVED_SLOTS - 1, 'NODE', id)
  let took = 0
  const ended = until(source, 'GETSLOTMIGRATIONS', /success/).finally(
    () => (took = performance.now() - start),
  )
  let longest = 0
  for (let n = 0, at = 0; took === 0; n++) {
    const writes = Array.from({ length: 16 }, (_, i) => ['SET', `${prefixes[n % MOVED_SLOTS]}:${i}`, n])
    const sent = performance.now()
    const error = (await clients[at]!.pipeline(writes)).map(plain).find(reply => reply instanceof Error)
    longest = Math.max(longest, performance.now() - sent)
    if (error?.message.startsWith('MOVED')) at = 1
    else if (error !== undefined) throw error
  }
  await ended
  const counts = `${await ask(source, 'DBSIZE')} ${await ask(target, 'DBSIZE')}`
  if (counts !== `0 ${KEYS}`) throw new Error(`${maker} has ${counts} keys after the migration`)
  for (const client of clients) client.close()
  for (const server of [source, target]) await server.stop()
  return [took, longest]
}

export async function cluster(options: Options): Promise<Row[]> {
  const rows = await costs(options)
  if (!hasOracles) return rows
  const runs: [number, number][][] = [[], []]
  for (let round = 0; round < (options.quick ? 1 : 3); round++) {
    runs[0]!.push(await migrate('valkey-9.1'))
    runs[1]!.push(await migrate('holdfast'))
  }
  for (const [i, what] of ['time', 'longest wait of a client'].entries()) {
    const [valkey, holdfast] = runs.map(each => median(each.map(run => run[i]!))) as [number, number]
    rows.push({
      what: `MIGRATESLOTS beside Valkey 9.1, ${what}`,
      redis: `${valkey.toFixed(0)} ms`,
      holdfast: `${holdfast.toFixed(0)} ms`,
      ...ratioGoal(holdfast / valkey, '<= 1'),
    })
  }
  return rows
}
