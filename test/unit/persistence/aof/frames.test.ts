/* The frames of the append only file: where they end, and how the log is read back from them. */
import { expect, test } from 'vitest'
import { FRAME_MAX } from '../../../../server/log/frame.ts'
import { SeededRandom } from '../../../simulation/world/random.ts'
import { NodeGroup } from '../../node/group.ts'
import { AofRoom, DIRECTORY, loaded } from './aof-room.ts'

test('what has waited for the disk is divided between commands and transactions', () => {
  const it = AofRoom.started(undefined, { appendfsync: 'always' })
  const random = SeededRandom.fromState(1)
  const set = () => it.say('SET', random.below(99), 'x'.repeat(random.pick([1, 9, 30_000, 90_000, 300_000])))
  for (let i = 0; i < 20; i++) {
    set()
    it.say('MULTI')
    for (let n = 0; n < 3; n++) set()
    it.say('EXEC')
  }
  it.settle()
  const text = it.disk.text(`${DIRECTORY}/appendonly.aof.1.incr.aof`)!
  const frames = [...text.matchAll(/#W:(\d+)\r\n([^#]*)#CRC:\w{8}\r\n/gy)]
  expect(frames.map(([whole]) => whole).join('').length).toBe(text.length)
  for (const [, length, commands = ''] of frames) {
    const names = commands.match(/SET|MULTI|EXEC/g)!.join('')
    expect(commands.length).toBe(Number(length))
    expect(names).toMatch(
      commands.length > FRAME_MAX ? /^(SET|MULTI(SET)+EXEC)$/ : /^(SET|MULTI(SET)+EXEC)+$/,
    )
  }
  expect(loaded(it.disk)).toBe(it.digest)
})

test('any range of the log is read back from the file, also after a restart', () => {
  const it = new NodeGroup('appendonly yes\nrepl-backlog-size 10mb')
  const random = SeededRandom.fromState(1)
  it.replica('b')
  for (let i = 0; i < 300; i++)
    it.ask(it.a, 'SET', `${i}`, 'x'.repeat(i === 99 ? 600_000 : random.pick([1, 70, 970, 3000])))
  const log = it.a.node.server.replicationLog
  let whole = Buffer.alloc(0)
  while (whole.length < log.end) whole = Buffer.concat([whole, log.read(whole.length, log.end)])
  for (const restarts of [false, true]) {
    if (restarts) it.restart(it.a)
    const { onDisk } = it.a.node.server.replicationLog
    for (let i = 0; i < 100; i++) {
      const from = random.below(whole.length)
      const expected = whole.subarray(from, from + random.pick([1, 100, 5000, 400_000]))
      const bytes = Buffer.alloc(expected.length)
      let result: boolean | null = null
      onDisk.read(from, bytes, ok => (result = ok))
      it.world.runUntil(() => result !== null)
      expect([result, bytes.equals(expected)]).toEqual([true, true])
    }
    // biome-ignore lint/complexity/useLiteralKeys: a private field.
    expect(onDisk['extents'].length).toBeLessThan(20)
  }
})
