/*
 * An append only file on a simulated disk loses power at any moment: everything acknowledged is still there.
 */
import { describe, expect, test } from 'vitest'
import { VirtualDisk } from '../../../simulation/world/disk.ts'
import { SeededRandom } from '../../../simulation/world/random.ts'
import { runsOfSuite } from '../../../support/suite.ts'
import { AofRoom, loaded } from './aof-room.ts'

describe('crashes', () => {
  /**
   * Runs random commands, disk replies and ticks, optionally with disk errors; then the power fails, or only
   * the process is killed.
   */
  function course(
    seed: number,
    fsync: string,
    troubles = false,
    killed = false,
    more: Record<string, string> = {},
  ): void {
    const random = SeededRandom.fromState(seed)
    const disk = new VirtualDisk(random)
    const it = AofRoom.started(disk, { appendfsync: fsync, ...more })
    const { replicationLog } = it.room.server
    /**
     * The data at each offset of the log; the offset up to which it was acknowledged; the cost of one
     * acknowledgement.
     */
    const states = new Map([[replicationLog.end, it.digest]])
    const sent: number[] = []
    let acknowledged = 0
    const look = (): void => {
      acknowledged += it.heard().split('\r\n').length - 1
    }
    const write = (...words: (string | number)[]): void => {
      it.say(...words)
      states.set(replicationLog.end, it.digest)
      sent.push(replicationLog.end)
    }
    const acts: (() => void)[] = [
      () => write('SET', `k${random.below(5)}`, 'v'.repeat(random.below(40))),
      () => write('RPUSH', `l${random.below(3)}`, random.below(100)),
      () => write('SELECT', random.below(3)),
      () => write('PEXPIRE', `k${random.below(5)}`, 1_000_000_000),
      () => it.step(),
      () => it.steps(random.below(16)),
      () => it.pass(100 * random.below(13)),
      () => random.below(4) === 0 && it.aof.rewriter.ask(false),
    ]
    if (troubles) {
      acts.push(() => {
        disk.room = random.below(3) === 0 ? random.below(200) : Number.POSITIVE_INFINITY
      })
      acts.push(() => {
        disk.failsSyncs = random.below(3) === 0
      })
    }
    for (let i = 20 + random.below(150); i > 0; i--) {
      acts[random.below(acts.length)]!()
      look()
    }
    const safe = fsync === 'always' || killed
    const owed = safe && acknowledged > 0 ? sent[acknowledged - 1]! : 0
    if (!killed) disk.losePower()
    disk.room = Number.POSITIVE_INFINITY
    disk.failsSyncs = false
    const digest = loaded(disk)
    const found = [...states].filter(([, state]) => state === digest).map(([offset]) => offset)
    expect([seed, found.some(offset => offset >= owed)]).toEqual([seed, true])
    // A server that starts with this disk continues at its end.
    const next = AofRoom.started(disk, { appendfsync: fsync, ...more })
    expect(next.digest).toBe(digest)
    next.say('SET', 'after', 1)
    next.aof.flush(() => {})
    next.settle()
    disk.losePower()
    expect(loaded(disk)).toBe(next.digest)
  }

  test('always: every acknowledged write is there, and all before it', () => {
    for (let seed = 1; seed <= runsOfSuite(60); seed++) course(seed, 'always')
  })

  test('always: so it is when the disk is full now and then, and fails to sync', { tags: 'long' }, () => {
    for (let seed = 101; seed <= 100 + runsOfSuite(60); seed++) course(seed, 'always', true)
  })

  test('so it is where times are told and bases are commands', { tags: 'long' }, () => {
    const more = { 'aof-timestamp-enabled': 'yes', 'aof-use-rdb-preamble': 'no' }
    for (let seed = 301; seed <= 300 + runsOfSuite(40); seed++) {
      course(seed, seed % 3 === 0 ? 'everysec' : 'always', seed % 3 !== 0, seed % 3 === 0, more)
    }
  })

  test('switched on and off at any moment, it is always the data as it was at one moment', () => {
    for (let seed = 201; seed <= 200 + runsOfSuite(40); seed++) {
      const random = SeededRandom.fromState(seed)
      const disk = new VirtualDisk(random)
      const it = new AofRoom(disk)
      const states = new Set([it.digest])
      const acts: (() => void)[] = [
        () => it.say('SET', `k${random.below(5)}`, random.below(100)),
        () => it.say('SELECT', random.below(3)),
        () => it.step(),
        () => it.step(),
        () => it.steps(random.below(16)),
        () => it.pass(100 * random.below(8)),
        () => it.room.server.store.set([['appendonly', random.below(3) === 0 ? 'no' : 'yes']]),
        () => {
          if (random.below(10) > 0) return
          it.room.server.keyspace.flushAll()
          it.room.server.replicationLog.reset(random.below(5000))
        },
      ]
      for (let i = 30 + random.below(150); i > 0; i--) {
        acts[random.below(acts.length)]!()
        states.add(it.digest)
      }
      disk.losePower()
      expect([seed, states.has(loaded(disk))]).toEqual([seed, true])
    }
  })

  test('everysec and no: when only the process is killed every acknowledged write is there', {
    tags: 'long',
  }, () => {
    for (let seed = 301; seed <= 300 + runsOfSuite(100); seed++)
      course(seed, seed % 2 === 0 ? 'everysec' : 'no', false, true)
  })

  test('everysec and no: what is there is the data as it was at one moment', () => {
    for (let seed = 1; seed <= runsOfSuite(30); seed++) course(seed, seed % 2 === 0 ? 'everysec' : 'no')
  })
})
