/**
 * A long document is loaded in parts. It is accepted or refused as JSON.SET does it, and has the same text.
 */
import { expect, test } from 'vitest'
import { jsonCommands } from '../../../server/commands/json/index.ts'
import { dumpPayload } from '../../../server/rdb/dump-payload.ts'
import { moduleId } from '../../../server/rdb/paged/module-id.ts'
import { jsonType } from '../../../server/values/json/json-type.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { expectSame } from '../../support/expect-same.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'
import { leaked } from '../../unit/keyspace/snapshot-scene.ts'

const random = SeededRandom.fromState(Number(process.env.HOLDFAST_SEED ?? 1))
const room = new ServerRoom({}, jsonCommands)
const SCALARS = [
  '1',
  '-0.50',
  '1e3',
  'true',
  'null',
  '""',
  '"a,]}\\"\\\\"',
  '"\\u00e9\\/"',
  '"\xc3\xa9"',
  '[]',
  '{ }',
]

const joined = (count: number, of: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => of(n)).join(',')

function value(depth: number, count = 1 + random.below(5)): string {
  const space = random.below(8) === 0 ? ' \n' : ''
  const inner = (): string => (depth === 0 || random.below(3) === 0 ? scalar() : value(depth - 1)) + space
  return random.below(2) === 0
    ? `[${space}${joined(count, inner)}]`
    : `{${joined(count, n => `"k${n}"${space}:${inner()}`)}}`
}

function scalar(): string {
  return SCALARS[random.below(SCALARS.length)]!
}

/** Returns whether the text is a document. */
function compare(text: string, compression = false): boolean {
  const payload = dumpPayload(writer => {
    writer.byte(7)
    writer.length64(moduleId(jsonType))
    writer.length(5)
    writer.string(Buffer.from(text, 'latin1'), 0, text.length)
    writer.length(0)
  }, compression)
  const isValid = room.raw(['JSON.SET', 'set', '$', text]) === '+OK\r\n'
  const reply = room.raw(['RESTORE', 'loaded', '0', Buffer.from(payload).latin1Slice()])
  expect(reply).toBe(isValid ? '+OK\r\n' : '-ERR Bad data format\r\n')
  for (const path of isValid ? ['$', '$[-1]', '$.k700'] : [])
    expectSame(room.raw(['JSON.GET', 'loaded', path]), room.raw(['JSON.GET', 'set', path]))
  expect(leaked(room.server.keyspace)).toBe(0)
  return isValid
}

test('random texts, whole and damaged', () => {
  let refused = 0
  for (let n = 0; n < 8; n++) {
    const text = value(3, 1500)
    expect(text.length).toBeGreaterThan(70_000)
    expect(compare(text, n % 2 === 0)).toBe(true)
    for (const byte of ['', ',', '"', '\\', ']', '{', '\xff']) {
      const at = random.below(text.length)
      if (!compare(text.slice(0, at) + byte + text.slice(at + 1))) refused++
    }
  }
  expect(refused).toBeGreaterThan(25)
})

const members = joined(12_000, n => `"k${n}":${n}`)
const long = `"${'x,\\"'.repeat(100_000)}"`

test.each<[string, string, boolean]>([
  ['a name twice in a large object', `{${members},"k700":"last"}`, true],
  ['a name twice, far apart in a small object', `{"a":1,"b":{${members}},"a":2}`, true],
  ['a name twice, and little is left', `{"a":{${members}},"a":2}`, true],
  ['one long string', long, true],
  ['long strings', `[${long},1,${long}]`, true],
  ['little but white space', `[1,${' '.repeat(100_000)}2]`, true],
  ['a string without an end', `[1,${long.slice(0, -1)}`, false],
  ['a backslash at the end', `[1,${long.slice(0, -1)}\\`, false],
  ['a comma before the end', `{${members},}`, false],
  ['a comma at the end', `{${members},`, false],
  ['no end', `{${members}`, false],
  ['two documents', `{${members}},{${members}}`, false],
  ['too many levels', '[1,'.repeat(30_000), false],
])('%s', (_, text, isValid) => {
  expect(compare(text)).toBe(isValid)
})
