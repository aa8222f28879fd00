/* Search indexes under quorum writes. */
import { expect, test } from 'vitest'
import { Trio } from './trio.ts'

const QUERY = 'FT.SEARCH i @t:{x} NOCONTENT'

test('a new leader has the confirmed definitions and documents', () => {
  const it = new Trio()
  const [a, b] = it.servers
  expect([it.ask(a, 'FT.CREATE i SCHEMA t TAG'), it.ask(a, 'HSET k t x')]).toEqual(['+OK', ':1'])
  it.world.run(50)
  a.losePower()
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(b, 'state', 'leader')
  expect(it.ask(b, QUERY)).toBe('*2\r\n:1\r\n$1\r\nk')
})

test.each([false, true])('no result shows a write before it is committed; in slices: %s', isSliced => {
  const it = new Trio()
  const [a] = it.servers
  const { runner } = a.node.search
  const [writer, reader] = [it.connect(a), it.connect(a)]
  writer.ask('FT.CREATE i SCHEMA t TAG')
  it.isolate(a)
  const write = (): void => {
    writer.send('HSET k t x')
    it.world.run(10)
  }
  let wake = (): void => {}
  const run = runner.run.bind(runner)
  function* late(steps) {
    if (isSliced) yield resume => (wake = resume)
    return yield* steps
  }
  runner.run = (ctx, steps, timeoutMs) => run(ctx, late(steps), timeoutMs)
  if (!isSliced) write()
  reader.send(QUERY)
  it.world.run(10)
  if (isSliced) write()
  wake()
  it.world.run(20)
  expect(reader.replies).toEqual([])
  it.world.network.heal()
  it.world.runUntil(() => reader.replies.length > 0)
  expect(reader.replies).toEqual(['*2\r\n:1\r\n$1\r\nk'])
})
