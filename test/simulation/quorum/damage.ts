/*
 * Which servers may have lost what they had confirmed, judged by the faults and not by what the servers say.
 * Only when these, with the members whose disks are gone, leave no majority may a set wait for its operator.
 */
import type { Losses } from '../checkers/losses.ts'
import { demand } from '../checkers/violation.ts'
import { harmedDisks, isLimited } from '../scenarios/strains.ts'
import type { VirtualClock } from '../world/clock.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { statusOf } from './status.ts'

/** The time that a server gets to put on its disk what it has, and to note that it has caught up. */
const SETTLE_MS = 500

/** Calls `recovered` just after a server has gone on by itself after a loss of power. */
export function onRecovery(
  world: World,
  servers: () => readonly Machine[],
  recovered: (leader: Machine) => void,
): void {
  world.onNote.add((who, text) => {
    const leader =
      text.includes('Quorum: Most servers have lost power') && servers().find(({ host }) => host === who)
    if (leader) world.time.after(0, () => recovered(leader))
  })
}

/** The servers of an appliance, or of a shard. */
interface Group {
  servers(): readonly Machine[]
  /** Since when all have the mode `fsync`; null if they have not. */
  syncedSince(): number | null
}

export class Damage {
  private readonly group: Group
  private readonly time: VirtualClock
  private readonly losses: Losses
  /** The damaged disks, and since when the server of each has kept up with a primary that takes writes. */
  private readonly damaged = new Map<VirtualDisk, number | null>()
  private readonly lastTrouble = new Map<VirtualDisk, number>()
  /** All disks that have been used, with the boot ID of the last process on each. */
  private readonly used = new Map<VirtualDisk, string>()
  /** Disks that got their append only file later than their server last kept up with a primary. */
  private readonly unproven = new Set<VirtualDisk>()
  /** Where the stream of the last acknowledging primary was at the previous look. */
  private mark: { id: string; offset: number } | null = null
  /** No disk has been damaged, replaced or taken away so far. */
  private isUnharmed = true

  constructor(group: Group, time: VirtualClock, losses: Losses) {
    this.group = group
    this.time = time
    this.losses = losses
  }

  /** A process ends in any way. */
  ended(server: Machine): void {
    if (!server.isReady) return
    this.losses.note(server)
    const hasFile = server.node.persistence.aof.state === 'on' && !this.unproven.has(server.disk)
    // A server tries a failed disk again only once a second.
    const { gates, persistence } = server.node
    const awaitsRetry =
      server.disk.refusals > 0 && (gates.admission.diskError() !== null || persistence.aof.suspect)
    const lags = this.mayLag(server.disk) || awaitsRetry
    if (!hasFile || (lags && !this.confirmsOnlySynced())) this.strike(server.disk)
  }

  lostPower({ disk }: Machine): void {
    if (!this.confirmsOnlySynced()) this.strike(disk)
  }

  /** A server has loaded its data. Its file may say `appendonly no` although the last process had one. */
  started(server: Machine): void {
    const { bootId, disk, node } = server
    const ignoresFile = this.used.has(disk) && !node.server.store.bool('appendonly')
    if (ignoresFile || harmedDisks.has(disk) || this.damaged.has(disk)) this.strike(disk)
    // Another machine has not what the system had not written yet.
    if ((this.used.get(disk) ?? bootId) !== bootId) this.lostPower(server)
    this.used.set(disk, bootId)
  }

  /** An operator sends QUORUM ACCEPT-LOSS, or the servers go on by themselves. */
  accepted(): void {
    this.losses.accepted(this.time.now, this.group.servers(), [...this.used.keys()])
  }

  /** It drops its data before a full sync, for lack of memory. */
  private limited(server: Machine): void {
    this.losses.note(server)
    this.strike(server.disk)
  }

  private strike(disk: VirtualDisk): void {
    this.isUnharmed = false
    this.damaged.set(disk, null)
    this.losses.damaged(disk)
  }

  /** Called at each step, with the server that has lately acknowledged a write, if any. */
  look(primary: Machine | null): void {
    const { now } = this.time
    for (const server of this.group.servers()) {
      const { disk } = server
      if (isLimited(server)) this.limited(server)
      if (!disk.isSound) this.lastTrouble.set(disk, now)
      if (server.isReady && server.node.persistence.aof.state === 'off') this.unproven.add(disk)
      else if (this.unproven.has(disk) && this.keepsUp(server)) this.unproven.delete(disk)
      if (!this.damaged.has(disk)) continue
      const since = this.keepsUp(server) ? (this.damaged.get(disk) ?? now) : null
      if (since !== null && now - since >= SETTLE_MS) this.damaged.delete(disk)
      else this.damaged.set(disk, since)
    }
    this.mark = primary?.isReady ? primary.node.replication.place() : null
    this.checkAdvice()
  }

  private checkAdvice(): void {
    const servers = this.group.servers()
    this.isUnharmed &&= this.used.keys().every(disk => servers.some(server => server.disk === disk))
    for (const server of this.isUnharmed ? servers.filter(({ isReady }) => isReady) : []) {
      const { quorum } = server.node
      const advises = server.unnoticed(() => quorum.isStopped && quorum.status().isHalted)
      demand(!advises, 'verdict', () => `${server.host} advises to accept a loss, but nothing is lost`)
    }
  }

  /** The servers only tell who the members are. */
  hasNoMajority(): boolean {
    const ready = this.group.servers().filter(({ isReady }) => isReady)
    const intact = ready.filter(({ disk }) => !this.damaged.has(disk)).map(server => statusOf(server).id)
    const sets = ready.map(server => statusOf(server).members).filter(members => members.length > 0)
    return sets.some(members => members.filter(id => intact.includes(id)).length <= members.length / 2)
  }

  private keepsUp({ disk, isPaused, isReady, node }: Machine): boolean {
    const place = isReady && !isPaused && !this.mayLag(disk) ? node.replication.place() : null
    return place !== null && place.id === this.mark?.id && place.offset >= this.mark.offset
  }

  private confirmsOnlySynced(): boolean {
    return this.time.now - (this.group.syncedSince() ?? this.time.now) >= SETTLE_MS
  }

  /** Whether the append only file may lack what the server has received. */
  private mayLag(disk: VirtualDisk): boolean {
    const troubleAt = this.lastTrouble.get(disk) ?? Number.NEGATIVE_INFINITY
    return !disk.isSound || this.time.now - troubleAt < SETTLE_MS
  }
}
