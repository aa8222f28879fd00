/*
 * Search over a million hashes with two tags and a number: what a write costs, the server's time for
 * selective queries at a tenth and at all of the documents, and how long others wait during slow work.
 * No peer runs beside it, since none can be installed with its query engine.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { plain } from '../support/reply.ts'
import { startHoldfast } from '../support/server-process.ts'
import { info } from './contestants.ts'
import type { Options } from './options.ts'
import { send } from './pour.ts'
import { probe } from './probe.ts'
import { cpuTimes } from './process-usage.ts'
import type { Row } from './table.ts'

const SCHEMA = 'PREFIX 1 d: SCHEMA user TAG kind TAG n NUMERIC'.split(' ')
const TARGET_US = 1000
const REPEATS = 1000
/** Each takes a number that is below a tenth of the documents. */
const SELECTIVE: Record<string, (n: number) => string> = {
  'a tag, 10 matches': n => `@user:{u${n % 10_000}}`,
  'that, a broad tag and a broad range': n => `@kind:{k1} @n:[0 +inf] @user:{u${n % 10_000}}`,
  'a range, 100 matches': n => `@n:[${n} (${n + 100}]`,
  'a range, 1,000 matches': n => `@n:[${n} (${n + 1000}]`,
}

/** Neighbouring numbers belong to documents that lie far apart. */
function write(prefix: string, at: number, tenth: number): string {
  const n = at - (at % tenth) + ((at * 7919) % tenth)
  const words = [
    'HSET',
    `${prefix}${at}`,
    'user',
    `u${Math.floor(n / 10)}`,
    'kind',
    `k${at % 4}`,
    'n',
    String(n),
  ]
  return `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`
}

export async function search({ quick }: Options): Promise<Row[]> {
  const documents = quick ? 200_000 : 1_000_000
  const tenth = documents / 10
  const server = await startHoldfast({ config: 'save ""\nsearch-timeout 0\n' })
  const client = await server.connect()
  const rows: Row[] = []
  const report = (what: string, holdfast: string, met?: boolean): void => {
    rows.push({
      what: `search: ${what}`,
      redis: '',
      holdfast,
      target: met === undefined ? '' : '< 1 ms',
      met,
    })
  }
  const cpuUs = async (count: number, work: () => Promise<unknown>): Promise<number> => {
    const before = cpuTimes(server.pid).mainThreadUs
    await work()
    return (cpuTimes(server.pid).mainThreadUs - before) / count
  }
  const fill = async (what: string, prefix: string, from: number, count: number): Promise<void> => {
    const before = await info(server, 'used_memory')
    const us = await cpuUs(count, () => send(server.port, count, at => write(prefix, from + at, tenth)))
    report(
      what,
      `${us.toFixed(1)} us, ${Math.round(((await info(server, 'used_memory')) - before) / count)} bytes`,
    )
  }
  const ask = async (query: string, ...options: string[]): Promise<void> => {
    const reply = plain(await client.send('FT.SEARCH', 'i', query, ...options))
    if (reply instanceof Error) throw reply
  }
  const selective = async (size: number): Promise<void> => {
    for (const [name, query] of Object.entries(SELECTIVE)) {
      const round = async (): Promise<void> => {
        for (let n = 0; n < REPEATS; n++) await ask(query((n * 97) % (tenth - 1000)))
      }
      await round()
      const us = await cpuUs(REPEATS, round)
      report(`${name}, of ${size.toLocaleString('en')}`, `${Math.round(us)} us`, us < TARGET_US)
    }
  }
  const slow = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    let us = 0
    const waits = await probe(server, async () => (us = await cpuUs(1, work)))
    const longest = waits.reduce((most, { ran }) => Math.max(most, ran), 0)
    report(what, `${Math.round(us / 1000)} ms; others wait ${longest.toFixed(1)} ms`)
  }
  await client.send('FT.CREATE', 'i', ...SCHEMA)
  await fill('HSET outside the index', 'x:', 0, tenth)
  await send(server.port, tenth, at => write('d:', at, tenth))
  await selective(tenth)
  await fill('HSET into the index', 'd:', tenth, documents - tenth)
  await selective(documents)
  await slow('all documents, sorted by a number', () => ask('*', 'SORTBY', 'n', 'DESC'))
  await slow('all documents, sorted by a tag', () => ask('*', 'SORTBY', 'user'))
  await slow('10,000 results', () => ask('@n:[0 (10000]', 'LIMIT', '0', '10000'))
  await client.send('FT.DROPINDEX', 'i')
  await slow('building the index', async () => {
    await client.send('FT.CREATE', 'i', ...SCHEMA)
    while (String(plain(await client.send('INFO', 'search'))).includes('indexing:1')) await sleep(100)
  })
  client.close()
  await server.stop()
  return rows
}
