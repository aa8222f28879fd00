/*
 * Follows the moves of slots, from the operator's request until all nodes agree again, and excuses the writes
 * that an accident at one of their ends may take. A move alone excuses nothing.
 */
import { runTask, type Task } from '../../../server/scheduler/task.ts'
import type { Excuse } from '../checkers/excuses.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import type { Ledger, Write } from './ledger.ts'
import { OUTCOMES, openSlotsAt, ownerIdAt, owns } from './observer.ts'
import type { Reign, Reigns } from './reigns.ts'
import { PORT, type Shards, slotOf } from './shards.ts'

const QUESTION_MS = 1000

/** Of one slot by CLUSTER MIGRATESLOTS, from one shard. */
interface Handover {
  readonly slot: number
  readonly source: string
  /** Another shard has called the slot its own. */
  isTaken: boolean
  /** What is at stake since the source has lost its offer; null if it has not. */
  doubtful: Set<Write> | null
}

/** Of one slot by SETSLOT and MIGRATE. */
interface Opening {
  readonly sources: Set<string>
  readonly targets: Set<string>
  /** The offset of each target when it was first told to import. */
  readonly starts: Map<Reign, number>
  isTorn: boolean
}

/** The part of a target's log from SETSLOT IMPORTING to NODE. MIGRATE adds one record for each key. */
interface Import {
  readonly slot: number
  readonly shard: string
  readonly from: number
  readonly to: number
}

export class Moves {
  /** The slots that anybody has tried to move. */
  readonly moved = new Set<number>()
  /** The keys that may have a copy on another shard. */
  readonly tornKeys = new Set<string>()
  /** The slots that a node has opened by itself after an accident, because it has older keys of them. */
  readonly reopened = new Set<number>()
  /** The slots whose target has kept only the beginning of their import, and so may lack some keys. */
  readonly cutShort = new Set<number>()
  private imports: Import[] = []
  private handovers: Handover[] = []
  private readonly openings = new Map<number, Opening>()
  private readonly shards: Shards
  private readonly ledger: Ledger
  private readonly reigns: Reigns

  constructor(shards: Shards, ledger: Ledger, reigns: Reigns) {
    this.shards = shards
    this.ledger = ledger
    this.reigns = reigns
    reigns.onSuccession = (former, heir) => this.succeeded(former, heir)
    // MIGRATE may have brought it keys since it was replaced.
    reigns.onLateEnd = former => this.succeeded(former, null)
    reigns.onGain = ({ shard }, slot) => {
      for (const each of this.handovers) each.isTaken ||= each.slot === slot && each.source !== shard
    }
  }

  isOpen(slot: number): boolean {
    return this.openings.has(slot)
  }

  /** An operator sends a request. */
  requested(server: Machine, [, subcommand, ...words]: readonly string[]): void {
    const reign = this.reigns.of(server)
    if (reign === undefined) return
    for (const slot of this.shards.keys.map(slotOf)) {
      if (subcommand === 'MIGRATESLOTS' && slot >= Number(words[1]) && slot <= Number(words[2]))
        this.offer(reign, slot)
      if (subcommand !== 'SETSLOT' || slot !== Number(words[0])) continue
      if (/ING$/.test(words[1]!)) this.open(reign, slot, words[1] === 'MIGRATING')
      else this.endImport(reign, slot)
    }
  }

  acknowledged(write: Write): void {
    for (const { slot, doubtful } of this.handovers) if (slot === write.slot) doubtful?.add(write)
    if (this.openings.get(write.slot)?.isTorn) this.excuse([write], 'torn key')
  }

  /** Called now and then. `isMoving`: whether a tool is at work. */
  look(isMoving: boolean): void {
    const { servers } = this.shards
    for (const { isTaken, doubtful } of this.handovers) if (isTaken) this.excuse(doubtful ?? [], 'lost offer')
    if (!servers.every(({ isReady }) => isReady)) return
    for (const slot of this.reigns.hasAccident ? servers.flatMap(openSlotsAt) : [])
      if (!this.isOpen(slot)) this.reopened.add(slot)
    const isAgreed = (slot: number): boolean =>
      new Set(servers.map(server => ownerIdAt(server, slot))).size === 1 &&
      servers.some(each => owns(each, slot))
    this.handovers = this.handovers.filter(({ slot, isTaken }) => !isTaken || !isAgreed(slot))
    for (const slot of isMoving ? [] : this.openings.keys()) {
      if (isAgreed(slot) && !servers.some(each => openSlotsAt(each).includes(slot)))
        this.openings.delete(slot)
    }
  }

  private offer(source: Reign, slot: number): void {
    const handover: Handover = { slot, source: source.shard, isTaken: false, doubtful: null }
    this.moved.add(slot)
    this.handovers.push(handover)
    this.reigns.serves(source, slot)
    if (source.replacedWith === null || !this.reigns.hasAccident) return
    this.reinstate(slot)
    // Its successor cannot have the offer.
    const held = this.reigns.heldIn(source)
    const heirs = this.reigns.standing(source.shard).map(heir => this.reigns.heldIn(heir))
    const differing = heirs.flatMap(kept => [...kept.symmetricDifference(held)])
    handover.doubtful = new Set(differing.filter(write => write.slot === slot))
  }

  private open(end: Reign, slot: number, isSource: boolean): void {
    const opening = this.openings.getOrInsert(slot, {
      sources: new Set(),
      targets: new Set(),
      starts: new Map(),
      isTorn: false,
    })
    this.moved.add(slot)
    ;(isSource ? opening.sources : opening.targets).add(end.shard)
    if (isSource) this.reigns.serves(end, slot)
    else opening.starts.getOrInsert(end, offsetOf(end))
    if (end.replacedWith !== null && this.reigns.hasAccident) this.tear(slot, opening, end)
  }

  private endImport(target: Reign, slot: number): void {
    const starts = this.openings.get(slot)?.starts
    if (!starts?.has(target)) return
    this.imports.push({ slot, shard: target.shard, from: starts.get(target)!, to: offsetOf(target) })
    starts.delete(target)
  }

  /** The shard's log goes on from where the heir's ends. */
  private cutImports(heir: Reign): void {
    const kept = offsetOf(heir)
    const cut = this.imports.filter(({ shard, to }) => shard === heir.shard && kept < to)
    for (const { slot, from } of cut) if (kept > from) this.cutShort.add(slot)
    this.imports = this.imports.filter(each => !cut.includes(each))
  }

  private succeeded(former: Reign, heir: Reign | null): void {
    if (heir !== null) this.cutImports(heir)
    for (const [slot, opening] of this.openings) {
      if (opening.sources.has(former.shard) || opening.targets.has(former.shard))
        this.tear(slot, opening, former)
    }
    for (const handover of this.handovers) {
      if (handover.source !== former.shard) continue
      this.reinstate(handover.slot)
      if (heir !== null && owns(heir.server, handover.slot)) runTask(this.doubt(handover, heir))
    }
  }

  private tear(slot: number, opening: Opening, struck: Reign): void {
    const { reigns } = this
    opening.isTorn = true
    if (opening.sources.has(struck.shard)) this.reinstate(slot)
    const targets = [struck, ...reigns.standing()].filter(({ shard }) => opening.targets.has(shard))
    const moved = new Set(targets.flatMap(target => [...reigns.heldIn(target)].map(({ key }) => key)))
    const writes = this.ledger.writes.filter(write => write.slot === slot)
    this.excuse(
      writes.filter(({ key }) => moved.has(key)),
      'torn key',
    )
    // A request to move it may be under way.
    for (const { key } of writes) this.tornKeys.add(key)
  }

  /** An heir that has the offer lists the migration. */
  private *doubt(handover: Handover, heir: Reign): Task {
    const { network, time } = this.shards.world
    const { slot } = handover
    const kept = this.reigns.heldIn(heir)
    const caller = new Caller(network, new Life(time, 'observer'), heir.server.host, PORT)
    const [reply = ''] = yield* caller.ask(['CLUSTER GETSLOTMIGRATIONS'], QUESTION_MS)
    caller.close()
    const jobs = reply.matchAll(
      /EXPORT\r\n.*?slot_ranges\r\n\$\d+\r\n(\d+)-(\d+).*?\nstate\r\n\$\d+\r\n(\w+)/gs,
    )
    const hasOffer = jobs.some(
      ([, first, last, state]) => slot >= Number(first) && slot <= Number(last) && !OUTCOMES.includes(state!),
    )
    if (hasOffer) return
    const lacking = this.ledger.writes.filter(write => write.slot === slot && !kept.has(write))
    handover.doubtful = new Set([...(handover.doubtful ?? []), ...lacking])
    if (handover.isTaken) this.excuse(lacking, 'lost offer')
  }

  /** A primary that has lost writes may give their slot away, although its successor has them. */
  private reinstate(slot: number): void {
    for (const write of this.ledger.writes.filter(each => each.slot === slot))
      for (const excuse of write.revoked) write.excuses.add(excuse)
  }

  private excuse(writes: Iterable<Write>, excuse: Excuse): void {
    for (const write of writes) {
      write.excuses.add(excuse)
      if (excuse === 'torn key') this.tornKeys.add(write.key)
    }
  }
}

function offsetOf({ server }: Reign): number {
  return server.isReady ? server.node.server.replicationLog.end : 0
}
