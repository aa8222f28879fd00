/** What counts of a value of each type, whatever its encoding and the order of its table. */
import { writeStreamParts } from '../rdb/stream/stream-parts.ts'
import type { Hashes } from '../values/hash/hash.ts'
import { denseMerge } from '../values/hyperloglog/dense.ts'
import { DENSE, encodingOf, isHyperLogLog, REGISTERS } from '../values/hyperloglog/form.ts'
import { eachRun } from '../values/hyperloglog/sparse.ts'
import { lpNext, lpRead } from '../values/packed/listpack.ts'
import { kind } from '../values/paged/kinds.ts'
import { loadPart } from '../values/set/load-part.ts'
import type { Slice } from '../values/slice.ts'
import type { SortedSets } from '../values/sorted-set/sorted-set.ts'
import { type TypeNumber, type } from '../values/type-numbers.ts'
import { LARGE, type ValueOwner } from '../values/value-owner.ts'
import type { Values } from '../values/values.ts'
import type { Hasher, Sum } from './hasher.ts'
import { digestBlocks } from './paged-digest.ts'
import type { StreamDigest } from './stream-digest.ts'

export interface DigestOutput {
  readonly values: Values
  /** Takes what has an order. */
  readonly ordered: Hasher
  /** Makes the digest of one member, for the sum of those that have no order. */
  readonly member: Hasher
  readonly streams: StreamDigest
  /** What expires up to this time is left out, ms since 1970. */
  readonly now: number
}

interface ValueDigest {
  /** Adds the value that `owner` has loaded. */
  whole(out: DigestOutput, owner: ValueOwner, members: Sum): void
  /** Adds one of its `StoredParts`. */
  part?(out: DigestOutput, ref: number, members: Sum): void
}

const paged: ValueDigest = {
  whole({ values, ordered, member }, owner) {
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & LARGE) !== 0) for (const _ of digestBlocks(values.blocks.openValue(owner), ordered, member));
    else {
      ordered.integer(kind.json)
      ordered.string(valueBytes, valueAt, valueLength)
    }
  },
}

export const VALUE_DIGESTS: { readonly [n in TypeNumber]: ValueDigest } = {
  [type.string]: {
    whole({ ordered }, { records: { valueBytes, valueAt, valueLength } }) {
      if (!addRegisters(ordered, valueBytes, valueAt, valueLength))
        ordered.string(valueBytes, valueAt, valueLength)
    },
  },
  [type.list]: {
    whole({ values: { lists }, ordered }, owner) {
      lists.open(owner)
      lists.seekEnd(true)
      do {
        lists.read()
        ordered.slice(lists.element)
      } while (lists.next())
    },
    part({ values: { lists }, ordered }, ref) {
      const { node } = lists.quicklist
      node.load(ref)
      for (let p = node.low; p < node.high; p = lpNext(node.bytes, p)) {
        lpRead(node.bytes, p, lists.element)
        ordered.slice(lists.element)
      }
    },
  },
  [type.set]: {
    whole(out, owner, members) {
      const { sets } = out.values
      sets.open(owner)
      for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) addOfSet(out, sets.expiry, members)
    },
    part: (out, ref, members) => addOfSet(out, loadPart(out.values.sets, ref), members),
  },
  [type.zset]: {
    whole({ values: { zsets }, member }, owner, members) {
      zsets.open(owner)
      for (let p = zsets.walk(0); p >= 0; p = zsets.walk(p)) addItem(member, zsets, members)
    },
    part({ values: { zsets }, member }, ref, members) {
      zsets.loadEntry(ref)
      addItem(member, zsets, members)
    },
  },
  [type.hash]: {
    whole(out, owner, members) {
      const { hashes } = out.values
      hashes.open(owner)
      for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) addField(out, hashes, members)
    },
    part(out, ref, members) {
      out.values.hashes.visit(ref)
      addField(out, out.values.hashes, members)
    },
  },
  [type.module]: paged,
  [type.stream]: {
    whole({ values, streams }, owner) {
      values.streams.open(owner)
      writeStreamParts(values.streams, streams)
    },
  },
  [type.array]: paged,
}

function addMember(member: Hasher, element: Slice, members: Sum): void {
  member.slice(element)
  members.add(member.finish())
}

function addOfSet({ member, now, values }: DigestOutput, expiry: number, members: Sum): void {
  if (expiry !== 0 && expiry <= now) return
  if (expiry !== 0) member.double(expiry)
  addMember(member, values.sets.element, members)
}

function addItem(member: Hasher, { element, score }: SortedSets, members: Sum): void {
  member.double(score)
  addMember(member, element, members)
}

function addField({ member, now }: DigestOutput, { element, value, expiry }: Hashes, members: Sum): void {
  if (expiry !== 0 && expiry <= now) return
  member.double(expiry)
  member.slice(value)
  addMember(member, element, members)
}

const ranks = new Uint8Array(REGISTERS)

/** Adds a HyperLogLog, sparse or dense, without its cached count. False for any other string. */
function addRegisters(out: Hasher, bytes: Uint8Array, at: number, length: number): boolean {
  if (!isHyperLogLog(bytes, at, length)) return false
  if (encodingOf(bytes, at) === DENSE) denseMerge(bytes, at, ranks.fill(0))
  else if (!eachRun(bytes, at, length, setRanks)) return false
  out.raw(ranks)
  return true
}

function setRanks(rank: number, count: number, first: number): void {
  ranks.fill(rank, first, first + count)
}
