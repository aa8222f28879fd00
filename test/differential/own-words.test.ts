/*
 * What our servers and sentinels explain, they explain in our own words: no sentence of COMMAND DOCS, HELP or
 * a report equals one of Redis 7.0, Redis 8.8 or Valkey 9.1, or shares a long run of words with one. The peers
 * are asked at run time, so none of their sentences is stored here. Syntax and formulas are facts, not prose.
 */
import { beforeAll, describe, expect, test } from 'vitest'
import { ClusterServer } from '../support/cluster.ts'
import { hasOracles, oracles } from '../support/oracles.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { startSentinel } from '../support/servers.ts'

/** So many words in a row are not shared by chance. */
const RUN = 6

const PROSE_FIELDS = ['summary', 'complexity', 'replaced_by', 'notes']
const SYNONYMS = new Map([
  ['master', 'primary'],
  ['masters', 'primaries'],
  ['slave', 'replica'],
  ['slaves', 'replicas'],
  ['valkey', 'redis'],
  ['holdfast', 'redis'],
])

const FORMULA = /\bO\((?:[^()]|\([^()]*\))*\)/g
const CODE = /`[^`]*`/g

function wordsOf(sentence: string): string[] {
  const words =
    sentence
      .replace(FORMULA, ' ')
      .toLowerCase()
      .match(/[a-z]+(?:[-_'][a-z]+)*/g) ?? []
  return words.map(word => SYNONYMS.get(word) ?? word)
}

/** Those that say more than a formula or the name of a command. */
function sentencesOf(texts: string[]): string[] {
  const sentences = texts.flatMap(text => text.split(/(?<=[.!?])\s+/))
  return [...new Set(sentences)].filter(sentence => wordsOf(sentence.replace(CODE, ' ')).length > 0)
}

/** What identifies a sentence: all its words, and each long run of them. */
function marksOf(sentence: string): string[] {
  const words = wordsOf(sentence)
  const runs = words.slice(RUN - 1).map((_, at) => words.slice(at, at + RUN))
  return [words, ...runs].map(run => run.join(' '))
}

function borrowed(sentences: string[], sources: string[]): string[] {
  const marks = new Set(sources.flatMap(marksOf))
  return sentences.filter(sentence => marksOf(sentence).some(mark => marks.has(mark)))
}

/** The prose at any depth of a reply of COMMAND or COMMAND DOCS. */
function proseIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(proseIn)
  if (!(value instanceof Map)) return []
  return [...value].flatMap(([field, item]) => {
    if (field === 'history' && Array.isArray(item)) return item.map(([, change]) => change)
    return PROSE_FIELDS.includes(field) ? [item] : proseIn(item)
  })
}

async function ask(client: RawClient, request: string) {
  const reply = plain(await client.send(...request.split(' ')))
  if (reply instanceof Error) throw new Error(`${request}: ${reply.message}`)
  return reply
}

/** The indented lines of a HELP, both singly and joined for each entry, because sentences may span lines. */
async function helpOf(client: RawClient, container: string): Promise<string[]> {
  const [heading, ...lines] = await ask(client, `${container} HELP`)
  const explanations = lines.map(line => (line.startsWith(' ') ? line : '\n'))
  return [heading, ...explanations, ...explanations.join('').split('\n')]
}

/** COMMAND DOCS, the notes of key specs, and the HELP of every container. */
async function referenceOf(client: RawClient): Promise<string[]> {
  const texts = proseIn([await ask(client, 'COMMAND DOCS'), await ask(client, 'COMMAND')])
  for (const name of await ask(client, 'COMMAND LIST')) {
    if (name.endsWith('|help')) texts.push(...(await helpOf(client, name.split('|')[0])))
  }
  return texts
}

/** What only a server says: DEBUG HELP, the doctors in each state that is quick to reach, the debugger's help. */
async function reportsOf(client: RawClient): Promise<string[]> {
  const texts = await helpOf(client, 'DEBUG')
  for (const change of [
    'PING',
    'CONFIG SET latency-monitor-threshold 1000000',
    'DEBUG POPULATE 20 key 1000000',
    'FLUSHALL',
    'DEBUG POPULATE 6 key 1000000',
    'CONFIG SET latency-monitor-threshold 1',
    'DEBUG SLEEP 0.01',
  ]) {
    await ask(client, change)
    texts.push(await ask(client, 'LATENCY DOCTOR'), await ask(client, 'MEMORY DOCTOR'))
  }
  await ask(client, 'SCRIPT DEBUG SYNC')
  await ask(client, 'EVAL return(1) 0')
  return [...texts, ...(await ask(client, 'help'))].flatMap(text => text.split('\n'))
}

/** The server is a node of a cluster, since no other has a CLUSTER HELP. */
async function sentencesBy(maker): Promise<string[]> {
  const [server, sentinel] = await Promise.all([ClusterServer.start(maker), startSentinel({}, maker)])
  const [client, watcher] = await Promise.all([server.connect(true), sentinel.connect({ resp3: true })])
  const texts = [await referenceOf(watcher), await referenceOf(client), await reportsOf(client)]
  return sentencesOf(texts.flat())
}

test('a copy is found despite case, punctuation and other names for roles, and so is a long run', () => {
  const sources = sentencesOf(['O(1). `FROB`. Frobs the master, twice. One two three four five six seven.'])
  const copies = ['frobs the Primary twice!', 'Zero two three four five six seven.']
  const own = ['O(1)', '`FROB`', 'Frobs the primary once.', 'Zero three four five six seven.']
  expect(borrowed(sentencesOf([...copies, ...own]), sources)).toEqual(copies)
})

describe.skipIf(!hasOracles)('our sentences', () => {
  let ours: string[]
  beforeAll(async () => {
    ours = await sentencesBy('holdfast')
  })

  test.each(['redis', ...oracles])('are not those of %s', async peer => {
    const theirs = await sentencesBy(peer)
    expect(Math.min(ours.length, theirs.length)).toBeGreaterThan(700)
    expect(borrowed(ours, theirs)).toEqual([])
  })
})
