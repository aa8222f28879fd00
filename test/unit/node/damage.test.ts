/* A server alone with damaged files. The simulation's damage modes try servers that have other copies. */
import { describe, expect, test } from 'vitest'
import { checksumsPrinter } from '../../../server/persistence/aof/checksums.ts'
import { crc32 } from '../../../shared/bytes/crc32.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { VirtualMedium } from '../../simulation/world/medium.ts'
import { NodeGroup } from './group.ts'

const [BASE, INCR, MANIFEST] = ['2.base.rdb', '2.incr.aof', 'manifest'].map(
  end => `appendonlydir/appendonly.aof.${end}`,
)
const CHECKSUMS = 'appendonlydir.seal'

class Scene extends NodeGroup {
  constructor(config = '') {
    super(`appendonly yes\n${config}`)
    this.say('SET', 'old', 'USD-1000')
    this.say('BGREWRITEAOF')
    this.world.run(300)
    this.say('SET', 'balance', 'EUR-1000')
    // Until the checksum file has it.
    this.world.run(100)
  }

  say(...words: string[]) {
    return this.ask(this.a, ...words)
  }

  fill() {
    for (let i = 0; i < 4; i++) this.say('SET', `large${i}`, 'x'.repeat(40_000))
  }

  /** In place, so that open descriptors see it. */
  edit(path: string, change: (text: string) => string) {
    const inode = path.split('/').reduce((entry, name) => entry.names.get(name), this.a.disk.root)
    inode.content = inode.synced = Buffer.from(change(this.a.disk.text(path)), 'latin1')
  }

  /** Returns the log of a start. */
  start() {
    const since = this.world.trace.length
    this.a.kill()
    this.a.boot()
    this.world.runUntil(() => this.a.isReady || !this.a.isRunning)
    return this.world.trace.slice(since).join('\n')
  }

  refusal() {
    const log = this.start()
    expect(this.a.exitCode, log).toBe(1)
    return log
  }
}

const forged = (text: string) => text.replace('-1000', '-9000')

describe('at the start', () => {
  test('a wrong bit anywhere in the last write is found', () => {
    const it = new Scene()
    const whole = it.a.disk.text(INCR)
    for (let at = whole.lastIndexOf('*3'); at < whole.length; at++) {
      const byte = String.fromCharCode(whole.charCodeAt(at) ^ (1 << (at % 8)))
      it.edit(INCR, () => whole.slice(0, at) + byte + whole.slice(at + 1))
      expect(it.refusal()).toContain(`Damage found in /${INCR}`)
    }
    it.edit(INCR, () => whole)
    expect(it.start()).not.toContain('Damage')
  })

  test('a copy without the checksum file is verified by its own lines', () => {
    const it = new Scene()
    it.fill()
    it.a.kill()
    it.a.disk.root.names.delete(CHECKSUMS)
    it.edit(INCR, forged)
    expect(it.refusal()).toMatch(/the bytes 38 to 100 do not match.*--accept-edits/s)
  })

  test.each([
    ['aof-use-rdb-preamble no', BASE.replace('.rdb', '.aof')],
    ['rdbchecksum no', BASE],
  ])('a base is verified with %s', (config, base) => {
    const it = new Scene(config)
    it.edit(base, forged)
    it.edit(INCR, forged)
    expect(it.refusal()).toContain(`Damage found in /${base}`)
  })

  test('a part that one bit of the manifest turns into history is not removed', () => {
    const it = new Scene()
    it.edit(MANIFEST, text => text.replace('type i', 'type h'))
    expect(it.refusal()).toContain('it does not name appendonly.aof.2.incr.aof')
    expect(it.a.disk.text(INCR)).toContain('EUR-1000')
  })

  test.each(['yes', 'no'])('a lost end is reported, with aof-load-truncated %s', allowed => {
    const it = new Scene(`aof-load-truncated ${allowed}`)
    it.edit(INCR, text => text.slice(0, text.lastIndexOf('*3')))
    expect(it.start()).toMatch(/Damage found in .*: it ends at byte 45, but had 100 bytes/)
    expect(it.a.isReady).toBe(allowed === 'yes')
  })

  test('what another program has appended is loaded, and verified from then on', () => {
    const it = new Scene()
    it.edit(INCR, text => `${text}*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nlater\r\n`)
    expect(it.start()).not.toContain('Damage')
    expect(it.say('GET', 'k')).toBe('$5\r\nlater')
    it.edit(INCR, text => text.replace('later', 'lager'))
    expect(it.refusal()).toContain('Damage found')
  })

  test('a primary that had a replica serves nothing, changes no file, and ends if nobody takes over', () => {
    const it = new Scene()
    const replica = it.replica('b')
    it.say('SET', 'k', 'v')
    replica.kill()
    it.edit(INCR, forged)
    const files = () => [BASE, INCR, MANIFEST, CHECKSUMS, 'dump.rdb'].map(path => it.a.disk.text(path))
    const before = files()
    expect(it.start()).not.toContain('--fix')
    for (const line of ['GET old', 'SET k w', 'SAVE', 'BGREWRITEAOF', 'PSYNC ? -1', 'DBSIZE'])
      expect(it.say(...line.split(' '))).toMatch(/^-MASTERDOWN This server has started on damaged files/)
    expect(it.say('EVAL', 'return redis.call("GET", "old")', '0')).toMatch(/^-MASTERDOWN/)
    it.world.run(61_000)
    expect([it.a.exitCode, files()]).toEqual([1, before])

    it.start()
    it.say('CONFIG', 'SET', 'replica-promote-diverged', 'yes')
    expect(it.say('REPLICAOF', 'NO', 'ONE')).toBe('+OK')
    it.world.run(500)
    expect(it.start()).not.toContain('Damage')
    expect(it.say('KEYS', '*')).toBe('*1\r\n$3\r\nold')
    expect([BASE, INCR].map(path => it.a.disk.text(`${path}.damaged`))).toEqual(before.slice(0, 2))
  })
})

describe('after the end that the checksum file knows', () => {
  const SELECT = '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n'
  const SET = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nlater\r\n'

  /** One more write, of that many bytes. Returns a function that starts with a changed version of it. */
  function unsummed(it: Scene, bytes = 0) {
    const [sumFile, { length }] = [it.a.disk.text(CHECKSUMS), it.a.disk.text(INCR)]
    it.say('MSET', 'balance', 'CHF-1000', 'filler', 'x'.repeat(bytes))
    const whole = it.a.disk.text(INCR)
    return (change: (write: string) => string) => {
      it.a.kill()
      it.edit(CHECKSUMS, () => sumFile)
      it.edit(INCR, () => whole.slice(0, length) + change(whole.slice(length)))
      return it.start()
    }
  }

  test.each([0, 100_000, 700_000])('a write of %i bytes counts only with its checksum', bytes => {
    const it = new Scene()
    const startWith = unsummed(it, bytes)
    expect(startWith(forged)).toContain('Damage found')
    for (const [lost, zeros] of [
      [1, 0],
      [15, 0],
      [15, 15],
      [20, 900_000],
    ] as const) {
      expect(startWith(write => forged(write).slice(0, -lost) + '\0'.repeat(zeros))).toContain('cut off')
      expect(it.say('GET', 'balance')).toBe('$8\r\nEUR-1000')
      expect(it.start()).not.toMatch(/Damage|cut off/)
    }
    startWith(write => write)
    expect(it.say('GET', 'balance')).toBe('$8\r\nCHF-1000')
  })

  test.each([
    ['#W:', '#W:9'],
    ['$0', '$90'],
  ])('%s changed to %s is no torn end', (right, wrong) => {
    expect(unsummed(new Scene())(write => write.replace(right, wrong))).toContain('Damage found')
  })

  test.each([0, 1000, 700_000])('another program may go on after a torn write of %i bytes', bytes => {
    for (const first of [SELECT, '#OFFSET:7\r\n']) {
      const it = new Scene()
      unsummed(it, bytes)(write => write.slice(0, write.indexOf('*')) + first + SET)
      it.say('SET', 'ours', 'again')
      expect(it.start()).not.toMatch(/Damage|cut off/)
      expect(it.say('EXISTS', 'k', 'ours')).toBe(':2')
    }
  })

  test('a frame keeps what the checksum file verifies, and then needs the checksum file no more', () => {
    const it = new Scene()
    it.a.kill()
    const expected = Buffer.from(`${it.a.disk.text(INCR)}#W:99\r\n${SET}`, 'latin1')
    const summed = { size: expected.length, sum: crc32(expected) }
    it.edit(INCR, () => expected.latin1Slice() + SET.replace('later', 'lager'))
    it.edit(CHECKSUMS, text => latin1(checksumsPrinter(JSON.parse(text.slice(28)))(summed, summed)))
    expect(it.start()).toContain('cut off')
    it.a.disk.root.names.delete(CHECKSUMS)
    expect(it.start()).not.toMatch(/Damage|cut off/)
    expect(it.say('GET', 'k')).toBe('$5\r\nlater')
  })

  test('a primary that has lost its checksum file still waits for its replica', () => {
    const it = new Scene()
    it.replica('b')
    it.say('SET', 'k', 'v')
    it.a.kill()
    it.a.disk.root.names.delete(CHECKSUMS)
    it.edit(BASE, forged)
    expect(it.start()).toContain('until another has sent it a full copy')
  })
})

test('a failed sync of the checksum file is reported once', () => {
  const it = new Scene()
  it.a.disk.failsSyncs = true
  it.world.run(4000)
  expect(it.a.log.filter(line => line.includes(`Can't sync /${CHECKSUMS}`))).toHaveLength(1)
})

describe('the scrub', () => {
  test('finds an unreadable checksum file while that is written again and again', () => {
    const it = new Scene('scrub-interval 1')
    new VirtualMedium(it.a.disk).spoil(CHECKSUMS, 0, 512)
    for (let i = 0; i < 30_000; i++) {
      it.a.node.persistence.aof.files.sumFile.writeNow()
      it.world.run(0.05)
    }
    expect(it.a.node.server.damage.count).toBe(1)
  })

  test.each([BASE, INCR, MANIFEST, CHECKSUMS, 'dump.rdb'])('repairs %s from memory', path => {
    const it = new Scene('scrub-interval 1')
    it.say('SAVE')
    it.world.run(2500)
    expect(it.say('INFO', 'persistence')).toContain('damage_found:0\r\n')
    it.edit(path, text => `${text.slice(0, 40)}?${text.slice(41)}`)
    it.world.run(3500)
    expect(it.say('INFO', 'persistence')).toContain('damage_found:1\r\ndamage_unrepaired:0\r\n')
    expect(it.start()).not.toContain('Damage')
    expect(it.say('GET', 'balance')).toBe('$8\r\nEUR-1000')
  })

  test('a shutdown waits for the repair, which keeps the evidence', () => {
    const it = new Scene('scrub-interval 1')
    it.edit(INCR, forged)
    it.world.runUntil(() => it.a.node.server.damage.count > 0)
    it.a.signal('SIGTERM')
    it.world.runUntil(() => !it.a.isRunning)
    expect(it.start()).not.toContain('Damage')
    expect(it.a.disk.text('appendonlydir/appendonly.aof.incr.damaged')).toContain('EUR-9000')
  })
})

test.each([1, 2])(
  'a kill just after manifest %i of a rewrite, and then a loss of power, are no damage',
  nth => {
    for (let luck = 0; luck < 4; luck++) {
      const it = new NodeGroup('appendonly yes\nappendfsync always')
      const { a, world } = it
      const manifest = () => a.disk.root.names.get('appendonlydir').names.get('appendonly.aof.manifest')
      it.ask(a, 'SET', 'a', '1')
      const seen = new Set([manifest()])
      it.ask(a, 'BGREWRITEAOF')
      for (let step = 0; step < 100_000 && seen.add(manifest()).size <= nth; step++) world.run(0.01)
      it.restart(a)
      it.ask(a, 'SET', 'b', '1')
      for (let n = 0; n < luck; n++) world.random.unit()
      a.losePower()
      a.boot()
      world.run(1000)
      expect(a.isReady, 'it starts').toBe(true)
      expect(it.ask(a, 'EXISTS', 'a', 'b')).toContain(':2')
    }
  },
)
