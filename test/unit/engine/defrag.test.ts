// The bound on resident memory, by the arena's own count, with a clock that only the test advances.
import { describe, expect, it } from 'vitest'
import { memory } from '../../../server/commands/server/memory/memory.ts'
import { Defrag } from '../../../server/engine/defrag.ts'
import { Upkeep } from '../../../server/engine/upkeep.ts'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { ServerRoom } from '../commands/server-room.ts'

const MIB = 1 << 20
const LIMIT = 20 * MIB
const SIZES = [300, 1200, 5000, 25_000, 70_000]

/** A server whose compaction gets a slice after each turn in which it asked for one. */
class Cache {
  readonly room: ServerRoom
  readonly defrag: Defrag
  /** The largest resident size after a turn, and the time of all slices in microseconds. */
  peak = 0
  spentUs = 0
  private asked = false

  constructor(options: Record<string, string> = {}) {
    this.room = new ServerRoom(options, [memory])
    const { server } = this.room
    server.replicationLog.mode({ backlog: false })
    const { eviction } = new Upkeep(server)
    this.room.makeRoom = () => eviction.makeRoom()
    this.room.usPerLook = 50
    this.defrag = new Defrag(server)
    this.defrag.onWork = () => {
      this.asked = true
    }
    this.defrag.tick(this.room.now)
  }

  get keyspace() {
    return this.room.server.keyspace
  }

  say(...words: (string | number)[]): string {
    const reply = this.room.raw(words.map(String))
    if (reply.startsWith('-')) throw new Error(reply)
    this.peak = Math.max(this.peak, this.keyspace.arena.resident())
    this.slice()
    return reply
  }

  private slice(): void {
    if (!this.asked) return
    const { clock } = this.room.server.parts
    const start = clock.monotonicUs()
    this.asked = this.defrag.slice(500)
    this.spentUs += clock.monotonicUs() - start
  }

  /** Ticks without requests. */
  rest(seconds: number): void {
    for (let tick = 0; tick < 10 * seconds; tick++) {
      this.room.pass(100)
      this.defrag.tick(this.room.now)
      while (this.asked) this.slice()
    }
  }

  /** Strings of growing sizes, of which every 40th cannot be evicted. No time passes, so no tick helps. */
  drift(sizes = SIZES): void {
    for (const size of sizes) {
      const value = 'v'.repeat(size)
      for (let n = 0; n * size < LIMIT; n++)
        this.say('SET', `${size}:${n}`, value, ...(n % 40 ? ['EX', 999] : []))
    }
  }

  /** 12 MiB of strings, of which every tenth stays. */
  thinOut(): void {
    for (let n = 0; n < 12_000; n++) this.say('SET', n, 'v'.repeat(1000))
    for (let n = 0; n < 12_000; n++) if (n % 10 !== 0) this.say('DEL', n)
  }
}

const full = {
  maxmemory: String(LIMIT),
  'maxmemory-policy': 'volatile-random',
}

describe('resident memory while the sizes of values drift', () => {
  it('stays within 1.15 times maxmemory, whatever the thresholds say', () => {
    const cache = new Cache({ ...full, 'active-defrag-ignore-bytes': '100mb' })
    cache.drift([...SIZES, 600_000, 2000])
    expect(cache.peak).toBeGreaterThan(0.95 * LIMIT)
    expect(cache.peak).toBeLessThan(1.15 * LIMIT)
  })

  it('does so during a snapshot that makes no progress', () => {
    const cache = new Cache(full)
    cache.drift(SIZES.slice(0, 1))
    const snapshot = new Snapshot(cache.keyspace, rdbForm(new RdbWriter(() => {})), 'noeviction')
    cache.drift(SIZES.slice(2))
    expect(cache.peak).toBeLessThan(1.15 * LIMIT)
    while (snapshot.step());
    expect(snapshot.written).toBe(snapshot.keys)
  })

  it('is far beyond that with activedefrag no', () => {
    const cache = new Cache({ ...full, activedefrag: 'no' })
    cache.drift([1000, 25_000])
    expect(cache.peak).toBeGreaterThan(1.5 * LIMIT)
    expect(cache.keyspace.state.defrag.hits).toBe(0)
  })
})

describe('after nine of ten are removed, resident memory follows', () => {
  const text = (n: number) => String(n).padEnd(1000, '.')
  const long = (n: number) => String(n).padEnd(40_000, '.')
  type Words = (n: number) => (string | number)[]
  it.each<[string, number, Words, Words]>([
    ['strings', 8000, n => ['SET', n, text(n)], n => ['DEL', n]],
    ['blobs', 4000, n => ['SET', n, text(n) + text(n)], n => ['DEL', n]],
    ['long strings', 200, n => ['SET', n, long(n)], n => ['DEL', n]],
    ['packed lists', 8000, n => ['RPUSH', n, text(n)], n => ['DEL', n]],
    ['many hashes', 8000, n => ['HSET', n, 'f', text(n)], n => ['DEL', n]],
    ['many streams', 8000, n => ['XADD', n, '1-1', 'f', text(n)], n => ['DEL', n]],
    ['fields', 8000, n => ['HSETEX', 'h', 'EX', 99, 'FIELDS', 1, n, text(n)], n => ['HDEL', 'h', n]],
    ['members', 8000, n => ['SADD', 's', text(n)], n => ['SREM', 's', text(n)]],
    ['scored members', 8000, n => ['ZADD', 'z', n, text(n)], n => ['ZREM', 'z', text(n)]],
    ['nodes of lists', 8000, n => ['RPUSH', n % 10, text(n)], n => ['LPOP', n % 10]],
    ['nodes of streams', 8000, n => ['XADD', n % 10, '*', 'f', text(n)], n => ['XTRIM', n % 10, 'MAXLEN', 0]],
  ])('%s', (_, count, add, remove) => {
    const cache = new Cache()
    const { arena } = cache.keyspace
    for (let n = 0; n < count; n++) cache.say(...add(n))
    for (let n = 0; n < count; n++) if (n % 10 !== 0) cache.say(...remove(n))
    expect(arena.resident()).toBeGreaterThan(arena.used + 6 * MIB)
    cache.rest(5)
    expect(arena.resident()).toBeLessThan(arena.used + 0.75 * MIB)
  })
})

describe('the directives', () => {
  it.each([
    ['active-defrag-ignore-bytes', '20mb'],
    ['active-defrag-threshold-lower', '1000'],
    ['activedefrag', 'no'],
  ])('%s %s keeps a pass from beginning; MEMORY PURGE makes one all the same', (name, value) => {
    const cache = new Cache({ [name]: value })
    const { arena, state } = cache.keyspace
    cache.thinOut()
    cache.rest(5)
    expect([state.defrag.hits, arena.resident() > 12_000_000]).toEqual([0, true])
    expect(cache.say('MEMORY', 'PURGE')).toBe('+OK\r\n')
    expect(arena.resident()).toBeLessThan(arena.used + 0.25 * MIB)
  })

  it.each([1, 3])('active-defrag-cycle-max %i is the share of the time', percent => {
    const cache = new Cache({ 'active-defrag-cycle-max': String(percent) })
    const { compaction } = cache.keyspace
    cache.thinOut()
    compaction.mover.stepWork = 1
    cache.room.usPerLook = 200
    cache.rest(5)
    expect(compaction.percent).toBe(percent)
    // The fake clock also advances when a slice reads it at its start and its end.
    expect(cache.spentUs / 50_000).toBeGreaterThan(0.8 * percent)
    expect(cache.spentUs / 50_000).toBeLessThan(3 * percent)
  })

  it('activedefrag no ends a pass, and says once what that means for maxmemory', () => {
    const cache = new Cache()
    const { store, logger } = cache.room.server
    const warnings: string[] = []
    Object.assign(cache.room.server, { logger: { ...logger, warning: text => warnings.push(text) } })
    cache.thinOut()
    cache.rest(0.1)
    expect(cache.keyspace.compaction.running).toBe(true)
    store.set([['activedefrag', 'no']])
    cache.rest(1)
    expect([cache.keyspace.compaction.running, cache.keyspace.arena.evacuating, warnings]).toEqual([
      false,
      0,
      [],
    ])
    store.set([['maxmemory', '1gb']])
    cache.rest(1)
    expect(warnings).toEqual([expect.stringContaining("With 'activedefrag no'")])
  })
})
