/** What every paged type must pass: its values are data like any other. */
import { describe, expect, it } from 'vitest'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { Shaker } from '../../support/shaker.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'
import {
  contents,
  leaked,
  Subject,
  takeSnapshot,
  Written,
  WrittenCommands,
} from '../../unit/keyspace/snapshot-scene.ts'
import { WorkerWritten } from '../../unit/keyspace/worker-written.ts'

const SEED = Number(process.env.HOLDFAST_SEED ?? 1)
const KEYS = ['small', 'big']
const FOOTER = 10

/**
 * `fill(subject)` creates the keys `small` (a payload of some hundred bytes) and `big` (over 100 KB), and
 * `change(subject, key)` runs a random command on one of them, which may be missing. Both use `subject.say`
 * and `subject.random`.
 */
export function describePagedType(name, { commands, fill, change }) {
  class Changing extends Subject {
    constructor() {
      super(SEED, commands)
      fill(this)
    }

    override change() {
      const key = KEYS[this.random.below(2)]
      if (this.random.below(100) === 0) this.say('COPY', KEYS[this.random.below(2)], key, 'REPLACE')
      else change(this, key)
    }

    dump(key) {
      const reply = this.say('DUMP', key)
      return Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1')
    }
  }

  describe(`${name} as data`, () => {
    it.each([
      ['as RDB', () => new Written()],
      ['as commands', () => new WrittenCommands()],
      ['in chunks', () => new WrittenCommands({ above: 0, id: 'test', chunkBytes: 999 })],
      ['beside a worker', () => new WorkerWritten()],
    ])('a snapshot %s has the values as they were, while they change and move', (_, result) => {
      const subject = new Changing()
      const shaker = new Shaker(subject.keyspace, SEED)
      for (let round = 0; round < 3; round++) {
        const { then, loaded } = takeSnapshot(subject, 20, result(), () => shaker.shake())
        expect(loaded).toBe(then)
      }
      const before = contents(subject.keyspace)
      expect(shaker.pass()).toBe(0)
      expect(contents(subject.keyspace)).toBe(before)
      shaker.letGo()
      expect(leaked(subject.keyspace)).toBe(0)
    })

    it('its log makes the same values on another server, at another time', () => {
      const subject = new Changing()
      for (let n = 0; n < 300; n++) subject.change()
      const replica = new ServerRoom({}, commands)
      replica.pass(12_345)
      replica.server.random.below(2)
      const loader = new AofLoader(replica.engine)
      replica.server.setLoading(true)
      const { replicationLog } = subject.room.server
      for (let at = 0; at < replicationLog.end;) {
        const piece = Buffer.from(replicationLog.read(at, 65_536))
        at += piece.length
        loader.push(piece, 0, piece.length)
      }
      expect(loader.finish().torn).toBe(false)
      expect(contents(replica.server.keyspace)).toBe(contents(subject.keyspace))
    })

    it('RESTORE and COPY make the same value, and DEL frees it', () => {
      const subject = new Changing()
      const before = contents(subject.keyspace)
      for (const key of KEYS) {
        const payload = subject.dump(key)
        expect(subject.say('COPY', key, 'copy', 'REPLACE')).toBe(':1\r\n')
        expect(subject.dump('copy')).toEqual(payload)
        expect(subject.say('RESTORE', 'copy', 0, payload.latin1Slice(), 'REPLACE')).toBe('+OK\r\n')
        expect(subject.dump('copy')).toEqual(payload)
        expect(subject.say('TYPE', 'copy')).toBe(`+${name}\r\n`)
        expect(subject.say('GET', 'copy')).toMatch(/^-WRONGTYPE/)
        subject.say('DEL', 'copy')
      }
      expect(contents(subject.keyspace)).toBe(before)
      expect(leaked(subject.keyspace)).toBe(0)
    })

    it('chunks make the same value, also on servers that load a snapshot between two of them', () => {
      const subject = new Changing()
      const shaker = new Shaker(subject.keyspace, SEED)
      const payload = subject.dump('big')
      const rooms = [subject.room]
      const forms = [new Written(), new WrittenCommands()]
      const toAll = (...words) => {
        for (const room of rooms) expect(room.raw(words.map(String))).toBe('+OK\r\n')
      }
      for (let at = 0, index = 0; at < payload.length; index++) {
        const size = 1 + subject.random.below(index % 2 === 0 ? 12 : payload.length >> 4)
        toAll('RESTORE-CHUNK', 'list', index, payload.latin1Slice(at, Math.min(payload.length, at + size)))
        at += size
        change(subject, 'big')
        shaker.shake()
        if (forms.length === 0 || at < payload.length / (1 + forms.length)) continue
        const written = forms.pop()
        const snapshot = new Snapshot(subject.keyspace, written.form, 'noeviction')
        while (snapshot.step());
        rooms.push(written.loaded())
      }
      toAll('RESTORE-FINISH', 'list', 'big', 'REPLACE')
      expect(rooms.map(room => room.raw(['DUMP', 'big']).includes(payload.latin1Slice()))).toEqual([
        true,
        true,
        true,
      ])
      shaker.letGo()
      expect(rooms.map(room => leaked(room.server.keyspace))).toEqual([0, 0, 0])
    })

    it('a damaged payload is refused, or is a value that commands can use and that loads again', () => {
      const subject = new Changing()
      const { random } = subject
      const payload = subject.dump('small')
      let refused = 0
      for (let n = 0; n < 400; n++) {
        const at = 1 + random.below(payload.length - FOOTER - 1)
        const isCut = n % 4 === 0
        const damaged = Buffer.concat(
          isCut ? [payload.subarray(0, at), payload.subarray(-FOOTER)] : [payload],
        )
        if (!isCut)
          damaged[at] = random.below(2) === 0 ? random.below(256) : damaged[at] ^ (1 << random.below(8))
        const crc = new Crc64()
        crc.update(damaged, 0, damaged.length - 8)
        crc.writeTo(damaged, damaged.length - 8)
        subject.say('RESTORE-CHUNK', 'list', 0, damaged.latin1Slice(0, at))
        subject.say('RESTORE-CHUNK', 'list', 1, damaged.latin1Slice(at))
        const inChunks = subject.say('RESTORE-FINISH', 'list', 'copy')
        subject.say('DEL', 'list', 'copy')
        const reply = subject.say('RESTORE', 'small', 0, damaged.latin1Slice(), 'REPLACE')
        expect(inChunks.slice(0, 20)).toBe(reply.slice(0, 20))
        if (reply.startsWith('-ERR Bad data format')) refused++
        else {
          expect([reply, isCut]).toEqual(['+OK\r\n', false])
          for (let k = 0; k < 5; k++) change(subject, 'small')
          // Else one client could spoil every later file and full sync.
          const changed = subject.dump('small').latin1Slice()
          if (subject.say('EXISTS', 'small') === ':1\r\n')
            expect(subject.say('RESTORE', 'small', 0, changed, 'REPLACE')).toBe('+OK\r\n')
        }
      }
      expect(refused).toBeGreaterThan(100)
      expect(leaked(subject.keyspace)).toBe(0)
    })
  })
}
