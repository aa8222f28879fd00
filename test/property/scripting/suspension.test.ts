// A script gives the same reply however often it is suspended: here at every second chance that it has.
import { expect, test } from 'vitest'
import { luaWorld } from '../../../server/io/lua-module.ts'
import { Captured } from '../../../server/scripting/captured.ts'
import { Lua } from '../../../server/scripting/lua/lua.ts'
import { vm } from '../../../server/scripting/lua/runtime/machine.ts'
import { ScriptRandom } from '../../../server/scripting/random.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { Choices } from '../../differential/scripts/choices.ts'
import { randomCalls } from '../../differential/scripts/random-calls.ts'
import { randomProgram } from '../../differential/scripts/random-programs.ts'
import { stretchCases } from '../../differential/scripts/stretch-cases.ts'

const seed = Number(process.env.FUZZ_SEED ?? 1)
const size = Number(process.env.FUZZ_SIZE ?? 1)

// The fuel is always used up.
Object.defineProperty(vm, 'fuel', { get: () => -1, set: () => {} })
let interrupts = false
let looks = 0
const world = { look: () => interrupts && ++looks % 2 === 0 }
const lua = new Lua(
  { world, heap: luaWorld.loadLua().heap, random: new ScriptRandom(), args: new Args() },
  false,
)
const reply = new ReplyWriter(new Captured())

function run(script: string, interrupted: boolean): { text: string; pauses: number } {
  interrupts = interrupted
  const code = lua.compile(Buffer.from(script, 'latin1'))
  let pauses = 0
  for (let ended = lua.run(code, Args.of('', '', ''), 0, false); !ended; ended = lua.resume()) pauses++
  expect(lua.raised()).toBeNull()
  reply.pos = 0
  lua.send(reply)
  lua.rest()
  lua.forget(code)
  return { text: latin1(reply.buf, 0, reply.pos), pauses }
}

const { patterns, cjson, cmsgpack, sorting } = randomCalls

test.each(Object.entries({ programs: randomProgram, patterns, cjson, cmsgpack, sorting }))(
  '%s',
  (_, make) => {
    let pauses = 0
    for (let i = 0; i < 20 * size; i++) {
      const script = make(new Choices(seed * 1_000_000 + i))
      const interrupted = run(script, true)
      expect(interrupted.text, script).toBe(run(script, false).text)
      pauses += interrupted.pauses
    }
    expect(pauses).toBeGreaterThan(20)
  },
)

test('long input to library functions', () => {
  for (const script of stretchCases) expect(run(script, true).text, script).toBe(run(script, false).text)
})
