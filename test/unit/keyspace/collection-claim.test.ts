/*
 * Large collections that a worker copies while the main thread changes them: the change comes at every point
 * where the worker reads memory. Together, the two must have written the old data.
 */
import { expect, test } from 'vitest'
import { BucketReader, COPIES_BYTES } from '../../../server/keyspace/snapshot/bucket-reader.ts'
import { CollectionCopies } from '../../../server/keyspace/snapshot/collection-copies.ts'
import { CopiedRecord, RecordCopies } from '../../../server/keyspace/snapshot/record-copies.ts'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import { Arena } from '../../../server/memory/arena.ts'
import { eachSegment } from '../../../server/memory/arena-map.ts'
import { commandForm } from '../../../server/persistence/commands/command-image.ts'
import { CommandWriter } from '../../../server/persistence/commands/command-writer.ts'
import { defaultLimits } from '../../../server/values/limits.ts'
import { readRoot } from '../../../server/values/value-owner.ts'
import { Values } from '../../../server/values/values.ts'
import { ServerRoom } from '../commands/server-room.ts'
import { borrowsNothing, interrupt } from './interrupt.ts'

const room = new ServerRoom({
  'set-max-listpack-entries': '2',
  'hash-max-listpack-entries': '2',
  'zset-max-listpack-entries': '2',
  'list-max-listpack-size': '2',
  'list-compress-depth': '1',
})
const { keyspace } = room.server
const say = (words: string): string => room.raw(words.split(' '))
const copies = new RecordCopies(new ArrayBuffer(COPIES_BYTES))
const long = 'compressible'.repeat(9)

/** Creates the collections again, and begins a snapshot of them. */
class Scene {
  /** The worker's view of the main thread's memory. */
  readonly arena = new Arena()
  /** Records that the worker has written. */
  found = 0
  private readonly chunks: Buffer[] = []
  private readonly writer = this.newWriter()
  private readonly snapshot: Snapshot
  private readonly collections = new CollectionCopies(this.arena, () => true)
  private reader: BucketReader | null = null

  constructor() {
    say('FLUSHALL')
    while (keyspace.reclaim());
    say(`SADD set a bb ccc ${long}`)
    say(`HSET hash a 1 b 2 ccc ${long}`)
    say('HSET timed a 1 b 2 c 3 d 4')
    say('HPEXPIRE timed 5000 FIELDS 2 b d')
    say('ZADD zset 1 one 2 two 3.5 more 2 again')
    say(`RPUSH list a b ${long} ${long}x c d e`)
    this.snapshot = new Snapshot(keyspace, commandForm(this.writer), 'noeviction', {
      begin: (tables, map) => {
        eachSegment(map, (segment, bytes) => this.arena.show(segment, bytes))
        this.reader = new BucketReader(this.arena, tables, this.collections)
      },
      end: () => {
        this.reader = null
      },
      copy: () => expect.unreachable('there are no small records'),
      whole() {},
      found: 0,
      ...borrowsNothing,
    })
  }

  private newWriter(): CommandWriter {
    return new CommandWriter((chunk, length) => {
      this.chunks.push(Buffer.from(chunk.subarray(0, length)))
    })
  }

  /** The worker's whole walk. */
  read(): void {
    const image = commandForm(this.newWriter())(new Values(new Arena(), defaultLimits))
    const record = new CopiedRecord()
    for (let more = true; more && this.reader !== null;) {
      const { reader } = this
      copies.used = 0
      copies.count = 0
      more = reader.read(copies)
      this.found += copies.count
      for (let at = 0; at < copies.used;) {
        at = record.load(copies, at)
        image.head(record, -1, -1)
        this.collections.write(image, record, readRoot(record.valueBytes, record.valueAt))
      }
    }
    image.flush()
  }

  /** The main thread's walk; returns what both threads have written for each key. Lists keep their order. */
  finish(): Map<string, string> {
    while (this.snapshot.step());
    this.writer.flush()
    const told = new Map<string, string[]>()
    for (const command of Buffer.concat(this.chunks)
      .latin1Slice()
      .split(/(?=\*\d+\r\n\$)/)) {
      const [name, key, ...words] = Array.from(command.matchAll(/\$\d+\r\n(.*)\r\n/g), match => match[1]!)
      if (key !== undefined && name !== 'SELECT') told.set(key, [...(told.get(key) ?? [name!]), ...words])
    }
    return new Map(
      Array.from(told, ([key, words]) => [key, (key === 'list' ? words : words.toSorted()).join(' ')]),
    )
  }
}

const changes: Record<string, string[]> = {
  'elements that come': ['SADD set dddd', 'HSET hash dd 7', 'ZADD zset 2 twice', 'LPUSH list first'],
  'elements that go': ['SREM set a bb', 'HDEL hash a', 'HDEL timed b', 'ZREM zset two', 'LPOP list 4'],
  'other values': [
    `HSET hash a ${long}`,
    'ZADD zset 9 one',
    'LSET list 3 other',
    'HPEXPIRE timed 9 FIELDS 1 d',
  ],
  'removals, and others in their memory': [
    'DEL set hash timed zset list',
    `RPUSH new 1 2 3 ${long} ${long}y`,
    'SADD other z yy xxx wwww',
    'ZADD third 7 seven 8 eight 9 nine',
  ],
  'other encodings': ['SPOP set 3', 'LTRIM list 0 0', 'ZREMRANGEBYRANK zset 0 2', 'HDEL hash b ccc'],
}

test('the worker writes them all itself when nobody changes them', () => {
  const alone = new Scene()
  alone.read()
  expect(alone.found).toBe(5)
  expect(alone.finish()).toEqual(new Scene().finish())
})

test.each(Object.keys(changes))('at every point of its work: %s', name => {
  const then = new Scene().finish()
  let found = 0
  let at = 0
  for (let came = true; came; at += 1 + (at >> 6)) {
    const scene = new Scene()
    const reached = interrupt(scene.arena, at, () => {
      for (const words of changes[name]!) say(words)
    })
    scene.read()
    came = reached()
    found += scene.found
    expect(scene.finish(), `at look ${at}`).toEqual(then)
  }
  expect(at).toBeGreaterThan(100)
  expect(found).toBeGreaterThan(10)
})
