/*
 * What one connection of an application gets at the URL of three shards with `pipeline-order release`, beside
 * the URL of one shard. Both have quorum writes and are alive at once, and the rounds alternate between them.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Cluster, Redis } from 'ioredis'
import { startAppliance } from '../../cli/library/index.ts'
import { encodeRequest } from '../../shared/resp/request.ts'
import preparePrograms from '../support/programs.ts'
import type { Options } from './options.ts'
import { median, type Row, ratioGoal } from './table.ts'

type Client = Redis | Cluster

const times = <T>(count: number, of: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => of(n))

/** Fifty callers share the client, and a fifth of their requests are writes. */
async function mixed(client: Client): Promise<void> {
  const caller = async (first: number): Promise<void> => {
    for (let n = first * 401; n < first * 401 + 400; n++)
      await (n % 5 === 0 ? client.set(`key:${n % 9973}`, 'value') : client.get(`key:${n % 9973}`))
  }
  await Promise.all(times(50, caller))
}

/** Sends requests as `redis-cli --pipe` does. */
function piped(requests: string[][]): (url: string) => Promise<void> {
  const bytes = Buffer.concat(requests.map(words => encodeRequest(words)))
  return async url => {
    const child = spawn('redis-cli', ['-u', url, '--pipe'], { stdio: ['pipe', 'ignore', 'inherit'] })
    child.stdin.end(bytes)
    const [code] = await once(child, 'close')
    if (code !== 0) throw new Error(`redis-cli --pipe has exited with ${code}`)
  }
}

/** The median time of each run in ms, after a round that warms up. */
async function alternate(runs: (() => Promise<void>)[], rounds: number): Promise<number[]> {
  const results = runs.map((): number[] => [])
  for (let round = 0; round <= rounds; round++) {
    for (const [at, run] of runs.entries()) {
      const start = performance.now()
      await run()
      if (round > 0) results[at]!.push(performance.now() - start)
    }
  }
  return results.map(median)
}

function row(what: string, other: string, [base, ours, control]: number[], most: number): Row {
  return {
    what: `3 shards: the time of ${what}`,
    redis: `${base!.toFixed(0)} ms (${other}; again ${control!.toFixed(0)})`,
    holdfast: `${ours!.toFixed(0)} ms`,
    ...ratioGoal(ours! / base!, `<= ${most}x`),
  }
}

export async function shardClients({ quick, rounds }: Options): Promise<Row[]> {
  await preparePrograms()
  await using stack = new AsyncDisposableStack()
  const common = { password: '', quorumWrites: 'receipt', timeoutMs: 300_000 } as const
  const one = stack.adopt(await startAppliance(common), each => each.stop())
  const config = { 'pipeline-order': 'release' }
  const three = stack.adopt(await startAppliance({ ...common, shards: 3, config }), each => each.stop())
  const automatic = { enableAutoPipelining: true }
  const clients = [new Cluster([...three.seeds], automatic), new Redis(three.url, automatic)]
  for (const client of clients) stack.defer(() => client.disconnect())
  const mixes = [...clients, clients[0]!].map(client => () => mixed(client))
  const rows = [row('20,000 requests of ioredis', 'its cluster client', await alternate(mixes, rounds), 1)]
  const sets = quick ? 100_000 : 500_000
  const pipes: [what: string, requests: string[][], most: number][] = [
    [`${sets} SET`, times(sets, n => ['SET', `key:${n}`, 'value']), 2],
    [
      '500 transactions',
      times(500, () => [['MULTI'], ['INCR', 'n'], ['EXPIRE', 'n', '60'], ['EXEC']]).flat(),
      3,
    ],
    ['1,000 MGET', times(1000, n => ['MGET', `{tag}${n}`, `{tag}${n + 1}`]), 3],
  ]
  for (const [what, requests, most] of pipes) {
    const pipe = piped(requests)
    const runs = [one, three, one].map(
      ({ url }) =>
        () =>
          pipe(url),
    )
    rows.push(row(`a pipeline of ${what}`, 'one shard', await alternate(runs, rounds), most))
  }
  return rows
}
