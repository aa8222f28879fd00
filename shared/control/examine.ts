/**
 * Measures servers for `diagnose`, on behalf of a page or of `holdfast doctor`. It sends only brief commands,
 * and leaves nothing running if it is interrupted. What fails becomes a gap in the result.
 */
import { setImmediate as nextRound, setTimeout as sleep } from 'node:timers/promises'
import { lowerCase } from '../bytes/ascii.ts'
import { isPeer } from '../client/peers.ts'
import {
  addPrefix,
  type Examination,
  type Examinations,
  heaviest,
  type KeyScan,
  type Load,
  type Prefix,
  type SlowCall,
} from '../health/examination.ts'
import { type Fields, keyCount, linesOf, parseInfo, product } from '../health/fields.ts'
import { type HotSession, hotKeysOf } from '../health/hot-keys.ts'
import { isHousekeeping } from '../health/housekeeping.ts'
import { reports } from '../health/process.ts'
import { count } from '../health/words.ts'
import { knock } from '../resp/knock.ts'
import type { Channel } from './sampler.ts'

/** Rates and hot keys are those of this time. */
const SAMPLE_S = 1
/** HOTKEYS counts one call in so many. The odd number also tells our sessions from an operator's. */
const HOT_RATIO = 3
const BUSY_RETRY_MS = 20
/** How many servers are asked, and scanned, at a time: the process that asks may have clients too. */
const AT_ONCE = { asked: 16, scanned: 4 }
const KEPT = { slow: 128, keys: 10, prefixes: 1000 }

export interface Examinee {
  /** host:port */
  readonly where: string
  open(answerMs: number): Promise<Channel>
}

interface Wishes {
  readonly showsData: boolean
  /** The limit on the scan of the keys. */
  readonly scanMs: number
  /** How long a busy server is waited for. */
  readonly patienceMs: number
}

/** Rejects for an error reply too. */
type Ask = <Reply>(...words: string[]) => Promise<Reply>

interface Visit {
  readonly found: Examination
  readonly ask: Ask
  countsHotKeys: boolean
  /** At the start of the sample. */
  usage?: Usage
}

export async function examine(examinees: readonly Examinee[], wishes: Wishes): Promise<Examinations> {
  const { showsData, scanMs, patienceMs } = wishes
  const channels: Channel[] = []
  const visits: Visit[] = []
  const silent: { where: string; reason: string }[] = []
  try {
    await inLanes(examinees, AT_ONCE.asked, async ({ where, open }) => {
      try {
        const channel = await open(patienceMs)
        channels.push(channel)
        visits.push(await begin(where, patiently(channel, patienceMs), showsData))
      } catch (error) {
        silent.push({ where, reason: reasonOf(error) })
      }
    })
    visits.sort((a, b) => byAddress(a.found, b.found))
    await sleep(SAMPLE_S * 1000)
    await inLanes(visits, AT_ONCE.asked, finish)
    for (const { found, ask } of showsData ? visits : [])
      found.info = await withDifferingKeys(found.info, ask)
    const chosen = showsData ? oneOfEachShard(visits) : []
    const eachMs = scanMs / Math.ceil(chosen.length / AT_ONCE.scanned)
    await inLanes(chosen, AT_ONCE.scanned, visit => orGap(visit, 'big keys', () => scanKeys(visit, eachMs)))
    return { servers: visits.map(({ found }) => found), silent: silent.sort(byAddress), showsData }
  } finally {
    for (const channel of channels) channel.close()
  }
}

const byAddress = (a: { where: string }, b: { where: string }): number => (a.where < b.where ? -1 : 1)

const reasonOf = (error: unknown): string => (error as Error).message.replace(/[. ]+$/, '')

async function inLanes<T>(all: readonly T[], lanes: number, work: (each: T) => Promise<void>): Promise<void> {
  const left = all.values()
  const lane = async (): Promise<void> => {
    for (const each of left) await work(each)
  }
  await Promise.all(Array.from({ length: lanes }, lane))
}

function patiently(channel: Channel, patienceMs: number): Ask {
  return async <Reply>(...[name, ...args]: string[]) => {
    for (const until = performance.now() + patienceMs; ; await sleep(BUSY_RETRY_MS)) {
      const answer = await channel.ask(knock(name!), ...args).catch((error: Error) => error)
      if (!(answer instanceof Error)) return answer as Reply
      if (!answer.message.startsWith('BUSY ') || performance.now() > until) throw answer
    }
  }
}

async function orGap({ found }: Visit, what: string, work: () => Promise<void>): Promise<void> {
  try {
    await work()
  } catch (error) {
    const reason = reasonOf(error)
    const isLacking = /^ERR unknown (sub)?command/i.test(reason)
    found.gaps.push(`no ${what}: ${isLacking ? `${product(found.info)} lacks the command` : reason}`)
  }
}

/** INFO names no keys, so an observer that may show them asks for them. `ask` may reject. */
export async function withDifferingKeys(
  info: Fields,
  ask: (...words: string[]) => Promise<unknown>,
): Promise<Fields> {
  if (!reports(info, 'data-differs')) return info
  return { ...info, differing_keys: await ask('REPLCONF', 'VERIFY-KEYS', '').then(String, () => '') }
}

/** Redis and Valkey refuse the options that this file tries first. */
const ifRefused =
  <Reply>(otherwise: () => Promise<Reply>) =>
  (error: Error): Promise<Reply> =>
    error.message.startsWith('ERR ') ? otherwise() : Promise.reject(error)

async function infoOf(ask: Ask): Promise<Fields> {
  const texts = await Promise.all([ask('INFO', 'all'), ask('INFO', 'failovers')])
  return parseInfo(texts.join('\n'))
}

/** The requests leave together, because each round trip may have to wait for a slow command. */
async function begin(where: string, ask: Ask, showsData: boolean): Promise<Visit> {
  const slow = slowEntries(ask)
  const session = showsData ? hotSession(ask) : null
  const usage = showsData ? usageOf(ask) : null
  const [info] = await Promise.all([infoOf(ask), Promise.allSettled([slow, session, usage])])
  const found: Examination = { where, before: info, info, slow: [], hot: [], scan: null, gaps: [] }
  const visit: Visit = { found, ask, countsHotKeys: false }
  if (info.failovers === undefined) found.gaps.push(`no failovers: ${product(info)} records none`)
  await orGap(visit, 'slow commands', async () => {
    found.slow = (await slow).map(entry => slowCall(entry, info, showsData))
  })
  if (session !== null) await orGap(visit, 'hot keys', async () => countHotKeys(visit, await session))
  if (usage !== null) await orGap(visit, 'clients', async () => void (visit.usage = await usage))
  return visit
}

async function finish(visit: Visit): Promise<void> {
  const { found, ask } = visit
  await Promise.all([
    orGap(visit, 'rates', async () => {
      found.info = await infoOf(ask)
    }),
    orGap(visit, 'clients', async () => {
      if (visit.usage) found.loads = loadsBetween(visit.usage, await usageOf(ask))
    }),
    orGap(visit, 'hot keys', async () => {
      if (visit.countsHotKeys) found.hot = hotKeysOf(await hotSession(ask))
    }),
  ])
}

interface Usage {
  readonly atMs: number
  /** The rows of LATENCY CLIENTS, by their texts. */
  readonly rows: Map<string, [user: string, name: string, host: string, ...counts: number[]]>
}

async function usageOf(ask: Ask): Promise<Usage> {
  const rows = await ask<[string, string, string, ...number[]][]>('LATENCY', 'CLIENTS')
  return { atMs: performance.now(), rows: new Map(rows.map(row => [row.slice(0, 3).join(' '), row])) }
}

function loadsBetween(before: Usage, after: Usage): Load[] {
  const seconds = (after.atMs - before.atMs) / 1000
  return [...after.rows].flatMap(([key, [user, name, host, ...counts]]) => {
    const [, , , ...earlier] = before.rows.get(key) ?? []
    const [usec = 0, calls = 0, bytesIn = 0, bytesOut = 0] = counts.map(
      (count, at) => (count - (earlier[at] ?? 0)) / seconds,
    )
    const client = name === '' ? host : `${host} (${name})`
    return calls + bytesOut > 0 ? { user, client, time: usec / 1e6, calls, bytesIn, bytesOut } : []
  })
}

type SlowEntry = [
  id: number,
  seconds: number,
  usec: number,
  words: string[],
  address: string,
  name: string,
  ownUsec?: number,
]

function slowEntries(ask: Ask): Promise<SlowEntry[]> {
  const words = ['SLOWLOG', 'GET', String(KEPT.slow)]
  // In a plain log, a seventh element would mean something else.
  const plain = async () =>
    (await ask<SlowEntry[]>(...words)).filter(isOfUser).map(entry => entry.slice(0, 6) as SlowEntry)
  return ask<SlowEntry[]>(...words, 'COSTLY').catch(ifRefused(plain))
}

function isOfUser([, , , words, address, name]: SlowEntry): boolean {
  return address !== '' && !isPeer({ name }) && !isHousekeeping(lowerCase(words.slice(0, 2).join('|')))
}

function slowCall(
  [, seconds, usec, words, address, name, ownUsec = usec]: SlowEntry,
  info: Fields,
  showsData: boolean,
): SlowCall {
  const at = seconds * 1000
  if (showsData) return { at, usec, ownUsec, words, client: name ? `${address} (${name})` : address }
  // The name that rename-command has given is a secret too.
  const known = [words.slice(0, 1), words.slice(0, 2)].find(
    some => info[`cmdstat_${lowerCase(some.join('|'))}`] !== undefined,
  )
  return { at, usec, ownUsec, words: known ?? ['?'], client: '' }
}

async function hotSession(ask: Ask): Promise<HotSession> {
  const [flat = []] = (await ask<unknown[][] | null>('HOTKEYS', 'GET')) ?? []
  return new Map(flat.flatMap((name, at) => (at % 2 === 0 ? [[name, flat[at + 1]]] : [])))
}

/** A server has one session. One that runs is read, and the results of an operator's are left alone. */
async function countHotKeys(visit: Visit, session: HotSession): Promise<void> {
  if (session.get('tracking-active') !== 1) {
    const isOurs =
      session.get('sample-ratio') === HOT_RATIO &&
      Math.round(Number(session.get('collection-duration-ms')) / 1000) === SAMPLE_S
    if (session.size > 0 && !isOurs) throw new Error('it keeps an earlier measurement until HOTKEYS RESET')
    const start = `HOTKEYS START METRICS 2 CPU NET DURATION ${SAMPLE_S} SAMPLE ${HOT_RATIO}`
    const words = start.split(' ')
    await visit
      .ask(...words, 'BY', 'CALLS')
      .catch(ifRefused(() => visit.ask(...words)))
      .catch((error: Error) => {
        if (!error.message.includes('already in progress')) throw error
      })
  }
  visit.countsHotKeys = true
}

/** A replica is preferred: it has the same keys, and fewer clients. */
function oneOfEachShard(visits: readonly Visit[]): Visit[] {
  const current = visits.filter(({ found: { info } }) => info.master_link_status !== 'down')
  const fitness = ({ found: { info, gaps } }: Visit): number =>
    Number(info.role !== 'master') - 2 * gaps.length
  const shards = Map.groupBy(current, ({ found }) => found.info.master_replid)
  return [...shards.values()].flatMap(shard => heaviest(shard, fitness, 1))
}

type Step = [
  cursor: string,
  keys: number,
  bytes: number,
  biggest: [key: string, type: string, bytes: number][],
  prefixes: [prefix: string, keys: number, bytes: number][],
]

/** The databases take turns, so that a large one hides no other. */
async function scanKeys({ found, ask }: Visit, limitMs: number): Promise<void> {
  const scan: KeyScan = { isComplete: false, keys: 0, bytes: 0, biggest: [], prefixes: [] }
  const turns = linesOf(found.info, /^db(\d+)$/).map(([db]) => ({ db, cursor: '0' }))
  const sums = new Map<string, Prefix>()
  const ranked = (): Prefix[] => heaviest(sums.values(), ({ bytes }) => bytes)
  for (const until = performance.now() + limitMs; turns.length > 0; await nextRound()) {
    const { db, cursor } = turns.shift()!
    const [next, keys, bytes, biggest, prefixes] = await ask<Step>('MEMORY', 'SCAN', db, cursor)
    if (next !== '0') turns.push({ db, cursor: next })
    scan.keys += keys
    scan.bytes += bytes
    const more = biggest.map(([key, type, bytes]) => ({ db: Number(db), key, type, bytes }))
    scan.biggest = heaviest([...scan.biggest, ...more], ({ bytes }) => bytes, KEPT.keys)
    for (const [prefix, keys, bytes] of prefixes) addPrefix(sums, { prefix, keys, bytes })
    if (sums.size > 2 * KEPT.prefixes)
      for (const { prefix } of ranked().slice(KEPT.prefixes)) sums.delete(prefix)
    if (performance.now() > until) break
  }
  found.scan = { ...scan, isComplete: turns.length === 0, prefixes: ranked() }
  if (turns.length > 0)
    found.gaps.push(
      `only ${count(scan.keys, 'key')} of ${count(keyCount(found.info), 'key')} scanned in time`,
    )
}
