/*
 * The append only file on a simulated disk: what is acknowledged when, a disk that is full or fails,
 * timestamps.
 */
import { describe, expect, test } from 'vitest'
import { VirtualDisk } from '../../../simulation/world/disk.ts'
import { SeededRandom } from '../../../simulation/world/random.ts'
import { unframed } from '../../../support/frames.ts'
import { AofRoom, DIRECTORY, loaded, originOn } from './aof-room.ts'

const OK = '+OK\r\n'

describe('when it is safe', () => {
  test('everysec: a sync a second, and only when there is something; one that takes too long is counted', () => {
    const it = AofRoom.started()
    it.say('SET', 'a', 1)
    expect(it.heard()).toBe(OK)
    it.step()
    expect(it.aof.waiting).toBe(0)
    it.pass(1100)
    expect(it.aof.syncsPending).toBe(1)
    it.say('SET', 'b', 1)
    it.pass(1000)
    expect([it.aof.syncsPending, it.aof.delayedFsync]).toEqual([1, 1])
    it.settle()
    it.pass(1000)
    it.settle()
    expect(it.room.server.confirmation.synced).toBe(it.room.server.replicationLog.end)
    it.pass(1000)
    expect(it.files.idle).toBe(true)
  })

  test('always: one sync covers what came while the disk was busy, and replies keep their order', () => {
    const it = AofRoom.started(undefined, { appendfsync: 'always' })
    it.say('SET', 'a', 1)
    it.say('GET', 'a')
    it.say('SET', 'b', 1)
    it.say('SET', 'c', 1)
    // The first sync includes the checksum file.
    it.step()
    expect(it.heard()).toBe('')
    it.step()
    expect([it.heard(), it.aof.syncsPending]).toEqual([`${OK}$1\r\n1\r\n`, 1])
    it.step()
    expect(it.heard()).toBe(OK + OK)
    it.say('GET', 'a')
    expect(it.heard()).toBe('$1\r\n1\r\n')
  })

  test.each(['everysec', 'no'])('%s: it is written before the reply leaves, once a turn', fsync => {
    const it = AofRoom.started(undefined, { appendfsync: fsync })
    const blocked = it.another()
    blocked[0]('BLPOP', 'list', 0)
    const words: (string | number)[][] = [
      ['SET', 'a', 1],
      ['MULTI'],
      ['INCR', 'a'],
      ['GET', 'a'],
      ['EXEC'],
      ['RPUSH', 'list', 1],
    ]
    for (const command of words) {
      it.say(...command)
      expect([it.heard() !== '', it.aof.waiting]).toEqual([true, 0])
    }
    expect(blocked[1]()).toBe('*2\r\n$4\r\nlist\r\n$1\r\n1\r\n')
    expect(loaded(it.disk)).toBe(it.digest)
  })

  test('everysec: while a sync is under way the replies to who wrote wait for another thread', () => {
    const it = AofRoom.started()
    const [readerSays, readerHears] = it.another()
    const [blockedSays, blockedHears] = it.another()
    blockedSays('BLPOP', 'list', 0)
    it.say('SET', 'a', 1)
    it.pass(1100)
    expect([it.heard(), it.aof.syncsPending]).toEqual([OK, 1])
    it.say('SET', 'b', 1)
    it.say('GET', 'b')
    it.say('MULTI')
    it.say('RPUSH', 'list', 1)
    it.say('EXEC')
    readerSays('GET', 'b')
    expect([it.heard(), readerHears(), blockedHears()]).toEqual(['', '$1\r\n1\r\n', ''])
    // The syncs of the file and its checksum file end; then the write that began meanwhile; then later
    // writes.
    it.steps(2)
    expect([it.heard(), it.aof.syncsPending]).toEqual(['', 0])
    it.step()
    expect(it.heard()).toBe(`${OK}$1\r\n1\r\n${OK}+QUEUED\r\n*1\r\n:1\r\n`)
    expect(blockedHears()).toBe('*2\r\n$4\r\nlist\r\n$1\r\n1\r\n')
    expect([it.aof.waiting, it.files.idle]).toEqual([0, true])
    expect(loaded(it.disk)).toBe(it.digest)
  })

  test('everysec: more than is written at once goes on beside the loop, and the reply waits for it', () => {
    const it = AofRoom.started()
    it.say('SET', 'big', 'x'.repeat(3 * 1024 * 1024))
    expect(it.heard()).toBe('')
    expect(it.aof.waiting).toBeGreaterThan(1024 * 1024)
    it.settle()
    expect([it.heard(), it.aof.waiting]).toEqual([OK, 0])
  })

  test('no-appendfsync-on-rewrite: while a snapshot is running, what is written counts', () => {
    const it = AofRoom.started(undefined, { appendfsync: 'always', 'no-appendfsync-on-rewrite': 'yes' })
    it.room.server.keyspace.snapshotRunning = true
    it.say('SET', 'a', 1)
    expect([it.heard(), it.aof.waiting, it.aof.syncsPending]).toEqual([OK, 0, 0])
    it.room.server.keyspace.snapshotRunning = false
    it.pass(100)
    it.settle()
    expect(it.room.server.confirmation.synced).toBe(it.room.server.replicationLog.end)
  })

  test('another policy lets go of what waits', () => {
    const it = AofRoom.started(undefined, { appendfsync: 'always' })
    it.say('SET', 'a', 1)
    it.say('SET', 'b', 1)
    it.room.server.store.set([['appendfsync', 'everysec']])
    // The first sync ends, and the second write needs none.
    it.steps(3)
    expect([it.heard(), it.aof.syncsPending]).toEqual([OK + OK, 0])
    expect(it.room.server.confirmation.synced).toBeLessThan(it.room.server.replicationLog.end)
  })
})

describe('a disk that fails', () => {
  const MISCONF = '-MISCONF Errors writing to the AOF file: No space left on device\r\n'

  test('full: writes are refused, a short one is cut off, and it goes on when there is room', () => {
    for (const fsync of ['everysec', 'always']) {
      for (let room = 0; room < 60; room++) {
        const it = AofRoom.started(undefined, { appendfsync: fsync })
        it.say('SET', 'before', 1)
        it.settle()
        it.heard()
        it.disk.room = room
        it.say('SET', 'a', 1)
        it.settle()
        const short = it.aof.writeError !== null
        expect(short).toBe(room < 49)
        if (!short) continue
        it.say('SET', 'b', 1)
        // Clients that wait for the disk continue to wait.
        expect(it.heard()).toBe('')
        it.disk.room = 1_000_000
        it.pass(1100)
        it.settle()
        expect([it.aof.writeError, it.heard()]).toEqual([null, OK + MISCONF])
        it.say('SET', 'c', 1)
        it.settle()
        expect(it.heard()).toBe(OK)
        it.pass(1100)
        it.settle()
        it.disk.losePower()
        expect(loaded(it.disk)).toBe(it.digest)
      }
    }
  })

  test('nearly full: what is written then still fits and is confirmed, and more is refused', () => {
    const it = AofRoom.started()
    it.disk.isNearlyFull = true
    it.say('SET', 'a', 1)
    it.say('SET', 'b', 1)
    expect(it.heard()).toBe(OK + MISCONF)
    expect(loaded(it.disk)).toBe(it.digest)
    it.disk.isNearlyFull = false
    it.pass(100)
    it.say('SET', 'b', 1)
    expect(it.heard()).toBe(OK)
  })

  test.each(['everysec', 'always'])('%s: others are answered while it is full', fsync => {
    const it = AofRoom.started(undefined, { appendfsync: fsync })
    it.disk.room = 0
    it.say('SET', 'a', 1)
    it.settle()
    const other = it.room.connect()
    expect(it.room.say('GET b', other)).toBe('(nil)')
    expect(it.room.say('SET b 1', other)).toBe(
      '-MISCONF Errors writing to the AOF file: No space left on device',
    )
    expect(it.heard()).toBe('')
    // Who switches the file off instead has everybody answered.
    it.room.server.store.set([['appendonly', 'no']])
    it.settle()
    expect(it.heard()).toBe(OK)
  })

  test.each(['everysec', 'always'])('%s: who waits for a full disk is disconnected in the end', fsync => {
    const it = AofRoom.started(undefined, { appendfsync: fsync })
    const [ask, heard] = it.another()
    it.disk.room = 0
    it.say('SET', 'a', 1)
    ask('GET', 'a')
    it.settle()
    for (let i = 0; i < 4; i++) it.pass(1100)
    expect([it.heard(), heard()]).toEqual(['closed', '$1\r\n1\r\n'])
    it.disk.room = 1_000_000
    it.pass(1100)
    it.settle()
    expect(it.heard()).toBe('')
    expect(loaded(it.disk)).toBe(it.digest)
  })

  test('a short write refuses others at once, before the file is cut off; none is confirmed', () => {
    for (const fsync of ['everysec', 'always']) {
      const it = AofRoom.started(undefined, { appendfsync: fsync })
      it.disk.room = 10
      it.say('SET', 'a', 1)
      if (fsync === 'always') it.files.step()
      it.room.engine.endTurn()
      const [write, heard] = it.another()
      write('SET', 'b', 1)
      expect([fsync, heard()]).toEqual([fsync, MISCONF])
    }
  })

  test('a sync that failed proves nothing: the bytes are written again, or a new base is made', () => {
    for (const fsync of ['everysec', 'always']) {
      const it = AofRoom.started(undefined, { appendfsync: fsync })
      it.disk.failsSyncs = true
      it.say('SET', 'a', 1)
      it.settle()
      it.pass(1100)
      it.settle()
      expect(it.aof.writeError).toBe('Input/output error')
      expect(it.heard()).toBe(fsync === 'always' ? '' : OK)
      it.disk.failsSyncs = false
      it.pass(1100)
      it.settle()
      it.pass(200)
      it.settle()
      expect([it.aof.writeError, it.heard()]).toEqual([null, fsync === 'always' ? OK : ''])
      expect(it.aof.rewriter.history.begun).toBe(fsync === 'always' ? 0 : 1)
      it.disk.losePower()
      expect(loaded(it.disk)).toBe(it.digest)
    }
  })

  test("a sync that failed: a new file's first lines are written again", () => {
    const it = AofRoom.started(undefined, { appendfsync: 'always' })
    it.origin = 'primary 6379'
    it.aof.rewriter.ask(false)
    it.settle()
    it.disk.failsSyncs = true
    it.say('SET', 'a', 1)
    it.settle()
    it.disk.failsSyncs = false
    it.pass(1100)
    it.settle()
    expect(it.heard()).toBe(OK)
    it.disk.losePower()
    expect([loaded(it.disk), originOn(it.disk)]).toEqual([it.digest, 'primary 6379'])
  })

  test('a sync that fails at the start: nothing is appended to that file', () => {
    const first = AofRoom.started()
    first.say('SET', 'a', 1)
    const { disk, parts } = first
    disk.failsSyncs = true
    const it = AofRoom.started(disk)
    disk.failsSyncs = false
    it.say('SET', 'b', 1)
    it.pass(200)
    it.settle()
    expect(it.parts.filter(name => parts.includes(name))).toEqual(['appendonly.aof.manifest'])
    disk.losePower()
    expect(loaded(disk)).toBe(it.digest)
  })

  test('a rewrite that fails leaves what there is, and is tried less and less often', () => {
    const it = AofRoom.started()
    it.say('SET', 'a', 'x'.repeat(100))
    it.settle()
    for (let i = 1; i <= 3; i++) {
      it.disk.room = 10
      expect(it.aof.rewriter.ask(false)).toBe('started')
      it.settle()
      expect([it.aof.rewriter.history.lastOk, it.aof.rewriter.history.consecutiveFailures]).toEqual([
        false,
        1,
      ])
      it.disk.room = 1_000_000
      it.say('SET', 'b', i)
      it.pass(1100)
      it.settle()
      expect(loaded(it.disk)).toBe(it.digest)
    }
    expect(it.manifest.incremental.length).toBe(4)
    expect(it.aof.rewriter.ask(false)).toBe('started')
    it.settle()
    expect(it.parts).toEqual([
      'appendonly.aof.2.base.rdb',
      'appendonly.aof.5.incr.aof',
      'appendonly.aof.manifest',
    ])
  })
})

describe('where the data comes from', () => {
  const primary = '10.0.0.1 6379'

  test('a killed replica has it in its file, from the first byte on and when it changes', () => {
    const it = AofRoom.started()
    const onDisk = (): string | null => originOn(it.disk)
    it.say('SET', 'a', 1)
    expect(onDisk()).toBeNull()
    it.origin = primary
    it.say('SET', 'b', 1)
    expect(onDisk()).toBe(primary)
    it.aof.rewriter.ask(false)
    it.settle()
    expect(onDisk()).toBe(primary)
    it.origin = '::1 6380'
    it.say('SET', 'c', 1)
    expect(onDisk()).toBe('::1 6380')
    it.origin = null
    it.say('SET', 'd', 1)
    expect(onDisk()).toBeNull()
    expect(loaded(it.disk)).toBe(it.digest)
  })
})

describe('times', () => {
  /**
   * Every SET's value is its second: checks that the last timestamp before it is the same; returns their
   * number.
   */
  function check(it: AofRoom): number {
    const { disk } = it
    const { base, incremental } = it.manifest
    let told = ''
    let lines = 0
    for (const { name } of [base!, ...incremental]) {
      const text = disk.text(`${DIRECTORY}/${name}`)!
      for (const [, stamp, value] of text.matchAll(/#TS:(\d+)\r\n|SET\r\n\$1\r\nk\r\n\$10\r\n(\d+)/g)) {
        if (stamp === undefined) {
          // The timestamp of a rewrite's own second may be in a file that was deleted.
          if (name !== base!.name && told !== '') expect([name, told]).toEqual([name, value])
          continue
        }
        expect(Number(stamp)).toBeGreaterThanOrEqual(Number(told))
        told = stamp
        lines++
      }
      // The checksum of an image may contain any byte.
      if (!name.endsWith('.rdb'))
        expect(text.replaceAll(/#TS:\d{10}\r\n/g, '')).not.toMatch(/#(?!CRC:|W:|PATHS:)/)
    }
    return lines
  }

  test('every command follows the line of its second, whatever the disk does and when it is rewritten', () => {
    let lines = 0
    for (let seed = 1; seed <= 60; seed++) {
      const random = SeededRandom.fromState(seed)
      const disk = new VirtualDisk(random)
      const appendfsync = ['always', 'everysec', 'no'][seed % 3]!
      const it = AofRoom.started(disk, {
        appendfsync,
        'aof-timestamp-enabled': 'yes',
        'aof-use-rdb-preamble': seed % 2 === 0 ? 'yes' : 'no',
      })
      const acts: (() => void)[] = [
        () => it.say('SET', 'k', Math.floor(it.room.now / 1000)),
        () => it.say('SELECT', random.below(3)),
        () => it.steps(2),
        () => it.pass(100 * random.below(13)),
        () => random.below(4) === 0 && it.aof.rewriter.ask(false),
        () => {
          disk.room = random.below(3) === 0 ? random.below(80) : Number.POSITIVE_INFINITY
          disk.failsSyncs = random.below(4) === 0
        },
      ]
      for (let i = 100; i > 0; i--) acts[random.below(acts.length)]!()
      disk.room = Number.POSITIVE_INFINITY
      disk.failsSyncs = false
      it.pass(3000)
      it.say('SET', 'k', Math.floor(it.room.now / 1000))
      it.settle()
      it.pass(3000)
      it.settle()
      lines += check(it)
      expect(loaded(disk)).toBe(it.digest)
      const { base, incremental } = it.manifest
      const named = [base!, ...incremental].map(({ name }) => disk.text(`${DIRECTORY}/${name}`)!.length)
      expect([seed, it.aof.size]).toEqual([seed, named.reduce((sum, size) => sum + size, 0)])
    }
    expect(lines).toBeGreaterThan(100)
  })

  test('there is one line a second, before the SELECT of a new file, and none when that is switched off', () => {
    const it = AofRoom.started(undefined, { 'aof-timestamp-enabled': 'yes', 'aof-use-rdb-preamble': 'no' })
    const text = (name: string): string => it.disk.text(`${DIRECTORY}/appendonly.aof.${name}`)!
    it.say('SET', 'a', 1)
    it.say('SET', 'b', 1)
    it.settle()
    expect(text('1.base.aof')).toMatch(/^#TS:1700000000\r\n#PATHS:redis\r\n#CRC:\w{8}\r\n$/)
    expect(unframed(text('1.incr.aof'))).toMatch(/^#TS:1700000000\r\n\*2\r\n\$6\r\nSELECT[^#]*a[^#]*b[^#]*$/s)
    it.pass(1000)
    it.aof.rewriter.ask(false)
    it.settle()
    it.say('SET', 'c', 1)
    it.settle()
    expect(text('2.base.aof')).toMatch(
      /^#TS:1700000001\r\n#PATHS:redis\r\n\*2\r\n\$6\r\nSELECT[^#]*#CRC:\w{8}\r\n$/,
    )
    expect(unframed(text('2.incr.aof'))).toMatch(/^#TS:1700000001\r\n\*2\r\n\$6\r\nSELECT[^#]*c[^#]*$/s)
    it.room.server.store.set([
      ['aof-timestamp-enabled', 'no'],
      ['aof-use-rdb-preamble', 'yes'],
    ])
    it.pass(5000)
    it.say('SET', 'd', 1)
    it.aof.rewriter.ask(false)
    it.settle()
    expect(it.parts).toEqual([
      'appendonly.aof.3.base.rdb',
      'appendonly.aof.3.incr.aof',
      'appendonly.aof.manifest',
    ])
    it.say('SET', 'e', 1)
    it.settle()
    expect(text('3.incr.aof')).not.toContain('#TS')
  })

  test('a rewrite makes the base that was set when it was asked for', () => {
    const it = AofRoom.started(undefined, { 'aof-use-rdb-preamble': 'no' })
    it.aof.rewriter.ask(false)
    it.room.server.store.set([['aof-use-rdb-preamble', 'yes']])
    it.settle()
    expect(it.parts[0]).toBe('appendonly.aof.2.base.aof')
  })
})
