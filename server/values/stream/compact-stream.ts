/**
 * Compacts a stream: its nodes, its groups with their consumers and pending entries, its producers with
 * their IDs, and the ordered sets of all these. A walk knows groups, pending entries and producers by their
 * references, so under a walk only nodes move.
 */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { Compactor, Mover } from '../../memory/mover.ts'
import { wordIndex } from '../../memory/reference.ts'
import type { Limits } from '../limits.ts'
import { Slice } from '../slice.ts'
import type { NameIndex } from './indexes.ts'
import { COUNT, DIRECTORY, LEAF_HEAD, LEAVES, PLACES, ROOM, START } from './ordered-leaves.ts'
import { P_CONSUMER, PENDING_BYTES } from './pending-entry.ts'
import {
  ID_NAME,
  L_PRODUCERS,
  LEDGER_BYTES,
  PRODUCER_BY_AGE,
  PRODUCER_BY_NAME,
  PRODUCER_LEDGER,
  PRODUCER_NAME,
  Producers,
} from './producers.ts'
import {
  C_PENDING,
  CONSUMER_NAME,
  G_CONSUMERS,
  G_DELIVERIES,
  G_PENDING,
  G_RELEASED,
} from './stream-groups.ts'
import { StreamPending } from './stream-pending.ts'
import { GROUP_NAME, GROUPS, NODES, ROOT_BYTES } from './stream-root.ts'

/**
 * Each pending entry refers to its consumer, and each producer to its ledger: one that has more of them than
 * this stays where it is.
 */
const OWN_MAX = 16_384
/** The work of searching an ordered set, for `Mover.work`. */
const SEARCH_WORK = 16

/** Moves a block of a set if it should move, and returns its reference. */
type Move = (ref: number) => number

const stays: Move = ref => ref

export class StreamCompactor extends StreamPending implements Compactor {
  readonly rootBytes: number
  private readonly mover: Mover
  private readonly name: Slice
  private readonly producers: Producers

  constructor(mover: Mover, limits: Limits) {
    super(mover.arena, limits)
    this.rootBytes = ROOT_BYTES
    this.mover = mover
    this.name = new Slice()
    this.producers = new Producers(this)
  }

  *compact(root: number): Generator<void> {
    this.openRoot(root)
    // Before any pause: the root may have just moved, and the ledger refers to it.
    if (this.ledger !== 0) yield* this.compactLedger()
    yield* this.sweep(() => root, NODES, this.moveNode)
    yield* this.sweep(() => root, GROUPS, this.moveGroup)
    for (let ref = this.groups.first(); ref !== 0;) {
      this.groupName(this.name, ref)
      const name = this.keptName()
      yield* this.compactGroup(() => (this.findGroup(name, 0, name.length) ? this.group : 0))
      ref = after(this.groups, name)
    }
  }

  private *compactLedger(): Generator<void> {
    const { producers } = this
    const ledger = (): number => (producers.open() ? this.ledger : 0)
    const name = new Slice()
    this.moveLedger()
    yield* this.sweep(ledger, L_PRODUCERS, this.moveProducer)
    for (let ref = ledger() && producers.all.first(); ref !== 0;) {
      const kept = producers.copyName(ref, PRODUCER_NAME)
      name.set(kept, 0, kept.length)
      yield* this.sweep(() => producers.findProducer(name), PRODUCER_BY_NAME, stays)
      yield* this.sweep(() => producers.findProducer(name), PRODUCER_BY_AGE, this.moveRemembered)
      ref = ledger() && after(producers.all, kept)
    }
  }

  private moveLedger(): void {
    const { ledger, producers } = this
    const { all } = producers
    const to = producers.count > OWN_MAX ? ledger : this.moveUnwalked(ledger, LEDGER_BYTES)
    producers.attach(to)
    if (to === ledger) return
    for (let p = all.first(); p !== 0; p = all.next()) this.wordsOf(p)[wordIndex(p) + PRODUCER_LEDGER] = to
    this.mover.work += all.size
  }

  /** `group` opens the group, and returns 0 once it is gone. */
  private *compactGroup(group: () => number): Generator<void> {
    yield* this.sweep(group, G_PENDING, this.moveEntry)
    yield* this.sweep(group, G_DELIVERIES, stays)
    yield* this.sweep(group, G_RELEASED, stays)
    yield* this.sweep(group, G_CONSUMERS, this.moveConsumer)
    for (let ref = group() && this.consumers.first(); ref !== 0;) {
      this.consumerName(this.name, ref)
      const name = this.keptName()
      yield* this.sweep(() => group() && this.findConsumer(name, 0, name.length), C_PENDING, stays)
      ref = group() && after(this.consumers, name)
    }
  }

  private keptName(): Uint8Array {
    const { bytes, off, len } = this.name
    return copyOf(bytes, off, len)
  }

  /**
   * Compacts the ordered set whose head is at word `head` of the block that `owner` finds. From the last leaf
   * to the first: when the first ones are removed meanwhile, none is skipped.
   */
  private *sweep(owner: () => number, head: number, move: Move): Generator<void> {
    const { mover } = this
    for (let n = Number.POSITIVE_INFINITY; n > 0;) {
      const block = owner()
      if (block === 0) return
      const words = this.wordsOf(block)
      const w = wordIndex(block) + head
      n = Math.min(n, words[w + LEAVES]!) - 1
      if (n >= 0) this.moveLeaf(words, w, n, move)
      mover.work += SEARCH_WORK
      if (!mover.tired) continue
      yield
      this.openRoot(this.root)
    }
  }

  /** Moves the directory of the set with its head at `head[w]`, its leaf `n`, and the blocks in that. */
  private moveLeaf(head: Int32Array, w: number, n: number, move: Move): void {
    let holder = head
    let place = w + DIRECTORY
    if (head[w + LEAVES]! > 1) {
      const directory = (head[place] = this.moveUnwalked(head[place]!, head[w + ROOM]! * 4))
      holder = this.wordsOf(directory)
      place = wordIndex(directory) + n
    }
    const old = holder[place]!
    const places = this.wordsOf(old)[wordIndex(old) + PLACES]!
    const leaf = (holder[place] = this.moveUnwalked(old, (LEAF_HEAD + places) * 4))
    const words = this.wordsOf(leaf)
    const first = wordIndex(leaf) + LEAF_HEAD + words[wordIndex(leaf) + START]!
    const end = first + words[wordIndex(leaf) + COUNT]!
    for (let at = first; at < end; at++) {
      const to = move(words[at]!)
      if (to !== words[at]) words[at] = to
    }
  }

  private moveUnwalked(ref: number, size: number): number {
    return this.mover.takesUnwalked(ref, this.root) ? this.mover.move(ref, size) : ref
  }

  private readonly moveNode: Move = ref => {
    if (!this.mover.takes(ref)) return ref
    this.node.load(ref)
    return this.mover.movePart(ref, this.node.capacity, this.root)
  }

  private readonly moveGroup: Move = ref => this.moveUnwalked(ref, this.namedBytes(ref, GROUP_NAME))

  private readonly moveConsumer: Move = ref => {
    const { own } = this
    this.openOwn(ref)
    if (own.size > OWN_MAX) return ref
    const to = this.moveUnwalked(ref, this.namedBytes(ref, CONSUMER_NAME))
    if (to === ref) return ref
    this.openOwn(to)
    for (let p = own.first(); p !== 0; p = own.next()) this.wordsOf(p)[wordIndex(p) + P_CONSUMER] = to
    this.mover.work += own.size
    return to
  }

  private readonly moveProducer: Move = ref => {
    const to = this.moveUnwalked(ref, this.namedBytes(ref, PRODUCER_NAME))
    // The copy knows its slot.
    if (to !== ref) this.registry.due.replace(to, to)
    return to
  }

  /** Moves an ID of the open producer. */
  private readonly moveRemembered: Move = ref => {
    const { mover, producers } = this
    if (!mover.takesUnwalked(ref, this.root)) return ref
    producers.seek(producers.byName, ref, ID_NAME)
    const to = mover.move(ref, this.namedBytes(ref, ID_NAME))
    producers.byName.replace(to)
    mover.work += SEARCH_WORK
    return to
  }

  /** Moves a pending entry of the open group. */
  private readonly moveEntry: Move = ref => {
    const { mover, own, byDelivery, released } = this
    if (!mover.takesUnwalked(ref, this.root)) return ref
    const isReleased = this.isReleased(ref)
    if (isReleased) released.find(ref)
    else {
      this.openOwn(this.consumerOf(ref))
      own.find(this.pendingId(ref))
    }
    const isListed = !isReleased && byDelivery.find(ref)
    const to = mover.move(ref, PENDING_BYTES)
    if (isReleased) released.replace(to)
    else own.replace(to)
    if (isListed) byDelivery.replace(to)
    mover.work += SEARCH_WORK
    return to
  }
}

/** The block with the first name after `name`, 0 for none. */
function after(index: NameIndex, name: Uint8Array): number {
  return index.get(name, 0, name.length) === 0 ? index.current : index.next()
}
