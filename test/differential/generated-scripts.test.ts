/*
 * Random programs and library calls on Holdfast and on a real redis-server: their results and errors must be the
 * same. FUZZ_SEED=n tries others, and FUZZ_SIZE=n so many times more.
 */
import { beforeAll, expect, test } from 'vitest'
import type { RawClient } from '../support/raw-client.ts'
import { show } from '../support/reply.ts'
import { startHoldfast, startRedis } from '../support/servers.ts'
import { Choices } from './scripts/choices.ts'
import { edgeCases } from './scripts/edge-cases.ts'
import { randomCalls } from './scripts/random-calls.ts'
import { randomProgram, randomTableUse } from './scripts/random-programs.ts'

const seed = Number(process.env.FUZZ_SEED ?? 1)
const size = Number(process.env.FUZZ_SIZE ?? 1)

let clients: RawClient[]
beforeAll(async () => {
  const servers = await Promise.all([startRedis(), startHoldfast()])
  clients = await Promise.all(servers.map(server => server.connect({ patienceMs: 60_000 })))
})

async function compare(script: string): Promise<string> {
  const [theirs, ours] = await Promise.all(
    clients.map(async client => show(await client.send('EVAL', script, 0))),
  )
  expect(ours, script.slice(0, 20_000)).toBe(theirs)
  return ours!
}

const makers = { programs: randomProgram, tables: randomTableUse, ...randomCalls }

test.each(Object.entries(makers))('%s', { timeout: 600_000 * size }, async (name, make) => {
  const count = size * (name === 'programs' ? 40 : 120)
  const replies = new Set<string>()
  for (let i = 0; i < count; i++) replies.add(await compare(make(new Choices(seed * 1_000_000 + i))))
  // The scripts catch their errors: one that ends with an error was not generated as meant.
  expect([...replies].filter(reply => reply.startsWith('-'))).toEqual([])
  expect(replies.size).toBeGreaterThan(20)
})

test('WAITAOF answers at once in a script', async () => {
  expect(show(await clients[1]!.send('EVAL', "return redis.call('waitaof', 0, 1, 0)", 0))).toBe('*2\n:0\n:0')
})

test('long input, deep nesting and limits', async () => {
  for (const script of edgeCases) await compare(script)
})
