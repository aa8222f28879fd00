/*
 * The files of an append only file on a simulated disk: rewrites, and what happens when it is switched on and
 * off.
 */
import { describe, expect, test } from 'vitest'
import { VirtualDisk } from '../../../simulation/world/disk.ts'
import { SeededRandom } from '../../../simulation/world/random.ts'
import { AofRoom, DIRECTORY, loaded } from './aof-room.ts'

describe('rewriting', () => {
  test('what is written meanwhile is in the new incremental file, in its database', () => {
    const it = AofRoom.started()
    it.say('SELECT', 3)
    it.say('SET', 'a', 1)
    it.settle()
    expect(it.aof.rewriter.ask(false)).toBe('started')
    expect(it.aof.rewriter.ask(false)).toBe('running')
    while (it.aof.rewriter.running !== null) {
      it.say('INCR', 'n')
      it.step()
    }
    it.settle()
    it.pass(1100)
    it.settle()
    expect(it.parts).toEqual([
      'appendonly.aof.2.base.rdb',
      'appendonly.aof.2.incr.aof',
      'appendonly.aof.manifest',
    ])
    expect(it.disk.text(`${DIRECTORY}/appendonly.aof.2.incr.aof`)!).toMatch(
      /^\*2\r\n\$6\r\nSELECT\r\n\$1\r\n3\r\n/,
    )
    expect(loaded(it.disk)).toBe(it.digest)
    const files = ['2.base.rdb', '2.incr.aof'].map(
      name => it.disk.text(`${DIRECTORY}/appendonly.aof.${name}`)!.length,
    )
    expect(it.aof.size).toBe(files[0]! + files[1]!)
  })

  test('it begins by itself when the file has grown enough', () => {
    const it = AofRoom.started(undefined, { 'auto-aof-rewrite-min-size': '2000' })
    for (let i = 0; i < 30; i++) it.say('SET', 'a', 'x'.repeat(100))
    it.settle()
    expect(it.aof.size).toBeGreaterThan(2000)
    it.pass(100)
    it.settle()
    expect([it.aof.rewriter.history.begun, it.aof.size < 500]).toEqual([1, true])
  })

  test('it waits while another snapshot is running', () => {
    const it = AofRoom.started()
    const { keyspace } = it.room.server
    keyspace.snapshotRunning = true
    expect(it.aof.rewriter.ask(false)).toBe('scheduled')
    it.pass(500)
    expect([it.aof.rewriter.scheduled, it.aof.rewriter.running]).toEqual([true, null])
    keyspace.snapshotRunning = false
    it.pass(100)
    it.settle()
    expect([
      it.aof.rewriter.scheduled,
      it.aof.rewriter.history.lastOk,
      it.aof.rewriter.history.begun,
    ]).toEqual([false, true, 1])
  })

  test('aof-disable-auto-gc keeps the old files, as history', () => {
    const it = AofRoom.started(undefined, { 'aof-disable-auto-gc': 'yes' })
    it.aof.rewriter.ask(false)
    it.settle()
    expect(it.manifest.history.map(({ name }) => name)).toEqual([
      'appendonly.aof.1.incr.aof',
      'appendonly.aof.1.base.rdb',
    ])
    expect(it.parts.length).toBe(5)
    it.room.server.store.set([['aof-disable-auto-gc', 'no']])
    expect(it.aof.inRewrite).toBe(true)
    it.settle()
    expect([it.aof.inRewrite, it.manifest.history, it.parts.length]).toEqual([false, [], 3])
  })
})

describe('on and off', () => {
  test('switched on it holds all there is; switched off it stays as it is', () => {
    const it = new AofRoom()
    const { store, replicationLog } = it.room.server
    it.say('SET', 'a', 1)
    expect(replicationLog.active).toBe(false)
    store.set([['appendonly', 'yes']])
    expect(it.aof.state).toBe('starting')
    while (it.aof.state === 'starting') {
      it.say('INCR', 'n')
      it.pass(100)
      it.step()
    }
    it.settle()
    it.say('INCR', 'n')
    const { digest } = it
    store.set([['appendonly', 'no']])
    expect([it.aof.state, replicationLog.active]).toEqual(['off', false])
    it.say('INCR', 'n')
    it.settle()
    expect(loaded(it.disk)).toBe(digest)
    store.set([['appendonly', 'yes']])
    it.pass(100)
    it.settle()
    it.pass(1100)
    it.settle()
    expect(loaded(it.disk)).toBe(it.digest)
    expect(it.aof.size).toBe(it.disk.text(`${DIRECTORY}/appendonly.aof.2.base.rdb`)!.length)
  })

  test('while it is off a rewrite makes a base alone', () => {
    const it = new AofRoom()
    it.say('SET', 'a', 1)
    expect(it.aof.rewriter.ask(false)).toBe('started')
    it.settle()
    expect(it.parts).toEqual(['appendonly.aof.1.base.rdb', 'appendonly.aof.manifest'])
    expect(loaded(it.disk)).toBe(it.digest)
  })

  test('where no file can be made it cannot be switched on', () => {
    const REFUSED =
      "ERR CONFIG SET failed (possibly related to argument 'appendonly') - Unable to turn on AOF. Check server logs."
    const it = new AofRoom()
    const { store } = it.room.server
    it.disk.refusesNames = 'EROFS'
    expect(
      store.set([
        ['maxmemory', '5mb'],
        ['appendonly', 'yes'],
      ]),
    ).toBe(REFUSED)
    expect([it.aof.state, store.text('appendonly'), store.number('maxmemory')]).toEqual(['off', 'no', 0])
    it.disk.refusesNames = null
    expect(store.set([['appendonly', 'yes']])).toBe(null)
    it.pass(100)
    it.settle()
    expect([it.aof.state, loaded(it.disk)]).toEqual(['on', it.digest])
  })

  test('files of earlier are not touched, whatever is switched on, until a whole base takes their place', () => {
    const before = AofRoom.started()
    before.say('SET', 'old', 1)
    before.pass(1100)
    before.settle()
    const { disk } = before
    const old = before.digest
    for (const asked of ['appendonly', 'bgrewriteaof', 'appendonly without a manifest']) {
      const paths = before.parts.map(name => `${DIRECTORY}/${name}`)
      const manifest = `${DIRECTORY}/appendonly.aof.manifest`
      const copy = new VirtualDisk(SeededRandom.fromState(1))
      for (const path of paths)
        if (!asked.includes('without') || path !== manifest) copy.install(`/${path}`, disk.text(path)!)
      const it = new AofRoom(copy)
      it.say('SET', 'new', 1)
      if (asked === 'bgrewriteaof') it.aof.rewriter.ask(false)
      else expect(it.room.server.store.set([['appendonly', 'yes']])).toBe(null)
      it.say('SET', 'new', 2)
      for (let i = 0; !it.files.idle && i < 100; i++) {
        if (copy.text(manifest) === disk.text(manifest)) expect(loaded(copy)).toBe(old)
        for (const path of paths) {
          if (path !== manifest && copy.file(path) !== null) expect(copy.text(path)).toBe(disk.text(path))
        }
        it.step()
      }
      it.settle()
      expect([asked, loaded(copy)]).toEqual([asked, it.digest])
      expect(it.parts.includes('appendonly.aof.2.base.rdb')).toBe(true)
      expect(it.parts.includes('appendonly.aof.1.base.rdb')).toBe(asked.includes('without'))
    }
  })

  test('switched on again where somebody else put an append only file meanwhile, it is not written over', () => {
    const it = AofRoom.started()
    const { store } = it.room.server
    store.set([['appendonly', 'no']])
    it.settle()
    const theirs = 'file appendonly.aof.7.base.rdb seq 7 type b\n'
    it.disk.install(`/${DIRECTORY}/appendonly.aof.manifest`, theirs)
    it.disk.install(`/${DIRECTORY}/appendonly.aof.7.base.rdb`, 'theirs')
    it.disk.install(`/${DIRECTORY}/appendonly.aof.9.base.rdb`, 'of nobody')
    store.set([['appendonly', 'yes']])
    expect(it.disk.text(`${DIRECTORY}/appendonly.aof.7.base.rdb`)!).toBe('theirs')
    it.pass(100)
    it.settle()
    expect(it.manifest.base?.seq).toBe(10)
    expect(it.disk.text(`${DIRECTORY}/appendonly.aof.9.base.rdb`)!).toBe('of nobody')
    expect(loaded(it.disk)).toBe(it.digest)
  })

  test('when the data was replaced a new base is made at once, and the old files count until then', () => {
    const it = AofRoom.started()
    it.say('SET', 'old', 1)
    it.pass(1100)
    it.settle()
    const { digest } = it
    const { server } = it.room
    server.keyspace.flushAll()
    server.replicationLog.reset(5000)
    it.say('SET', 'new', 1)
    expect([it.aof.state, loaded(it.disk)]).toEqual(['starting', digest])
    it.pass(100)
    it.settle()
    it.say('SET', 'newer', 1)
    it.pass(1100)
    it.settle()
    expect([it.aof.state, loaded(it.disk)]).toEqual(['on', it.digest])
  })

  test('at the end everything is written and safe', () => {
    const it = AofRoom.started(undefined, { appendfsync: 'no' })
    it.aof.rewriter.ask(false)
    it.say('SET', 'a', 1)
    let ended: string | null = 'not yet'
    it.aof.flush(error => {
      ended = error
    })
    it.settle()
    it.disk.losePower()
    expect([ended, loaded(it.disk)]).toEqual([null, it.digest])
  })
})
