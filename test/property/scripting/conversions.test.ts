// Values do not change on their way into a script and out of it: replies of commands and of the script,
// arguments, and what cjson and cmsgpack write and read. Values have all sizes, including those at which a
// buffer has to grow.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import type { ServerContext } from '../../../server/engine/context.ts'
import { command } from '../../../shared/command/command.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'

/** Tables of Lua are unordered, so sets and maps have at most one member. */
type Value =
  | { kind: 'null' }
  | { kind: 'integer'; n: number }
  | { kind: 'double'; n: number }
  | { kind: 'boolean'; is: boolean }
  | { kind: 'bulk'; text: string }
  | { kind: 'status'; text: string }
  | { kind: 'array'; items: Value[] }
  | { kind: 'set'; member: Value | null }
  | { kind: 'map'; entry: [Value, Value] | null }

/** The reply of the command REPLY. */
let wanted: Value = { kind: 'null' }

const reply = command<ServerContext>({
  name: 'REPLY',
  group: 'connection',
  since: '1.0.0',
  arity: 1,
  summary: 'Replies a value.',
  syntax: '',
  flags: ['readonly'],
  keys: [],
  run: ctx => write(ctx.reply, wanted),
})

function write(to: ReplyWriter, value: Value): void {
  switch (value.kind) {
    case 'null':
      return to.null()
    case 'integer':
      return to.integer(value.n)
    case 'double':
      return to.double(value.n)
    case 'boolean':
      return to.boolean(value.is)
    case 'bulk':
      return to.bulkText(value.text)
    case 'status':
      return to.status(value.text)
    case 'array':
      to.array(value.items.length)
      for (const item of value.items) write(to, item)
      return
    case 'set':
      to.set(value.member === null ? 0 : 1)
      if (value.member !== null) write(to, value.member)
      return
    case 'map':
      to.map(value.entry === null ? 0 : 1)
      for (const part of value.entry ?? []) write(to, part)
  }
}

const room = new ServerRoom({}, [...scriptingCommands, reply])
const modern = room.connect()
room.raw(['HELLO', '3'], modern)

const bytes = fc
  .array(fc.integer({ min: 0, max: 255 }), { maxLength: 40 })
  .map(codes => String.fromCharCode(...codes))
const long = fc.tuple(bytes, fc.integer({ min: 1, max: 400 })).map(([text, times]) => text.repeat(times))
const text = fc.oneof({ weight: 9, arbitrary: bytes }, { weight: 1, arbitrary: long })

const bulk = fc.record({ kind: fc.constant('bulk' as const), text })
/** Any value except null, which ends an array in Lua and is not a valid value of a map. */
const scalar: fc.Arbitrary<Value> = fc.oneof(
  bulk,
  fc.record({ kind: fc.constant('integer' as const), n: fc.maxSafeInteger() }),
  fc.record({ kind: fc.constant('double' as const), n: fc.double({ noNaN: true }) }),
  fc.record({ kind: fc.constant('boolean' as const), is: fc.boolean() }),
  fc.record({ kind: fc.constant('status' as const), text: fc.stringMatching(/^[ -~]{1,20}$/) }),
)
const { value } = fc.letrec<{ value: Value }>(tie => ({
  value: fc.oneof(
    { maxDepth: 5, depthSize: 'small' },
    scalar,
    fc.record({ kind: fc.constant('array' as const), items: fc.array(tie('value'), { maxLength: 12 }) }),
    fc.record({ kind: fc.constant('set' as const), member: fc.option(bulk) }),
    fc.record({ kind: fc.constant('map' as const), entry: fc.option(fc.tuple(bulk, tie('value'))) }),
  ),
}))

test("a command's reply to a script in the third protocol is the script's reply", async () => {
  const script = "redis.setresp(3) return redis.call('reply')"
  const same = fc.property(fc.oneof(value, fc.constant<Value>({ kind: 'null' })), sent => {
    wanted = sent
    expect(room.raw(['EVAL', script, '0'], modern)).toBe(room.raw(['REPLY'], modern))
  })
  await fc.assert(same, { numRuns: 500 })
})

test('texts and whole numbers are arguments of commands as they are', async () => {
  const script = "return {redis.call('ping', ARGV[1]), redis.call('ping', tonumber(ARGV[2]))}"
  const same = fc.property(text, fc.maxSafeInteger(), (sent, n) => {
    const parts = [sent, String(n)].map(part => `$${part.length}\r\n${part}\r\n`)
    expect(room.raw(['EVAL', script, '0', sent, String(n)])).toBe(`*2\r\n${parts.join('')}`)
  })
  await fc.assert(same, { numRuns: 300 })
})

/** No empty arrays: Lua cannot distinguish them from empty objects. */
const { json } = fc.letrec(tie => ({
  json: fc.oneof(
    { maxDepth: 5, depthSize: 'small' },
    fc.oneof(text, fc.integer(), fc.boolean()),
    fc.array(tie('json'), { minLength: 1, maxLength: 60 }),
    fc.dictionary(fc.stringMatching(/^[a-z]{1,9}$/), tie('json'), { maxKeys: 12 }),
  ),
}))

test.each([
  ['cjson', 'cjson.decode(ARGV[1])'],
  ['cmsgpack', 'cmsgpack.unpack(cmsgpack.pack(cjson.decode(ARGV[1])))'],
])('%s writes what it reads', async (_library, code) => {
  const same = fc.property(json, sent => {
    const answer = room.raw(['EVAL', `return cjson.encode(${code})`, '0', JSON.stringify(sent)])
    expect(JSON.parse(answer.slice(answer.indexOf('\n') + 1))).toEqual(sent)
  })
  await fc.assert(same, { numRuns: 500 })
})
