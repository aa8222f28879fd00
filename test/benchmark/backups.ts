/*
 * What continuous backups cost a primary that has a replica, what is lost with all disks, and how long a
 * restore takes beside a start from the RDB file. The store is a directory.
 */
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { until } from '../support/appliance.ts'
import { node, program } from '../support/programs.ts'
import { plain } from '../support/reply.ts'
import { type ServerProcess, startHoldfast, stopAll } from '../support/server-process.ts'
import type { Options } from './options.ts'
import { cpuTimes, cpuTimesSince } from './process-usage.ts'
import { redisBenchmark } from './redis-benchmark.ts'
import { median, type Row } from './table.ts'

const BATCH = 100_000

async function ask(server: ServerProcess, ...words: (string | number)[]): Promise<string> {
  const client = await server.connect({ patienceMs: 300_000 })
  return String(plain(await client.send(...words).finally(() => client.close())))
}

function untilInfo(server: ServerProcess, pattern: RegExp): Promise<string> {
  return until(
    `INFO has ${pattern}`,
    () => ask(server, 'INFO'),
    text => pattern.test(text),
  )
}

function restore(store: string, { port }: ServerProcess): Promise<unknown> {
  return promisify(execFile)(node, [program('cli'), 'restore', '--from', store, '-p', String(port)])
}

async function startPair(store: string | null): Promise<ServerProcess[]> {
  const config = `save ""\n${store === null ? '' : `backup-to ${store}\n`}`
  const primary = await startHoldfast({ config })
  const replica = await startHoldfast({ config: `${config}replicaof 127.0.0.1 ${primary.port}\n` })
  await untilInfo(primary, store === null ? /state=online/ : /backup_archiver:127.*snapshot_time:1/s)
  return [primary, replica]
}

function row(what: string, value: number, unit: string, limit?: number): Row {
  const verdict = limit === undefined ? { target: '' } : { target: `<= ${limit}`, met: value <= limit }
  return { what, redis: '', holdfast: `${value.toFixed(2)}${unit}`, ...verdict }
}

async function costs(store: string, rounds: number): Promise<Row[]> {
  const primaries: ServerProcess[] = []
  for (const each of [null, null, store]) primaries.push((await startPair(each))[0]!)
  const rows: Row[] = []
  for (const [pipeline, requests] of [
    [16, 800_000],
    [1, 100_000],
  ] as const) {
    const all: number[][] = []
    for (let round = 0; round <= rounds; round++) {
      const us: number[] = []
      for (const at of [0, 1, 2].map(each => (each + round) % 3)) {
        const before = cpuTimes(primaries[at]!.pid)
        await redisBenchmark(primaries[at]!, { words: ['-t', 'set'], requests, pipeline, keyspace: BATCH })
        us[at] = cpuTimesSince(primaries[at]!.pid, before).allUs
      }
      if (round > 0) all.push(us)
    }
    const what = `SET, pipeline ${pipeline}: the primary's CPU`
    const ratio = (at: number): number => median(all.map(us => us[at]! / us[0]!))
    rows.push(
      row(`${what}, with backups / without`, ratio(2), '', 1.05),
      row(`${what}, control`, ratio(1), ''),
    )
  }
  await stopAll()
  return rows
}

/** Seconds of confirmed writes. */
async function loss(store: string, writingMs: number): Promise<number> {
  const servers = await startPair(store)
  const client = await servers[0]!.connect()
  const times: number[] = []
  for (const end = performance.now() + writingMs; performance.now() < end; await sleep(2)) {
    await client.send('INCR', 'n')
    times.push(performance.now())
  }
  client.close()
  await Promise.all(servers.map(server => server.kill9()))
  const fresh = await startHoldfast()
  await restore(store, fresh)
  const kept = Number(await ask(fresh, 'GET', 'n'))
  await stopAll()
  return (times.at(-1)! - times[kept - 1]!) / 1000
}

async function restoring(directory: string, keys: number): Promise<Row[]> {
  const store = join(directory, 'large')
  const timed = async (work: () => Promise<unknown>): Promise<number> => {
    const start = performance.now()
    await work()
    return (performance.now() - start) / 1000
  }
  const source = await startHoldfast({ directory, config: 'save ""' })
  for (let n = 0; n < keys; n += BATCH) await ask(source, 'DEBUG', 'POPULATE', BATCH, `key${n}`)
  await ask(source, 'SAVE')
  await stopAll()
  const loaded = await timed(() => startHoldfast({ directory, config: 'save ""' }))
  await stopAll()
  const archiving = await startHoldfast({ directory, config: `save ""\nbackup-to ${store}` })
  await untilInfo(archiving, /snapshot_time:1/)
  await redisBenchmark(archiving, { words: ['-t', 'set'], requests: BATCH, pipeline: 16 })
  const expected = await ask(archiving, 'DBSIZE')
  await stopAll()
  const fresh = await startHoldfast({ config: 'save ""' })
  const restored = await timed(() => restore(store, fresh))
  if ((await ask(fresh, 'DBSIZE')) !== expected) throw new Error('the restore lacks keys')
  await stopAll()
  const what = `${keys / 1e6}M keys`
  return [
    row(`${what}: start from the RDB file`, loaded, ' s'),
    row(`${what}: restore into a running server`, restored, ' s'),
    row(`${what}: restore / start`, restored / loaded, '', 2),
  ]
}

export async function backups({ quick, rounds }: Options): Promise<Row[]> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-backups-'))
  const rows = await costs(join(directory.path, 'costs'), rounds)
  const losses: number[] = []
  for (const ms of quick ? [1500] : [1500, 1750, 2000, 2250])
    losses.push(await loss(join(directory.path, `${ms}`), ms))
  rows.push(row(`writes lost with all disks, the most of ${losses.length}`, Math.max(...losses), ' s', 2))
  return [...rows, ...(await restoring(directory.path, quick ? 1_000_000 : 10_000_000))]
}
