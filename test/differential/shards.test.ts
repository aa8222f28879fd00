/*
 * The URL of three shards beside one Holdfast server. Requests go to the URL first. The server gets those that
 * were not refused as docs/shards.md says, so equal data at the end shows that no part of the others has run.
 */
import { beforeAll, describe, expect, test } from 'vitest'
import { slotOfName } from '../../shared/bytes/key-slot.ts'
import { SHARD_KEYS, startShards } from '../support/cluster.ts'
import { splitWords } from '../support/conversation.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain, type Reply, show } from '../support/reply.ts'
import { type ServerProcess, startHoldfast, startShardProxy } from '../support/servers.ts'
import { runsOfSuite, seedsOfSuite } from '../support/suite.ts'
import { PUSHES, REQUESTS } from './shard-cases.ts'
import { Comparison } from './streams/compare.ts'
import { makeStream, type Request } from './streams/generate.ts'
import type { Vocabulary } from './streams/grammar.ts'
import { exchange, line } from './streams/pair.ts'
import { vocabulary } from './streams/vocabulary.ts'
import { acrossTypesSyntaxes } from './syntax/across-types.ts'
import { arraySyntaxes, arrayWords } from './syntax/array.ts'
import { bitmapSyntaxes } from './syntax/bitmap.ts'
import { connectionSyntaxes, transactionSyntaxes } from './syntax/connection.ts'
import { geoSyntaxes } from './syntax/geo.ts'
import { hashSyntaxes } from './syntax/hash.ts'
import { hyperloglogSyntaxes } from './syntax/hyperloglog.ts'
import { expirySyntaxes, keySyntaxes } from './syntax/key.ts'
import { listSyntaxes } from './syntax/list.ts'
import { setSyntaxes } from './syntax/set.ts'
import { sortSyntaxes } from './syntax/sort.ts'
import { sortedSetSyntaxes } from './syntax/sorted-set.ts'
import { streamSyntaxes } from './syntax/stream.ts'
import { stringSyntaxes } from './syntax/string.ts'
import { WRITES } from './writes.ts'

const { DIFFERENTIAL_SEED, DIFFERENTIAL_LENGTH = runsOfSuite(1200) } = process.env
const seeds = DIFFERENTIAL_SEED === undefined ? seedsOfSuite(1, 3) : [Number(DIFFERENTIAL_SEED)]
const BATCH_LENGTH = 100

const FAMILIES = {
  strings: [...stringSyntaxes, ...bitmapSyntaxes, ...hyperloglogSyntaxes],
  keys: [...keySyntaxes, ...acrossTypesSyntaxes],
  expiry: expirySyntaxes,
  'lists and hashes': [...listSyntaxes, ...hashSyntaxes],
  sets: [...setSyntaxes, ...sortedSetSyntaxes],
  'SORT and geo': [...sortSyntaxes, ...geoSyntaxes],
  streams: streamSyntaxes,
  arrays: arraySyntaxes,
  connections: connectionSyntaxes,
  transactions: transactionSyntaxes.filter(({ line }) => !line.includes('SWAPDB')),
}
const KEY_WORDS =
  'key any list hash set zset lexical sorted sortable stored geo hll stream edge-stream array ring'

/** Each refusal of docs/shards.md, and the requests that may get it. */
const REFUSALS: readonly [error: RegExp, request: RegExp][] = [
  [/is about one node/, /^(DEBUG|REPLCONF)\b/i],
  [/not allowed in cluster mode/, /^(SELECT|MOVE|SWAPDB|COPY) /i],
  [/option of SORT denied in Cluster mode/, /^SORT/i],
  [/cannot be part of a transaction/, /^(KEYS|RANDOMKEY|FLUSHALL|HELLO|SELECT)/i],
]
const ALWAYS_SPAN = /^(MGET|DEL|UNLINK|EXISTS|TOUCH)$/i

let server: ServerProcess
/** With the defaults, and with `cross-shard-writes yes`. */
let url: ServerProcess
let spanningUrl: ServerProcess

beforeAll(async () => {
  const [one, [node]] = await Promise.all([startHoldfast(), startShards()])
  server = one
  ;[url, spanningUrl] = await Promise.all([
    startShardProxy([node.port]),
    startShardProxy([node.port], { args: ['--cross-shard-writes', 'yes'] }),
  ])
})

/** Most keys have the hash tag of the key before them, so that most requests and transactions have one slot. */
function taggedWords(more: Vocabulary): Vocabulary {
  const words = { ...vocabulary(Date.now()), ...more }
  const tags = ['', ...SHARD_KEYS.map(key => `{${key}}`)]
  let tag = ''
  for (const name of KEY_WORDS.split(' ')) {
    const untagged = words[name]
    words[name] = random => (tag = random.chance(0.1) ? random.pick(tags) : tag) + untagged(random)
  }
  return words
}

/** Follows one connection at the URL, and says what the server gets in place of each request. */
class Referee {
  private isInMulti = false
  private isWatching = false
  /** The arguments of WATCH, and of the open transaction. */
  private earlier: string[] = []
  private readonly spans: boolean

  constructor(spans: boolean) {
    this.spans = spans
  }

  /** A request without a name dooms a transaction, as a refusal does. */
  substitute(request: Request, reply: Reply): Request {
    if (reply.kind === 'error' && this.mayRefuse(request, reply.text))
      return this.isInMulti && !/^WATCH$/i.test(request[0]) ? [''] : ['PING']
    const said = `${request[0].toUpperCase()} ${show(reply)}`
    this.isInMulti ||= said === 'MULTI +OK'
    this.isWatching ||= said === 'WATCH +OK'
    if (/^(EXEC (?!-ERR)|DISCARD \+|RESET \+|UNWATCH \+OK)/.test(said))
      this.isInMulti = this.isWatching = false
    this.earlier = this.isInMulti || this.isWatching ? [...this.earlier, ...request] : []
    return request
  }

  private mayRefuse(request: Request, error: string): boolean {
    if (error.startsWith('CROSSSLOT A key of database')) return this.isWatching
    const named = /^CROSSSLOT The keys '(.*)' and '(.*)' are/s.exec(error)?.slice(1)
    if (named === undefined)
      return REFUSALS.some(([text, form]) => text.test(error) && form.test(line(request)))
    const words = [...this.earlier, ...request]
    const isAlone = !this.isInMulti || (this.spans && !this.isWatching)
    const isMset = /^MSET$/i.test(request[0]) && request.length % 2 === 1
    if (isAlone && (ALWAYS_SPAN.test(request[0]) || (this.spans && isMset))) return false
    // Long and binary keys are not shown as they are.
    if (named.some(key => !/^[\w{}:]{1,40}$/.test(key))) return new Set(words.map(slotOfName)).size > 1
    return named.every(key => words.includes(key)) && slotOfName(named[0]) !== slotOfName(named[1])
  }
}

/** Returns the number of refusals. */
async function expectSame(at: ServerProcess, stream: readonly Request[], resp3: boolean): Promise<number> {
  const clients = await Promise.all([at, server].map(each => each.connect({ resp3 })))
  for (const client of clients) await client.pipeline([['FLUSHALL'], ['FUNCTION', 'FLUSH']])
  const [referee, comparison] = [new Referee(at === spanningUrl), new Comparison()]
  const differences: object[] = []
  let refusals = 0
  for (let from = 0; from < stream.length; from += BATCH_LENGTH) {
    const batch = stream.slice(from, from + BATCH_LENGTH)
    const ours = await exchange(clients[0], batch)
    const sent = batch.map((request, i) => referee.substitute(request, ours[i]))
    const theirs = await exchange(clients[1], sent)
    for (const [i, request] of batch.entries()) {
      if (sent[i] !== request) refusals++
      else if (!comparison.same(request, theirs[i], ours[i])) {
        const requests = stream.slice(Math.max(0, from + i - 3), from + i + 1).map(line)
        differences.push({ requests, url: show(ours[i]), server: show(theirs[i]) })
      }
    }
  }
  for (const client of clients) client.close()
  expect(differences.slice(0, 5)).toEqual([])
  expect(await dataOf(at)).toEqual(await dataOf(server))
  return refusals
}

/** By a scan. A payload may have times, and the order of a table. */
async function dataOf(at: ServerProcess): Promise<Record<string, string>> {
  const client = await at.connect({ resp3: true })
  const data: Record<string, string> = {}
  let cursor = '0'
  do {
    const [next, keys] = plain(await client.send('SCAN', cursor)) as [string, string[]]
    for (const key of keys) data[key] = await contentOf(client, key)
    cursor = next
  } while (cursor !== '0')
  client.close()
  return data
}

async function contentOf(client: RawClient, key: string): Promise<string> {
  const reads = 'TYPE;GET;LRANGE 0 -1;HGETALL;SMEMBERS;ZRANGE 0 -1 WITHSCORES;XLEN;ARCOUNT'
  const requests = reads.split(';').map(each => each.split(' ').toSpliced(1, 0, key))
  const [ttl, ...replies] = await client.pipeline([['TTL', key], ...requests])
  const lines = (reply: Reply): string[] => show(reply).split('\n')
  const texts = replies.map(each => (/set|map/.test(each.kind) ? lines(each).sort() : lines(each)))
  return `${show(ttl) === ':-1'} ${texts.filter(([first]) => !first.startsWith('-WRONGTYPE'))}`
}

const requestsOf = (text: string): Request[] => text.trim().split(/; |\n/).map(splitWords)

describe.each([2, 3])('RESP%i', protocol => {
  const resp3 = protocol === 3
  describe.each(Object.entries(FAMILIES))('%s', (name, syntaxes) => {
    test.each(seeds)('seed %i', async seed => {
      const words = taggedWords(name === 'arrays' ? arrayWords : { array: () => '', ring: () => '' })
      const length = Number(DIFFERENTIAL_LENGTH)
      const stream = makeStream({ seed: seed * 10 + protocol, length, syntaxes, words })
      const at = (seed + protocol) % 2 === 0 ? spanningUrl : url
      expect(await expectSame(at, stream, resp3)).toBeLessThan(length / 3)
    })
  })

  test('every write', async () => {
    const byChance = /^(SPOP|RESTORE|XADD .*\*|XREADGROUP .*CLAIM|FUNCTION RESTORE|EVAL)/
    const stream = requestsOf(WRITES.join('\n')).filter(each => !byChance.test(each.join(' ')))
    await expectSame(resp3 ? url : spanningUrl, stream, resp3)
  })

  test.each(Object.entries(REQUESTS))('%s', async (_, text) => {
    expect(await expectSame(url, requestsOf(text), resp3)).toBe(0)
  })

  test.each(Object.entries(PUSHES))('%s', async (_, text) => {
    expect(await hear(url, text, resp3)).toEqual(await hear(server, text, resp3))
  })
})

test('a client that has closed its side pops no later element, and gets the replies that need no waiting', async () => {
  const [a, b, c] = SHARD_KEYS
  const outcomeAt = async (at: ServerProcess): Promise<unknown[]> => {
    const [other, client] = await Promise.all([at.connect(), at.connect()])
    await other.pipeline(requestsOf(`FLUSHALL; RPUSH ${a} x`))
    client.socket.end(`BLPOP ${a} 0\r\nINCR ${b}\r\nBLPOP ${a} 0\r\nINCR ${c}\r\n`)
    const replies = [await client.next(), await client.next()]
    // With these round trips, the end of its input reaches every shard.
    for (let i = 0; i < 20; i++) await other.send('DBSIZE')
    replies.push(...(await other.pipeline(requestsOf(`RPUSH ${a} y; LLEN ${a}; EXISTS ${c}`))))
    await client.untilClosed()
    other.close()
    return replies.map(plain)
  }
  expect(await outcomeAt(url)).toEqual(await outcomeAt(server))
})

/** What each connection receives after each line of a case of `PUSHES`, in which <r> is the ID of `r`. */
async function hear(at: ServerProcess, text: string, resp3: boolean): Promise<string[]> {
  await at.send('FLUSHALL')
  const clients = new Map<string, RawClient>()
  let receiverId = ''
  const heard: string[] = []
  for (const [, name, requests, count] of text.matchAll(/^\s*(\w): ?(.*?)(?: ?=> (\d+))?$/gm)) {
    if (!clients.has(name)) clients.set(name, await at.connect({ resp3: resp3 || name === 't' }))
    const client = clients.get(name)!
    if (name === 'r') receiverId ||= String(plain(await client.send('CLIENT', 'ID')))
    const batch = requests === '' ? [] : requestsOf(requests.replaceAll('<r>', receiverId))
    const replies = await exchange(client, batch)
    while (replies.length < Number(count ?? 0)) replies.push(await client.next())
    heard.push(`${name}: ${requests}`, ...replies.map(show))
  }
  for (const client of clients.values()) {
    heard.push(show(await client.send('RESET')))
    client.close()
  }
  return heard
}
