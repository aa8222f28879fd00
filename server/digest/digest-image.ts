/**
 * A form of a snapshot that writes nothing, and makes a digest of each key: of its database, name, type,
 * expiry time and value. Unlike those of DEBUG DIGEST, they are made in pieces while commands run.
 *
 * The order of keys and members does not matter here, so what other forms must buffer is added at once.
 */
import { isChunkList } from '../keyspace/chunk-lists.ts'
import type { EntryHead, Image, ImageForm, ImageSink, Shape } from '../rdb/write/image.ts'
import type { Blocks } from '../values/paged/blocks.ts'
import { type, typeOf } from '../values/type-numbers.ts'
import type { ValueOwner } from '../values/value-owner.ts'
import type { Values } from '../values/values.ts'
import { type Digest, Hasher, Sum } from './hasher.ts'
import { digestBlocks } from './paged-digest.ts'
import { StreamDigest } from './stream-digest.ts'
import { type DigestOutput, VALUE_DIGESTS } from './value-digests.ts'

/** Digests of different versions cannot be compared. */
export const DIGEST_VERSION = 1

export type KeyName = Pick<EntryHead, 'bytes' | 'keyAt' | 'keyLength'>

/** `id` is the digest of a key's database and name. All arguments are valid only during the call. */
export interface DigestSink {
  wants(id: Digest): boolean
  add(id: Digest, db: number, name: KeyName, digest: Digest): void
}

/** More than any HyperLogLog has. */
const PIECE_BYTES = 64 * 1024

/** Keys and fields that expire up to `now` are left out, because a server may or may not still have them. */
export function digestForm(keys: DigestSink, now: number): ImageForm {
  return values => new DigestImage({ keys, now, values, sums: new Map() }, null)
}

/** What the images of one snapshot share. */
interface Common {
  readonly keys: DigestSink
  readonly now: number
  readonly values: Values
  /** Of the members so far, for each large collection that is being walked. */
  readonly sums: Map<Shape, Sum>
}

class DigestImage implements Image, DigestOutput {
  readonly values: Values
  readonly now: number
  readonly ordered = new Hasher()
  readonly member = new Hasher()
  readonly streams: StreamDigest
  private readonly common: Common
  private readonly sink: ImageSink | null
  private db = -1
  private current!: EntryHead
  private readonly id = { high: 0, low: 0 }
  private isWanted = false
  private readonly members = new Sum()
  /** In the current long string. */
  private position = 0

  constructor(common: Common, sink: ImageSink | null) {
    this.common = common
    this.sink = sink
    this.values = common.values
    this.now = common.now
    this.streams = new StreamDigest(this.ordered, common.values.streams)
  }

  get bytesWritten(): number {
    return this.ordered.taken + this.member.taken
  }

  sibling(sink: ImageSink): Image {
    return new DigestImage(this.common, sink)
  }

  /** All that a sibling has to pass on is the database that it has selected last. */
  flush(): void {
    if (this.db >= 0) this.sink?.(new Uint8Array(Int32Array.of(this.db).buffer), 4)
  }

  raw(bytes: Uint8Array, off: number, len: number): void {
    this.db = new Int32Array(Uint8Array.from(bytes.subarray(off, off + len)).buffer).at(-1)!
  }

  select(db: number): void {
    this.db = db
  }

  head(head: EntryHead): void {
    const { id, member } = this
    member.double(this.db)
    member.raw(head.bytes, head.keyAt, head.keyLength)
    const { high, low } = member.finish()
    id.high = high
    id.low = low
    this.current = head
    this.members.clear()
    const expireAt = expiryOf(head)
    this.isWanted = (expireAt < 0 || expireAt > this.now) && this.common.keys.wants(id)
  }

  write(owner: ValueOwner): void {
    if (!this.isWanted) return
    VALUE_DIGESTS[typeOf(this.current.meta)].whole(this, owner, this.members)
    this.end(this.members)
  }

  begin(owner: ValueOwner): boolean {
    const { meta, valueLength } = owner.records
    const inPieces = this.isWanted && typeOf(meta) === type.string && valueLength > PIECE_BYTES
    this.position = 0
    if (inPieces) this.ordered.beginString(valueLength)
    else this.write(owner)
    return inPieces
  }

  step({ records }: ValueOwner): boolean {
    const size = Math.min(records.valueLength - this.position, PIECE_BYTES)
    this.ordered.raw(records.valueBytes, records.valueAt + this.position, size)
    this.position += size
    if (this.position < records.valueLength) return true
    this.end(this.members)
    return false
  }

  part(shape: Shape, _values: Values, ref: number): void {
    VALUE_DIGESTS[typeOf(shape.head.meta)].part!(this, ref, this.sumOf(shape))
  }

  close(shape: Shape): void {
    this.end(this.sumOf(shape))
    this.common.sums.delete(shape)
  }

  *paged(_head: EntryHead, blocks: Blocks): Iterator<void> {
    if (!this.isWanted) return
    yield* digestBlocks(blocks, this.ordered, this.member)
    this.end(this.members)
  }

  resizeDb(): void {}
  open(): void {}
  rest(): void {}
  alone(): void {}

  private sumOf(shape: Shape): Sum {
    return this.common.sums.getOrInsertComputed(shape, newSum)
  }

  private end(members: Sum): void {
    const { current, id, ordered } = this
    const number = typeOf(current.meta)
    ordered.words(members.high, members.low)
    ordered.words(number, members.count)
    ordered.words(id.high, id.low)
    ordered.double(expiryOf(current))
    if (current.isBlessed) ordered.integer(1)
    const digest = ordered.finish()
    const hasExpired = (number === type.hash || number === type.set) && members.count === 0
    if (this.isWanted && !hasExpired) this.common.keys.add(id, this.db, current, digest)
  }
}

function expiryOf({ meta, expireAt, bytes, keyAt, keyLength }: EntryHead): number {
  return typeOf(meta) === type.list && isChunkList(bytes, keyAt, keyLength) ? -1 : expireAt
}

function newSum(): Sum {
  return new Sum()
}
