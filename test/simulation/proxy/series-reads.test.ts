/* A TS.READ that waits at a proxy keeps its place and its timeout through a failover. */
import { expect, test } from 'vitest'
import { start } from './start.ts'

test.each(['receipt', 'no'] as const)('it keeps its `$` and `+` (quorum-writes %s)', mode => {
  const it = start(mode)
  const readers = [it.connect('TS.ADD s 1 1'), it.connect()]
  readers[0]!.send('TS.READ s $ BLOCK 0 2')
  readers[1]!.send('TS.READ s + MAX_COUNT 9 BLOCK 0 3')
  it.world.run(30)
  it.ask('TS.ADD s 2 2')
  it.world.run(30)
  it.failOver()
  it.connect('TS.ADD s 3 3')
  it.world.run(30)
  expect(readers.map(({ replies }) => replies)).toEqual([[it.ask('TS.READ s 2')], [it.ask('TS.READ s 1')]])
})

test('it gives what there is when its time is up', () => {
  const it = start()
  const reader = it.connect('TS.ADD s 1 1')
  const { now } = it.world.time
  reader.send('TS.READ s - BLOCK 20000 2')
  it.world.run(5000)
  it.failOver()
  it.world.runUntil(() => reader.replies.length > 0, 30_000)
  expect(it.world.time.now - now).toBeLessThan(21_000)
  expect(reader.replies).toEqual([it.ask('TS.READ s -')])
})

test('`$` means the end at the time of sending, if no server has seen the request', () => {
  const it = start()
  const [writer, reader] = [it.connect('TS.ADD s 1 1'), it.connect()]
  it.world.run(100)
  it.servers[0].pause(100)
  reader.send('TS.READ s $ BLOCK 0 1')
  it.world.run(10)
  writer.send('TS.ADD s 2 2')
  it.failOver()
  expect(reader.replies).toEqual([it.ask('TS.READ s 2')])
})
