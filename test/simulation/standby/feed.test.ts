/* What a standby that is away or frozen costs the active site, and how it continues. */
import { describe, expect, test } from 'vitest'
import { Pair } from './pair.ts'

const CONFIG =
  'quorum-writes receipt\nauto-aof-rewrite-min-size 100kb\nrepl-backlog-size 16kb\nrdbcompression no'
const MIB = 2 ** 20

/** Each write has 64 KiB. */
function write(it: Pair, count: number, keys = 1): void {
  const primary = it.primary()
  it.world.network.splitsPackets = false
  for (let n = 0; n < count; n++, it.world.run(20))
    it.demand(primary, `SET big${n % keys} ${String(n).padEnd(65_536, 'x')}`, 'INCR n')
}

const aofBytes = ({ node }) => node.persistence.aof.size
const loads = (it: Pair) =>
  it.world.trace.filter(line => /Full resync requested by replica 10\.1\./.test(line))

function expectCurrent(it: Pair): void {
  const n = it.ask(it.primary(), 'GET n')
  it.untilFollowing(it.west)
  it.eventually(() => it.west.every(each => it.ask(each, 'GET n') === n))
}

describe('a standby that is away', () => {
  function away(config = '') {
    const it = Pair.joined(`${CONFIG}\n${config}`)
    const before = loads(it).length
    it.world.run(2000)
    for (const each of it.west) each.kill()
    it.world.run(4000)
    const fullSyncsOnReturn = () => {
      for (const each of it.west) each.boot()
      expectCurrent(it)
      return loads(it).length - before
    }
    return { it, fullSyncsOnReturn }
  }

  test('continues after each active server has restarted and led, and then the files shrink', () => {
    const { it, fullSyncsOnReturn } = away()
    for (const next of [1, 2, 0].map(n => it.east[n])) {
      write(it, 8)
      it.restart(next)
      it.world.run(3000)
      it.elect(next)
      it.world.run(1000)
    }
    expect(fullSyncsOnReturn()).toBe(0)
    it.eventually(() => it.east.every(each => aofBytes(each) < 200_000))
  })

  test('continues after rewrites that were asked for', () => {
    const { it, fullSyncsOnReturn } = away()
    for (let n = 0; n < 6; n++, it.world.run(1000)) {
      write(it, 3)
      it.demand(it.east[0], 'BGREWRITEAOF')
    }
    expect(fullSyncsOnReturn()).toBe(0)
  })

  test.each([
    ['site-backlog-size', 'site-backlog-size 500kb', Infinity],
    ['the disk can spare', '', 100 * MIB],
  ])('gets no more than %s', (_, config, room) => {
    const { it, fullSyncsOnReturn } = away(config)
    for (const { disk } of it.east) disk.room = room
    for (let n = 0; n < 10; n++) {
      write(it, 3)
      it.world.run(500)
      const { end, earliest } = it.east[0].node.server.replicationLog
      expect(Math.max(end - earliest, ...it.east.map(aofBytes))).toBeLessThan(MIB)
    }
    expect(fullSyncsOnReturn()).toBe(3)
  })
})

test('the log of a frozen standby waits on the disk', () => {
  const it = Pair.joined(`${CONFIG}\nclient-output-buffer-limit replica 6mb 0 0`)
  const { fullSyncs } = it
  const { replicationLog, stats } = it.east[0].node.server
  it.isolate(...it.west)
  write(it, 130)
  it.world.run(1000)
  expect(replicationLog.memory()).toBeLessThan(MIB)
  it.world.network.heal()
  expectCurrent(it)
  expect([it.fullSyncs, stats.outputBufferDrops]).toEqual([fullSyncs, 0])
})

test('a shutdown does not wait for a frozen standby', () => {
  const it = Pair.joined()
  it.isolate(...it.west)
  write(it, 1)
  it.east[0].signal('SIGTERM')
  it.world.run(3000)
  expect(it.east[0].exitCode).toBe(0)
})

test('a standby gets many writes in few pieces', () => {
  const it = Pair.joined()
  const peer = [...it.east[0].node.replication.primary.peers].find(each => each.isStandby)
  const client = it.connect(it.east[0])
  const offsets = new Set()
  for (let n = 0; n < 200; n++, it.world.run(1)) {
    client.send('INCR n')
    offsets.add(peer.offset)
  }
  expect(offsets.size).toBeLessThan(25)
  it.world.run(30)
  expect(it.ask(it.west[0], 'GET n')).toBe('$3\r\n200')
})

test('a standby that waits for its snapshot shows how far that has come', () => {
  const it = Pair.joined(CONFIG)
  const [waiting] = it.west
  const shown = () => Number(it.site(waiting, 'snapshot_keys'))
  write(it, 6, 6)
  it.demand(it.east[0], 'CONFIG SET rdb-key-save-delay 900000')
  waiting.kill()
  it.wipe(waiting)
  waiting.boot()
  it.eventually(() => waiting.isReady && shown() > 0)
  const first = shown()
  it.eventually(() => shown() > first)
  expectCurrent(it)
  it.eventually(() => shown() === 0)
})

describe('a standby that freezes in its full sync', () => {
  function frozen(room: number) {
    const it = Pair.joined(CONFIG)
    const [[primary], [slow]] = [it.east, it.west]
    const renew = server => {
      server.kill()
      it.wipe(server)
      server.boot()
    }
    write(it, 24, 24)
    primary.disk.room = room
    renew(slow)
    const isSending = () =>
      [...primary.node.replication.primary.peers].some(each => each.state === 'send_bulk')
    it.world.runUntil(isSending)
    it.isolate(slow)
    it.world.run(500)
    expect(isSending()).toBe(true)
    return { it, primary, renew }
  }

  test.each([Infinity, 100 * MIB])('does not hold up that of a member, with %d bytes of free disk', room => {
    const { it, renew } = frozen(room)
    renew(it.east[2])
    it.eventually(() => it.east[2].isReady && it.east[2].node.replication.linkUp())
    it.world.network.heal()
    expectCurrent(it)
  })

  test('holds up neither a save nor its neighbour, and leaves no file', () => {
    const { it, primary, renew } = frozen(Infinity)
    expect(it.ask(primary, 'BGSAVE')).toBe('+Background saving started')
    write(it, 4)
    renew(it.west[1])
    it.untilFollowing([it.west[1]])
    it.world.network.heal()
    expectCurrent(it)
    expect([...primary.disk.root.names.keys()].filter(name => name.startsWith('temp-'))).toEqual([])
  })
})
