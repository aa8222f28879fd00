/*
 * Two threads at one bucket: the worker copies and claims its open entries; the main thread claims, copies
 * and changes one. First a model of both runs through every interleaving. Then the real code runs: one of the
 * threads runs completely at each point where the other one reads memory. docs/internals/snapshots.md has the
 * proof.
 */
import { describe, expect, test } from 'vitest'
import { Keyspace } from '../../../server/keyspace/keyspace.ts'
import { BucketReader, COPIES_BYTES } from '../../../server/keyspace/snapshot/bucket-reader.ts'
import { CollectionCopies } from '../../../server/keyspace/snapshot/collection-copies.ts'
import { CopiedRecord, RecordCopies } from '../../../server/keyspace/snapshot/record-copies.ts'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import type { SnapshotWorker } from '../../../server/keyspace/snapshot/snapshot-worker.ts'
import { claim, unclaimed, VERSION_MASK } from '../../../server/keyspace/table/bucket-claim.ts'
import { Arena } from '../../../server/memory/arena.ts'
import { eachSegment } from '../../../server/memory/arena-map.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { expectSame } from '../../support/expect-same.ts'
import { borrowsNothing, interrupt } from './interrupt.ts'

/** A bucket of two records, each of two words that must be read together; word 3 is its state. */
interface Memory {
  words: Int32Array
  entries: number[]
  records: [number, number][]
}

type Thread = (memory: Memory, out: string[]) => Generator<void, void, void>

const VERSION = 200

/** Each `yield` ends an access to memory that nothing can interrupt. */
const worker: Thread = function* ({ words, entries, records }, out) {
  const seen = words[3]!
  const open = unclaimed(seen, VERSION)
  yield
  const copies: string[] = []
  for (let entry = 0; entry < entries.length; entry++) {
    const record = entries[entry]!
    if (record < 0 || (open & (1 << entry)) === 0) continue
    yield
    const first = records[record]![0]
    yield
    copies.push(`${first} ${records[record]![1]}`)
    yield
  }
  if (claim(words, 0, seen, VERSION, open)) out.push(...copies)
}

function* visit(
  { words, entries, records }: Memory,
  entry: number,
  out: string[],
): Generator<void, void, void> {
  const seen = words[3]!
  const open = unclaimed(seen, VERSION) & (1 << entry)
  yield
  if (open === 0 || !claim(words, 0, seen, VERSION, open)) return
  // Only this thread writes records, so their copy needs no steps.
  if (entries[entry]! >= 0) out.push(records[entries[entry]!]!.join(' '))
  yield
}

const changes: Record<string, Thread> = {
  *'in place'(memory, out) {
    yield* visit(memory, 0, out)
    memory.records[0]![0] = 7
    yield
    memory.records[0]![1] = 7
  },
  *'removed, its memory used again'(memory, out) {
    yield* visit(memory, 1, out)
    memory.entries[1] = -1
    yield
    memory.records[1]![0] = 8
    yield
    memory.records[1]![1] = 9
  },
  *'another put in its place'(memory, out) {
    yield* visit(memory, 0, out)
    memory.records[2] = [5, 5]
    yield
    memory.entries[0] = 2
    yield
    memory.records[0]![1] = 9
  },
  *'a new key'(memory, out) {
    yield* visit(memory, 2, out)
    memory.records[3] = [6, 6]
    memory.entries[2] = 3
  },
  // Deletes a key that belongs to this bucket but is stored in the next one; this does not claim this bucket.
  *'an overflow less'({ words }) {
    words[3]!--
    yield
  },
}

/** Runs the threads in every possible order; returns the number of orders. */
function explore(threads: Thread[], check: (memory: Memory, out: string[]) => void): number {
  let runs = 0
  const open: number[][] = [[]]
  for (let prefix = open.pop(); prefix !== undefined; prefix = open.pop()) {
    const memory: Memory = {
      words: Int32Array.of(0, 0, 0, 2),
      entries: [0, 1, -1],
      records: [
        [1, 1],
        [2, 2],
      ],
    }
    const out: string[] = []
    const running = threads.map(thread => thread(memory, out))
    const over = threads.map(() => false)
    const taken: number[] = []
    while (over.includes(false)) {
      const ready = over.flatMap((done, i) => (done ? [] : [i]))
      const next: number = prefix[taken.length] ?? ready[0]!
      if (taken.length >= prefix.length) for (const other of ready.slice(1)) open.push([...taken, other])
      taken.push(next)
      over[next] = running[next]!.next().done === true
    }
    runs++
    // The main thread's walk writes what the worker has left.
    for (const entry of memory.entries.keys()) for (const _ of visit(memory, entry, out));
    check(memory, out)
  }
  return runs
}

describe('a model of both threads', () => {
  const names = Object.keys(changes)
  test.each(names.flatMap(first => names.map(second => [first, second] as const)))(
    'has each record once and as it was in every order: %s, then %s',
    { tags: 'release' },
    (first, second) => {
      const main: Thread = function* (memory, out) {
        yield* changes[first]!(memory, out)
        yield
        yield* changes[second]!(memory, out)
      }
      const runs = explore([worker, main], (_, out) => expectSame(out.toSorted().join(), '1 1,2 2'))
      expect(runs).toBeGreaterThan(100)
    },
  )
})

const KEYS = 24
/** Memory for the copies of the worker and of the main thread. */
const ROOM = new ArrayBuffer(COPIES_BYTES)
const MAIN_ROOM = new ArrayBuffer(COPIES_BYTES)

/** A small keyspace with a snapshot, and a worker that runs when it is told to. */
class Scene {
  readonly keyspace = new Keyspace(1, { below: () => 0, hex: () => '' })
  readonly out: string[] = []
  readonly arena = new Arena()
  readonly snapshot: Snapshot
  private readonly worker: SnapshotWorker & { found: number }
  private reader: BucketReader | null = null

  constructor(keys = KEYS) {
    for (let n = 0; n < keys; n++) this.set(`k${n}`, `value ${n} `.repeat(1 + (n % 4) * 50))
    const nowhere = rdbForm(new RdbWriter(() => {}))
    this.worker = {
      found: 0,
      begin: (tables, map) => {
        eachSegment(map, (segment, bytes) => this.arena.show(segment, bytes))
        this.reader = new BucketReader(this.arena, tables, new CollectionCopies(this.arena, () => true))
      },
      end: () => {
        this.reader = null
      },
      copy: (db, records) => {
        const copies = new RecordCopies(MAIN_ROOM)
        copies.add(db, records)
        this.take(copies)
      },
      whole() {},
      ...borrowsNothing,
    }
    this.snapshot = new Snapshot(this.keyspace, nowhere, 'noeviction', this.worker)
  }

  private find(key: string): number {
    const bytes = Buffer.from(key)
    return this.keyspace.databases[0]!.writeKey(bytes, 0, bytes.length)
  }

  set(key: string, value: string, expireAt = -1): void {
    this.find(key)
    this.keyspace.databases[0]!.set(Buffer.from(value), 0, value.length, expireAt)
  }

  remove(key: string): void {
    if (this.find(key) !== 0) this.keyspace.databases[0]!.remove()
  }

  private take(copies: RecordCopies): void {
    const record = new CopiedRecord()
    for (let at = 0; at < copies.used;) {
      at = record.load(copies, at)
      const { bytes, keyAt, valueAt, valueLength, expireAt } = record
      this.out.push(`${bytes.toString('latin1', keyAt, valueAt + valueLength)} ${expireAt}`)
    }
  }

  /** The worker's whole walk. */
  read(): void {
    const copies = new RecordCopies(ROOM)
    for (let more = true; more && this.reader !== null;) {
      copies.used = 0
      copies.count = 0
      more = this.reader.read(copies)
      this.worker.found += copies.count
      this.take(copies)
    }
  }

  /** The data as clients see it. */
  live(): string[] {
    const { databases, records } = this.keyspace
    const lines: string[] = []
    databases[0]!.table.each(ref => {
      records.load(ref)
      const { bytes, keyAt, keyLength, valueBytes, valueAt, valueLength } = records
      const key = latin1(bytes, keyAt, keyLength)
      lines.push(`${key} ${latin1(valueBytes, valueAt, valueLength)}`)
    })
    return lines.toSorted()
  }

  /** The main thread's walk; returns what both threads have written. */
  finish(): string[] {
    while (this.snapshot.step());
    return this.out.toSorted()
  }
}

const acts: Record<string, (scene: Scene) => void> = {
  'a value of the same length': scene => scene.set('k3', 'VALUE 3 '.repeat(151)),
  'a shorter value': scene => scene.set('k2', 'short'),
  'a longer value': scene => scene.set('k0', 'long '.repeat(900)),
  'an expiry': scene => scene.set('k1', 'value 1', 12345),
  'a removal': scene => scene.remove('k5'),
  'removals, and others in their memory': scene => {
    for (let n = 0; n < 9; n++) scene.remove(`k${n}`)
    for (let n = 0; n < 9; n++) scene.set(`new${n}`, `value ${n} `.repeat(1 + (n % 4) * 50))
  },
  'a larger table, and records where its buckets were': scene => {
    for (let n = 0; n < 100; n++) scene.set(`more${n}`, 'x'.repeat(n * 5))
  },
  'a smaller table': scene => {
    for (let n = 0; n < KEYS; n++) scene.remove(`k${n}`)
  },
}

describe('the real code', () => {
  const then = new Scene().finish()
  /** The data as clients see it after a change without interruption. */
  const after = (name: string): string[] => {
    const scene = new Scene()
    acts[name]!(scene)
    return scene.live()
  }

  test('a write copies only the record that it changes, and a new key none', () => {
    const scene = new Scene()
    scene.set('k0', 'changed')
    scene.set('k0', 'changed again')
    scene.set('new', 'value')
    expect(scene.out).toEqual(['k0value 0  -1'])
  })

  test('the main thread does not walk the table when the worker has left nothing', () => {
    const scene = new Scene(20_000)
    scene.remove('k0')
    scene.read()
    expect([scene.snapshot.step(), scene.out.length]).toEqual([false, 20_000])
  })

  test.each([KEYS, 10_000])('claims on %i keys are gone when their version returns', keys => {
    const scene = new Scene()
    scene.finish()
    for (let n = KEYS; n < keys; n++) scene.set(`k${n}`, 'value')
    const begin = () => new Snapshot(scene.keyspace, rdbForm(new RdbWriter(() => {})), 'noeviction')
    for (let round = 0; round < 2; round++) {
      // A full disk makes one attempt after the other fail.
      for (let n = 0; n < VERSION_MASK; n++) begin().stop()
      const snapshot = begin()
      while (snapshot.step());
      expect(snapshot.written).toBe(keys)
    }
  })

  test.each(Object.keys(acts))(
    'the worker at work, and at every point of it: %s',
    { tags: 'release' },
    name => {
      const expected = after(name)
      for (let at = 0, came = true; came; at++) {
        const scene = new Scene()
        const reached = interrupt(scene.arena, at, () => acts[name]!(scene))
        scene.read()
        came = reached()
        if (came) expect(scene.live(), `at look ${at}`).toEqual(expected)
        expect(scene.finish(), `at look ${at}`).toEqual(then)
      }
    },
  )

  test.each(Object.keys(acts))('%s, and at every point of it the worker', name => {
    const expected = after(name)
    for (let at = 0, came = true; came; at += 1 + (at >> 5)) {
      const scene = new Scene()
      const reached = interrupt(scene.keyspace.arena, at, () => scene.read())
      acts[name]!(scene)
      came = reached()
      if (came) expect(scene.live(), `at look ${at}`).toEqual(expected)
      expect(scene.finish(), `at look ${at}`).toEqual(then)
    }
  })
})
