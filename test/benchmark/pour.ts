/*
 * Fills a collection with many elements, a hundred per request, through a pipeline. Elements have the names
 * that redis-benchmark uses, so that its random elements exist.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { RawClient } from '../support/raw-client.ts'

export const types = ['set', 'hash', 'zset', 'list'] as const
export type Type = (typeof types)[number]

const perRequest = 100
const requestsPerWrite = 20
/** Requests without a reply so far. */
const mostInFlight = 100

function bulk(text: string | number): string {
  const bytes = String(text)
  return `$${bytes.length}\r\n${bytes}\r\n`
}

export function digits(at: number): string {
  return String(at).padStart(12, '0')
}

/**
 * The words of element number `at`: 20 bytes, with a value of 16 bytes in hashes and a scattered score in
 * sorted sets.
 */
const words: Record<Type, { command: string; count: number; of: (at: number) => string }> = {
  set: { command: 'SADD', count: 1, of: at => bulk(`element:${digits(at)}`) },
  list: { command: 'RPUSH', count: 1, of: at => bulk(`element:${digits(at)}`) },
  hash: {
    command: 'HSET',
    count: 2,
    of: at => `${bulk(`element:${digits(at)}`)}${bulk(`val:${digits(at)}`)}`,
  },
  zset: {
    command: 'ZADD',
    count: 2,
    of: at => `${bulk(Math.imul(at, 0x9e3779b1) >>> 0)}${bulk(`element:${digits(at)}`)}`,
  },
}

/** An entry of two fields, with an ID that does not depend on the clock. */
function entryRequest(key: string, at: number): string {
  const fields = `${bulk('id')}${bulk(`element:${digits(at)}`)}${bulk('value')}${bulk(`val:${digits(at)}`)}`
  return `*7\r\n${bulk('XADD')}${bulk(key)}${bulk(`${1_700_000_000_000 + at}-0`)}${fields}`
}

/** One request that adds the elements [from, to). */
export function addRequest(type: Type, key: string, from: number, to: number): string {
  const { command, count, of } = words[type]
  let request = `*${2 + (to - from) * count}\r\n${bulk(command)}${bulk(key)}`
  for (let at = from; at < to; at++) request += of(at)
  return request
}

/** Creates one collection of this many elements. */
export function pour(port: number, type: Type, key: string, elements: number): Promise<void> {
  const requests = Math.ceil(elements / perRequest)
  return send(port, requests, at =>
    addRequest(type, key, at * perRequest, Math.min(elements, (at + 1) * perRequest)),
  )
}

/** Creates one stream of this many entries, each by one request whose reply has two lines. */
export function pourStream(port: number, key: string, entries: number): Promise<void> {
  return send(port, entries, at => entryRequest(key, at), 2)
}

/**
 * Creates a stream of this many entries; ten consumers of a group have read all of them in rotation and
 * acknowledged none.
 */
export async function pourPending(port: number, key: string, entries: number): Promise<void> {
  const client = await RawClient.connect({ port })
  await client.send('XGROUP', 'CREATE', key, 'group', '0', 'MKSTREAM')
  await pourStream(port, key, entries)
  const perRead = 1000
  for (let from = 0; from < entries; from += perRead) {
    const consumer = `consumer:${(from / perRead) % 10}`
    const words = ['GROUP', 'group', consumer, 'COUNT', String(perRead), 'STREAMS', key, '>']
    await client.send('XREADGROUP', ...words)
  }
  client.close()
}

/** Creates many collections, `<prefix>:0` and so on, of this many elements each. */
export function pourSmall(
  port: number,
  type: Type,
  prefix: string,
  keys: number,
  elements: number,
): Promise<void> {
  return send(port, keys, at => addRequest(type, `${prefix}:${at}`, 0, elements))
}

/** Sends requests whose replies have one line each, or the given number of lines. */
export async function send(
  port: number,
  requests: number,
  request: (at: number) => string,
  linesEach = 1,
): Promise<void> {
  const socket = connect(port, '127.0.0.1')
  let replies = 0
  let refused = ''
  socket.on('data', (chunk: Buffer) => {
    // An ID contains a dash too, but digits follow it.
    if (refused === '' && /-[A-Z]/.test(chunk.toString('latin1'))) refused = chunk.toString('latin1', 0, 200)
    for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) replies++
  })
  const untilReplies = async (wanted: number) => {
    while (replies < wanted && refused === '') await once(socket, 'data')
    if (refused !== '') throw new Error(`a request was refused: ${refused}`)
  }
  for (let from = 0; from < requests; from += requestsPerWrite) {
    const to = Math.min(requests, from + requestsPerWrite)
    let batch = ''
    for (let at = from; at < to; at++) batch += request(at)
    socket.write(batch, 'latin1')
    await untilReplies((to - mostInFlight) * linesEach)
  }
  await untilReplies(requests * linesEach)
  socket.destroy()
}
