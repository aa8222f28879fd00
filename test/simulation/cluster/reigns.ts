/*
 * Follows which process is the primary of which shard, and excuses the writes that an accident takes from one.
 * It sees only roles, the slots that each node calls its own, and data.
 *
 * A *reign* is the time of one process as a primary. When another reign of its shard begins, by a promotion or
 * a restart, the writes that the old one had and the new one lacks are excused. But a write that a second
 * shard has too, as in a migration, is only *owed*: it is excused when the new reign goes on to serve its slot
 * without it. So the failure of a target does not excuse a source that has deleted its keys too early.
 */
import type { Excuse } from '../checkers/excuses.ts'
import type { Machine } from '../world/machine.ts'
import type { Ledger, Write } from './ledger.ts'
import { imports, onChange, owns, primaryIdOf } from './observer.ts'
import { clusterOf, idOf } from './shards.ts'

export class Reign {
  readonly server: Machine
  readonly id: string
  /** The ID of the first primary of its shard. */
  readonly shard: string
  /** What it had at its end, and the slots that it owned or imported then; null until then. */
  remains: { readonly writes: Set<Write>; readonly slots: Set<number> } | null = null
  /** What it had when another node took its place; null until then. */
  replacedWith: Set<Write> | null = null
  readonly owed = new Map<Write, Excuse>()
  /** By slot: counts how often it has got or lost that. */
  readonly turns = new Map<number, number>()

  constructor(server: Machine, shard: string) {
    this.server = server
    this.id = idOf(server)
    this.shard = shard
  }
}

export class Reigns {
  /** Until a fault other than an operator's plan has begun, nothing is excused. */
  hasAccident = false
  /** After an accident, `heir` has taken the place of `former`. */
  onSuccession: (former: Reign, heir: Reign | null) => void = () => {}
  /** After an accident, a reign ends that had been replaced before. */
  onLateEnd: (reign: Reign) => void = () => {}
  onGain: (reign: Reign, slot: number) => void = () => {}
  private readonly all: Reign[] = []
  private readonly ledger: Ledger
  private readonly slots: readonly number[]

  /** `slots`: those that have keys. */
  constructor(ledger: Ledger, slots: readonly number[]) {
    this.ledger = ledger
    this.slots = slots
  }

  /** Its present or last one. */
  of(server: Machine): Reign | undefined {
    return this.all.findLast(reign => reign.server === server)
  }

  heldIn({ remains, server }: Reign): Set<Write> {
    return remains?.writes ?? this.ledger.heldBy(server)
  }

  /** Those of a shard that no other has followed; all shards' if none is named. */
  standing(shard?: string): Reign[] {
    return this.all.filter(each => each.replacedWith === null && (shard ?? each.shard) === each.shard)
  }

  /** A process has loaded its data. */
  started(server: Machine): void {
    const former = this.of(server)
    const isSame = former?.id === idOf(server)
    let primaryId = primaryIdOf(server)
    if (primaryId === null) {
      const heir = this.begin(server, isSame ? former.shard : idOf(server))
      if (isSame && former.replacedWith !== null) heir.replacedWith = this.heldIn(heir)
      else if (former?.replacedWith === null) this.succeed(former, isSame ? heir : null, 'restart lacks it')
    } else if (former?.replacedWith === null) this.yieldTo(former, primaryId)
    onChange(server, () => {
      const before = primaryId
      primaryId = primaryIdOf(server)
      // A replica that is reset becomes a primary too, but in no shard.
      const isAlone = clusterOf(server).state.members.size === 1
      if (before !== null && primaryId === null) this.promoted(server, isAlone ? '' : before)
      if (before === null && primaryId !== null) {
        this.ended(server)
        if (this.of(server)!.replacedWith === null) this.yieldTo(this.of(server)!, primaryId)
      }
      if (primaryId === null) this.look(this.of(server)!)
    })
  }

  /** A process has ended, or has become a replica. */
  ended(server: Machine): void {
    const reign = this.of(server)
    if (reign === undefined || reign.remains !== null) return
    this.excuseLatecomers(reign)
    reign.remains = { writes: this.heldIn(reign), slots: this.slotsOf(reign) }
    if (this.hasAccident && reign.replacedWith !== null) this.onLateEnd(reign)
  }

  acknowledged(reign: Reign, write: Write): void {
    this.serves(reign, write.slot)
    if (this.hasAccident && reign.replacedWith?.has(write) === false) write.excuses.add('replaced primary')
  }

  /** It has acted as the owner of a slot. */
  serves(reign: Reign, slot: number): void {
    const due = [...reign.owed].filter(([write]) => write.slot === slot)
    const held = due.length > 0 ? this.heldIn(reign) : null
    for (const [write, excuse] of due) {
      reign.owed.delete(write)
      if (!held!.has(write)) write.excuses.add(excuse)
    }
  }

  private begin(server: Machine, shard: string): Reign {
    const reign = new Reign(server, shard)
    this.all.push(reign)
    for (const slot of this.slots) reign.turns.set(slot, Number(owns(server, slot)))
    return reign
  }

  private look(reign: Reign): void {
    for (const [slot, turns] of reign.turns) {
      const isOwner = owns(reign.server, slot)
      if (isOwner === (turns % 2 === 1)) continue
      reign.turns.set(slot, turns + 1)
      this.excuseLatecomers(reign)
      if (isOwner) this.onGain(reign, slot)
    }
  }

  private promoted(server: Machine, primaryId: string): void {
    const shard = this.all.findLast(({ id }) => id === primaryId)?.shard ?? primaryId
    const formers = this.standing(shard)
    const heir = this.begin(server, shard)
    // A replica has saved what its primary had lost.
    for (const write of this.heldIn(heir)) {
      if (!owns(server, write.slot)) continue
      for (const excuse of ['restart lacks it', 'successor lacks it'] as const)
        if (write.excuses.delete(excuse)) write.revoked.add(excuse)
    }
    for (const former of formers) this.succeed(former, heir, 'successor lacks it')
  }

  /** A primary follows another node although none was promoted: it has lost its own promotion, or its slots. */
  private yieldTo(former: Reign, primaryId: string): void {
    const other = this.all.findLast(({ id }) => id === primaryId)
    const heir = other?.shard === former.shard ? other : null
    if (heir !== null) heir.replacedWith = null
    // The other replicas of a shard without slots may still elect one of them.
    if (heir !== null || former.remains!.slots.size > 0) this.succeed(former, heir, 'successor lacks it')
    else former.replacedWith = former.remains!.writes
  }

  private succeed(former: Reign, heir: Reign | null, excuse: Excuse): void {
    const had = this.heldIn(former)
    former.replacedWith = had
    if (!this.hasAccident) return
    const kept = heir === null ? new Set() : this.heldIn(heir)
    const slots = this.slotsOf(former)
    const others = this.standing().filter(each => each !== heir && each.remains === null)
    const elsewhere = new Set(heir === null ? [] : others.flatMap(each => [...this.heldIn(each)]))
    for (const [write, why] of former.owed) {
      if (heir === null) write.excuses.add(why)
      else heir.owed.set(write, why)
    }
    for (const write of had.difference(kept)) {
      if (slots.has(write.slot) && !elsewhere.has(write)) write.excuses.add(excuse)
      else heir?.owed.set(write, excuse)
    }
    this.onSuccession(former, heir)
  }

  /** A primary that has been replaced may still import keys. */
  private excuseLatecomers(reign: Reign): void {
    if (!this.hasAccident || reign.replacedWith === null) return
    const slots = this.slotsOf(reign)
    for (const write of this.heldIn(reign).difference(reign.replacedWith))
      if (slots.has(write.slot)) write.excuses.add('replaced primary')
  }

  /** By `turns`, because a primary that steps down has given up its slots when that shows. */
  private slotsOf({ remains, server, turns }: Reign): Set<number> {
    return (
      remains?.slots ??
      new Set(this.slots.filter(slot => turns.get(slot)! % 2 === 1 || imports(server, slot)))
    )
  }
}
