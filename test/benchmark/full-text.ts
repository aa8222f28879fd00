/*
 * Full-text search beside SQLite's FTS5, on paragraphs of Webster's dictionary (Debian's dict-gcide): the CPU
 * time for the best ten by BM25, with their texts. Both stem words. The server's time is that of all its
 * threads, with the network; SQLite runs in this process, in memory, with its index merged into one segment.
 */
import { existsSync, readFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { gunzipSync } from 'node:zlib'
import { plain } from '../support/reply.ts'
import { startHoldfast } from '../support/server-process.ts'
import { info } from './contestants.ts'
import type { Options } from './options.ts'
import { send } from './pour.ts'
import { probe } from './probe.ts'
import { cpuTimes } from './process-usage.ts'
import { median, type Row, ratioGoal } from './table.ts'

const CORPUS = process.env.HOLDFAST_CORPUS ?? '/usr/share/dictd/gcide.dict.dz'
const LARGE_BYTES = 16 * 2 ** 20 - 1
/** Both read this syntax. No word is a stop word, which only FTS5 would have to look for. */
const QUERIES: Record<string, { queries: string[]; repeats: number }> = {
  'two common words': {
    queries: ['one which', 'used from', 'see also', 'having form', 'small water', 'act state', 'who his'],
    repeats: 10,
  },
  'a phrase': {
    queries: ['"one who"', '"called also"', '"united states"', '"from which"', '"has been"', '"any one"'],
    repeats: 10,
  },
  'two words that most documents have': { queries: ['1913 webster'], repeats: 1 },
}

/** In the source, backslashes enclose pronunciations; in a document they would be escapes. */
function readCorpus(): string {
  if (!existsSync(CORPUS)) throw new Error(`${CORPUS} is missing: install dict-gcide, or set HOLDFAST_CORPUS`)
  return gunzipSync(readFileSync(CORPUS)).toString('latin1').replaceAll('\\', ' ').replace(/ +/g, ' ')
}

function inSqlite(texts: readonly string[]): DatabaseSync {
  const sqlite = new DatabaseSync(':memory:')
  sqlite.exec("CREATE VIRTUAL TABLE d USING fts5(t, tokenize = 'porter'); BEGIN")
  const insert = sqlite.prepare('INSERT INTO d VALUES (?)')
  for (const text of texts) insert.run(text)
  sqlite.exec("COMMIT; INSERT INTO d (d) VALUES ('optimize')")
  return sqlite
}

function write(key: string, text: string): string {
  return `*4\r\n${['HSET', key, 't', text].map(word => `$${word.length}\r\n${word}\r\n`).join('')}`
}

export async function fullText({ quick, rounds }: Options): Promise<Row[]> {
  const corpus = readCorpus()
  const texts = corpus.split(/\n\n+/, quick ? 20_000 : 200_000)
  using sqlite = inSqlite(texts)
  const best = sqlite.prepare('SELECT rowid, t FROM d WHERE d MATCH ? ORDER BY rank LIMIT 10')
  const server = await startHoldfast({ config: 'save ""\nsearch-timeout 0\n' })
  const client = await server.connect({ patienceMs: 180_000 })
  const rows: Row[] = []
  const report = (what: string, holdfast: string, more: Partial<Row> = {}): void => {
    rows.push({ what: `full text: ${what}`, redis: '', holdfast, target: '', ...more })
  }
  const serverUs = async (work: () => Promise<unknown>): Promise<number> => {
    const before = cpuTimes(server.pid).allUs
    await work()
    return cpuTimes(server.pid).allUs - before
  }
  const ask = async (queries: readonly string[], ...options: string[]): Promise<void> => {
    for (const query of queries) {
      const reply = plain(await client.send('FT.SEARCH', 'i', query, ...options))
      if (!Array.isArray(reply) || reply[0] === 0) throw new Error(`${query} gives ${reply}`)
    }
  }
  await client.send('FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT')
  const empty = await info(server, 'used_memory')
  const us = await serverUs(() => send(server.port, texts.length, at => write(`d:${at}`, texts[at]!)))
  const bytes = (await info(server, 'used_memory')) - empty
  report('HSET', `${Math.round(us / texts.length)} us, ${Math.round(bytes / texts.length)} bytes`)
  for (const [name, { queries, repeats }] of Object.entries(QUERIES)) {
    const all = Array.from({ length: repeats }, () => queries).flat()
    const times: [number[], number[]] = [[], []]
    await ask(all)
    for (let round = 0; round < rounds; round++) {
      times[0].push(await serverUs(() => ask(all)))
      const before = process.threadCpuUsage()
      for (const query of all) best.all(query)
      const { user, system } = process.threadCpuUsage(before)
      times[1].push(user + system)
    }
    const [ours, theirs] = times.map(each => median(each) / all.length / 1000) as [number, number]
    report(name, `${ours.toFixed(2)} ms; FTS5 ${theirs.toFixed(2)} ms`, ratioGoal(ours / theirs, '<= 1x'))
  }
  const large = Buffer.from(corpus.slice(-LARGE_BYTES), 'latin1')
  for (const request of [
    ['HSET', 'large', 't', large],
    ['DEL', 'large'],
  ]) {
    const waits = await probe(server, () => client.send(...request).then(() => ask(['water'], 'NOCONTENT')))
    const longest = waits.reduce((most, { ran }) => Math.max(most, ran), 0)
    report(`${request[0]} of 16 MiB, and a query`, `others wait ${Math.round(longest)} ms`)
  }
  client.close()
  await server.stop()
  return rows
}
