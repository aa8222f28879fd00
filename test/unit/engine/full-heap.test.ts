// What clients keep on JavaScript's heap is refused before V8 would end the process.

import { expect, test } from 'vitest'
import { geoCommands } from '../../../server/commands/geo/index.ts'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { timeSeriesCommands } from '../../../server/commands/time-series/index.ts'
import { HEAP_FULL } from '../../../server/engine/admission/heap-room.ts'
import type { ServerContext } from '../../../server/engine/context.ts'
import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import { ServerRoom } from '../commands/server-room.ts'

const FULL = `-${HEAP_FULL}`
const LIMIT = 2 ** 30

const greedy = command<ServerContext>({
  name: 'GREEDY',
  group: 'server',
  since: '1.0.0',
  arity: -1,
  summary: 'Allocates too much.',
  flags: ['readonly'],
  run({ reply }, args) {
    if (args.argc > 1) reply.array(1)
    reply.integer(new ArrayBuffer(2 ** 52).byteLength)
  },
})

/** A server that has found its heap full, after the requests `first`. */
function scene(...first: string[]) {
  const room = new ServerRoom({}, [...geoCommands, ...scriptingCommands, ...timeSeriesCommands, greedy])
  const heap = {
    limit: LIMIT,
    live: LIMIT,
    all: LIMIT,
    used: () => heap.all,
    collect: () => (heap.all = heap.live),
  }
  for (const request of first) room.say(request)
  room.server.heapRoom.heap = heap
  expect(room.say(`WATCH ${'x'.repeat(2 ** 20)}`)).toBe(FULL)
  return { room, heap }
}

test.each(['SUBSCRIBE a', 'PSUBSCRIBE a', 'BLPOP a 0', 'SCRIPT LOAD return', 'TS.CREATE a LABELS b c'])(
  '%s is refused until the heap holds garbage',
  request => {
    const { room, heap } = scene()
    expect(room.pipeline(request, 'SET k v', 'GET k')).toBe(`${FULL} +OK "v"`)
    heap.live = 0
    expect(room.say(request)).not.toMatch(/^-/)
  },
)

test('many arguments are refused, unless the command makes no objects for them', () => {
  const many = ' a'.repeat(2000)
  expect(scene().room.pipeline(`SUNION${many}`, `SADD${many}`, 'SUNION a')).toBe(`${FULL} :1 ["a"]`)
})

test('commands that list many elements on the heap are refused before they change any', () => {
  const fill = Array.from({ length: 4100 }, (_, n) => [`GEOADD g 1 1 ${n}`, `XADD s ${n + 1} f v`]).flat()
  const { room } = scene(...fill, 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >')
  for (const request of [
    'GEORADIUS g 1 1 1 km',
    'XAUTOCLAIM s g d 0 0 COUNT 9999',
    'XTRIM s MINID 4000 DELREF',
    'XADD s DELREF MAXLEN 1 * f v',
  ])
    expect(room.say(request), request).toBe(FULL)
  expect(room.pipeline('XLEN s', 'XTRIM s MINID 10 DELREF')).toBe(':4100 :9')
})

test('a long transaction is refused as a whole, and a short one runs', () => {
  const { room } = scene()
  expect(room.pipeline('MULTI', ...Array(17).fill('INCR n'), 'EXEC')).toContain(`${FULL} -EXECABORT`)
  expect(room.pipeline('MULTI', 'INCR n', 'EXEC')).toBe('+OK +QUEUED [:1]')
})

test('a key that cannot be tracked is invalidated after its reply', () => {
  const { room } = scene('HELLO 3', 'CLIENT TRACKING ON', 'SET k v')
  expect(room.say('GET k')).toBe('"v" ["invalidate" (nil)]')
})

test('the packed requests of a long transaction keep their arguments', () => {
  const room = new ServerRoom({ 'repl-backlog-size': '8mb' })
  const texts = Array.from({ length: 900 }, (_, n) => `${n}`.repeat(n % 100 === 0 ? 30_000 : n))
  room.pipeline('MULTI', ...texts.map(text => `RPUSH l '' ${text}`), 'EXEC')
  expect(room.logged()).toEqual(['MULTI', ...texts.map(text => `RPUSH l '' ${text}`), 'EXEC'])
})

test('a read whose allocation fails gets an error, or loses its connection in the middle of its reply', () => {
  const { room } = scene()
  expect(room.say('GREEDY')).toMatch(/^-OOM /)
  const client = room.connect()
  expect([room.raw(['GREEDY', 'late'], client), client.has(clientState.closed)]).toEqual(['', true])
  expect(room.say('PING')).toBe('+PONG')
})
