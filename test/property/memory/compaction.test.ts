// Compaction between any two commands, steps of a snapshot or pieces of a reply changes nothing that can be
// seen. COMPACTION_RUNS=100 runs each property that often.
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import { NodeWalk } from '../../../server/values/list/node-walk.ts'
import { Shaker } from '../../support/shaker.ts'
import { Scene } from '../../unit/engine/large-reply-scene.ts'
import {
  contents,
  leaked,
  Subject,
  takeSnapshot,
  Written,
  WrittenCommands,
} from '../../unit/keyspace/snapshot-scene.ts'
import { WorkerWritten } from '../../unit/keyspace/worker-written.ts'
import { World } from '../keyspace/world.ts'

const numRuns = Number(process.env.COMPACTION_RUNS ?? 1)

async function forSeeds(check: (seed: number) => void): Promise<void> {
  await fc.assert(fc.property(fc.noBias(fc.integer({ min: 1, max: 2 ** 30 })), check), {
    numRuns,
    endOnFailure: true,
  })
}

/** Keeps its replies; with a shaker, blocks move before each change. */
class Witness extends Subject {
  replies: string[] = []
  shaker: Shaker | null = null

  override say(...words: (string | number)[]): string {
    const reply = super.say(...words)
    this.replies.push(reply)
    return reply
  }

  override change(): void {
    this.shaker?.shake()
    super.change()
  }

  /** Adds what `fill` leaves out: blobs, expiring keys, timed packed hashes, the index by delivery, many consumers. */
  fillMore(): void {
    for (let n = 0; n < 100; n++) {
      this.say('SET', `blob${n}`, `${n} `.repeat(400 + 20 * n), 'PX', 5000 + 3000 * n)
      this.say('HSETEX', `timed${n}`, 'PX', 4000 + 3000 * n, 'FIELDS', 1, 'field', n)
      for (const key of ['stream0', 'stream1'])
        this.say('XREADGROUP', 'GROUP', 'two', `c${n}`, 'COUNT', 2, 'STREAMS', key, '>')
    }
    for (let n = 0; n < 260; n++) this.say('XGROUP', 'CREATE', 'stream1', `group${n}`, 0)
    this.readLinks()
  }

  /** Reads along the references that a digest does not follow. */
  readLinks(): void {
    const i = this.random.below(2)
    this.say('ZRANGE', `zset${i}`, 0, -1, 'REV')
    this.say('ZRANK', `zset${i}`, `scored ${this.random.below(3000)}`)
    this.say('LPOS', `list${i}`, 'missing', 'RANK', -1)
    this.say('XINFO', 'STREAM', `stream${i}`, 'FULL', 'COUNT', 400)
    for (const key of ['stream0', 'stream1'])
      this.say('XREADGROUP', 'GROUP', 'one', 'c', 'COUNT', 3, 'CLAIM', 0, 'STREAMS', key, '>')
  }
}

function shaken(seed: number): { subject: Witness; shaker: Shaker } {
  const subject = new Witness(seed)
  const shaker = (subject.shaker = new Shaker(subject.keyspace, seed))
  return { subject, shaker }
}

function expectNothingLeft({ keyspace }: Subject, shaker: Shaker): void {
  shaker.letGo()
  expect(leaked(keyspace)).toBe(0)
  keyspace.compaction.end()
  keyspace.arena.purge()
  expect([keyspace.arena.resident(), keyspace.arena.reserved]).toEqual([0, 0])
}

describe('compaction', () => {
  it('reaches every block of every type, and changes no reply', { tags: 'release' }, async () => {
    await forSeeds(seed => {
      const { subject, shaker } = shaken(seed)
      const twin = new Witness(seed)
      for (const each of [subject, twin]) {
        // Trees of three levels, and tables with a directory.
        each.fill(1, 300)
        each.fill(0, 4500)
        each.fillMore()
      }
      for (let round = 0; round < 12; round++) {
        if (round % 4 === 0) expect(shaker.pass()).toBe(0)
        for (const each of [subject, twin]) {
          for (let n = 0; n < 100; n++) each.change()
          each.readLinks()
        }
        const replies = twin.replies.splice(0)
        expect(subject.replies.splice(0).findIndex((reply, n) => reply !== replies[n])).toBe(-1)
      }
      expect(contents(subject.keyspace)).toBe(contents(twin.keyspace))
      expect(shaker.moved).toBeGreaterThan(20_000)
      expectNothingLeft(subject, shaker)
    })
  })

  it('keeps a database equal to its model', async () => {
    await forSeeds(seed => {
      const world = new World(seed)
      const shaker = new Shaker(world.keyspace, seed)
      for (const grow of [8, 1]) {
        for (let n = 0; n < 8000; n++) {
          world.step(6000, grow)
          if (n % 8 === 0) shaker.shake(2)
        }
        shaker.letGo()
        world.settle()
        world.verify()
      }
      expect(shaker.passes).toBeGreaterThan(2)
    })
  })

  it.each([
    ['as RDB', () => new Written()],
    ['as commands', () => new WrittenCommands()],
    ['lent to a worker', () => new WorkerWritten()],
  ])('leaves a snapshot %s as the data was', { tags: 'release' }, async (_, result) => {
    await forSeeds(seed => {
      const { subject, shaker } = shaken(seed)
      subject.fill(0, 1500)
      subject.fillMore()
      // Once with nothing but moves.
      for (const most of [0, 4]) {
        const before = shaker.moved
        const { then, loaded } = takeSnapshot(subject, most, result(), () => shaker.shake())
        expect(loaded).toBe(then)
        expect([subject.keyspace.arena.walks.size, subject.keyspace.held()]).toEqual([0, 0])
        if (most === 0) expect(shaker.moved).toBeGreaterThan(before + 1000)
      }
      expectNothingLeft(subject, shaker)
    })
  })

  it.each([
    ['that node is removed', [['LTRIM', 'list', 600, -1]]],
    [
      'the list is replaced',
      [
        ['DEL', 'list'],
        ['RPUSH', 'list', ...Array(300).fill('new'.repeat(300))],
      ],
    ],
  ])('goes on in a list that it has stopped in, when %s', (_, requests) => {
    const { subject, shaker } = shaken(1)
    const { arena, compaction } = subject.keyspace
    subject.say('RPUSH', 'list', ...Array.from({ length: 1000 }, (_, n) => String(n).padEnd(900, '.')))
    while (arena.walks.bookmark === 0) {
      shaker.shake(0)
      compaction.mover.stepWork = 2
      compaction.step()
    }
    const { bookmark } = arena.walks
    for (const request of requests) {
      subject.say(...request)
      while (subject.keyspace.reclaim());
    }
    expect(arena.walks.bookmark).not.toBe(bookmark)
    const before = contents(subject.keyspace)
    while (compaction.step());
    expect(contents(subject.keyspace)).toBe(before)
    expectNothingLeft(subject, shaker)
  })

  it('ends the loan of nodes before their bodies move', () => {
    const { subject, shaker } = shaken(1)
    const { arena, databases, values } = subject.keyspace
    subject.say('RPUSH', 'list', ...Array(100).fill('element '.repeat(100)))
    databases[0].peekKey(Buffer.from('list'), 0, 4)
    values.lists.open(databases[0])
    const walk = new NodeWalk(values.lists.quicklist)
    subject.keyspace.pin(values.lists.quicklist.root)
    arena.walks.open(values.lists.quicklist.root, walk)
    const takeBack = vi.fn(() => true)
    walk.lend({ takeBack })
    shaker.pass()
    expect(takeBack).toHaveBeenCalledOnce()
  })

  it('does not make a snapshot write a long string before its turn', () => {
    const { subject, shaker } = shaken(1)
    subject.say('SET', 'long', Array.from({ length: 100_000 }, () => subject.random.below(1e6)).join())
    const written = new Written()
    const snapshot = new Snapshot(subject.keyspace, written.form, 'noeviction')
    shaker.pass()
    expect(written.writer.bytesWritten).toBeLessThan(1000)
    snapshot.stop()
    expect(shaker.pass()).toBe(0)
  })

  it('leaves large replies whole', () => {
    const scene = new Scene()
    const requests = [
      'SMEMBERS set',
      'LRANGE list 0 -1',
      'HGETALL hash',
      'ZRANGE zset 0 -1',
      'XRANGE stream - +',
    ]
    const shaker = new Shaker(scene.room.server.keyspace, 1)
    for (const request of requests) {
      const whole = scene.atOnce(request)
      // Gives every page a free block.
      for (let n = 0; n < 2; n++) shaker.pass()
      scene.send(request)
      scene.slice()
      expect(scene.replying).toBe(true)
      expect(shaker.pass()).toBeGreaterThan(0)
      expect(scene.readAll() === whole).toBe(true)
    }
  })
})
