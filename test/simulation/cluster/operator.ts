/*
 * The operator of a cluster, who runs the code of `holdfast cluster` and sends nothing else. Each step is a row
 * of the runbook, and is taken only after a fault that explains its need: otherwise it could repair, and so
 * hide, what the cluster must get right by itself.
 */

import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { sleep } from '../../../cli/core/io/ports.ts'
import type { Operation } from '../../../cli/core/operation/operation.ts'
import { addReplica } from '../../../cli/jobs/cluster/grow.ts'
import { moveByKeys, openSlots } from '../../../cli/jobs/cluster/legacy-move.ts'
import { isHeard, shardOf } from '../../../cli/jobs/cluster/nodes.ts'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { reshard } from '../../../cli/jobs/cluster/reshard.ts'
import { removeNodes } from '../../../cli/jobs/cluster/shrink.ts'
import { stoppedShards, UNASSIGNED } from '../../../cli/jobs/cluster/stops.ts'
import type { Done } from '../attempts.ts'
import { count, type Step, type Tally } from '../checkers/excuses.ts'
import { demand } from '../checkers/violation.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import {
  ghostsAmong,
  hasSlots,
  isOwnerAmong,
  lacksAddress,
  openSlotsAt,
  ownerlessAmong,
  primaryIdOf,
} from './observer.ts'
import { idOf, PORT, type Shards } from './shards.ts'
import { startTool } from './tool.ts'

/** For this long the operator waits for the cluster to help itself. */
export const PATIENCE_MS = 5000
const BETWEEN_STEPS_MS = 500
const START_MS = 50

/** What the faults of a run have done, as far as the operator needs to know. */
export interface Grounds {
  /** The ID of a node of each shard that the faults have left unable to choose a primary. */
  lostShards(waitedMs: number): string[]
  /** Whether all nodes of a shard have lost their disks. */
  isShardGone(): boolean
  /** Whether a fault other than an atomic migration or a planned failover has begun. */
  mayLeaveSlotsOpen(): boolean
  /** A node of the shard in which a server that has lost its place belongs. */
  homeOf(server: Machine): Machine | undefined
}

export class Operator {
  /** The disks that began without a nodes.conf, until their nodes have a place in the cluster. */
  readonly blank = new Set<VirtualDisk>()
  hasMovedNodes = false
  private readonly shards: Shards
  private readonly grounds: Grounds
  private readonly tally: Tally
  private readonly moving = new Set<number>()
  private running = 0
  private restsUntil = 0
  private crash: unknown = null
  /** Whether `fix` has had its turn with the blank nodes. */
  private hasTriedFix = false
  /** It is repeated until it has succeeded, and is null then. A run has at most one. */
  private replacement: ((op: Operation) => Promise<void>) | null | undefined
  private ownerlessSince: number | null = null

  constructor(shards: Shards, grounds: Grounds, tally: Tally) {
    this.shards = shards
    this.grounds = grounds
    this.tally = tally
  }

  get isBusy(): boolean {
    return this.running > 0
  }

  /** Null if nothing is left to do. */
  get unfinished(): string | null {
    if (this.isBusy) return 'a tool is running'
    if (this.replacement) return 'a node is not replaced yet'
    const [ghost] = ghostsAmong(this.shards.servers)
    if (ghost !== undefined) return `${ghost} is not forgotten`
    return this.homeless().length > 0 ? `${this.homeless()[0]!.host} is in no shard` : null
  }

  /** As a reshard does beside Redis. `pauseMs`: the longest time between two of its steps. */
  moveKeys(slot: number, source: Machine, target: Machine, pauseMs = 0): void {
    if (this.moving.has(slot) || this.running > this.moving.size) return
    const ids = [source, target].map(idOf)
    this.moving.add(slot)
    const move = async (op: Operation): Promise<void> => {
      const cluster = await op.cluster()
      // A second move would leave keys at the target of the first. No tool begins one.
      if (openSlots(cluster).some(open => open.slot === slot)) return
      const [from, to] = ids.map(id => cluster.nodes.find(node => node.id === id && isHeard(node)))
      if (from !== undefined && to !== undefined) await moveByKeys(op, cluster, from, to, slot)
    }
    this.run(op => move(op).finally(() => this.moving.delete(slot)), pauseMs)
  }

  /** With the loop of `rebalance`, which goes on through failovers and failures. */
  reshard(slot: number, target: Machine): void {
    if (this.isBusy) return
    const id = idOf(target)
    this.run(async op => {
      const shard = shardOf(await op.cluster(), id)
      const ids = shard === undefined ? [] : shard.servers.map(node => node.id)
      await reshard(op, new Map([[id, 1]]), holdings => {
        const from = holdings.find(({ slots }) => slots.includes(slot))
        const to = holdings.find(each => ids.includes(each.id))
        return from && to && !ids.includes(from.id) ? [{ from: from.id, to: to.id, slots: [slot] }] : []
      })
    })
  }

  /** Adds a new node, which `equip` prepares, to the shard of `old`, and removes that. */
  replace(old: Machine, equip: (server: Machine) => void): Done {
    if (this.isBusy || this.replacement !== undefined || !old.isReady || this.blank.has(old.disk)) return null
    const { servers } = this.shards
    const [server, id, oldDisk] = [this.shards.addServer(), idOf(old), old.disk]
    let newDisk: VirtualDisk | null = server.disk
    equip(server)
    server.boot()
    this.replacement = async op => {
      await sleep(START_MS)
      const [comer, leaver] = [newDisk, oldDisk].map(disk => servers.find(each => each.disk === disk))
      const home = comer && (leaver ?? this.grounds.homeOf(comer) ?? old)
      // Until it has started on that disk, a machine has the ID of its former one.
      if (home)
        await addReplica(op, { host: comer.host, port: PORT }, leaver?.isReady === false ? id : idOf(home))
      newDisk = null
      if (leaver) await removeNodes(op, [id]).catch(error => this.setClocksAfter(error))
      // The tool says that it must not start with its nodes.conf, which a new disk may have got.
      const keepsId = ({ disk }: Machine) => disk.text('nodes.conf')?.includes(id) === true
      const at = servers.findIndex(each => each.disk === oldDisk || (each === leaver && keepsId(each)))
      if (at >= 0) servers.splice(at, 1)[0]!.kill()
      this.replacement = null
    }
    this.run(this.replacement)
    return `${old.host} by ${server.host}`
  }

  /** Called a few times a second. `waitedMs`: since the faults have ended; 0 before. */
  attend(waitedMs: number): void {
    const { grounds, shards } = this
    const { servers, world } = shards
    if (this.crash !== null) throw this.crash
    if (this.isBusy || world.time.now < this.restsUntil || !servers.every(({ isReady }) => isReady)) return
    const isLate = waitedMs > PATIENCE_MS
    const lost = grounds.lostShards(waitedMs)
    const ghosts = ghostsAmong(servers)
    if (isLate && this.areEstranged()) this.take('fix: new addresses', op => recover(op, []))
    else if (lost.length > 0) this.run(op => this.acceptLoss(op, lost))
    else if (ghosts.length + this.homeless().length > 0) this.readmit(ghosts)
    else if (isLate && this.hasOwnerlessSlots())
      this.take('fix --accept-loss unassigned', op => recover(op, [UNASSIGNED]))
    else if (this.replacement) this.run(this.replacement)
    else if (servers.some(server => openSlotsAt(server).length > 0) && grounds.mayLeaveSlotsOpen()) {
      if (shards.illness() === null) this.take('fix: open slots', op => recover(op, []))
    }
  }

  /** Without names, two nodes cannot find each other if their addresses have passed to nodes that they know. */
  private areEstranged(): boolean {
    const { servers, setup } = this.shards
    if (!this.hasMovedNodes || setup.hasNames) return false
    return servers.some(one => servers.some(other => lacksAddress(one, other) && lacksAddress(other, one)))
  }

  private async acceptLoss(op: Operation, ids: readonly string[]): Promise<void> {
    const stopped = stoppedShards(await op.cluster()).flatMap(({ servers }) => servers)
    const named = ids.filter(id => stopped.some(node => node.id === id))
    if (named.length === 0) return this.readmit(ghostsAmong(this.shards.servers))
    this.note('fix --accept-loss')
    await recover(op, named)
  }

  private homeless(): Machine[] {
    const { servers } = this.shards
    for (const server of servers)
      if (server.isReady && (primaryIdOf(server) !== null || hasSlots(server))) this.blank.delete(server.disk)
    return servers.filter(({ disk }) => this.blank.has(disk))
  }

  private readmit(ghosts: readonly string[]): void {
    // A failover may be under way.
    if (ghosts.some(id => isOwnerAmong(this.shards.servers, id))) return
    this.hasTriedFix = !this.hasTriedFix
    if (this.hasTriedFix) return this.take('fix: emptied node', op => recover(op, []))
    const orphans = this.shards.servers.filter(server => ghosts.includes(primaryIdOf(server) ?? ''))
    const places = [...this.homeless(), ...orphans].map(
      server => [server, this.grounds.homeOf(server)] as const,
    )
    this.take('add-replica, remove-node', async op => {
      for (const [{ host }, home] of places)
        if (home !== undefined) await addReplica(op, { host, port: PORT }, idOf(home))
      await removeNodes(op, ghosts)
    })
  }

  private hasOwnerlessSlots(): boolean {
    const { servers, world } = this.shards
    const slot = ownerlessAmong(servers)
    this.ownerlessSince = slot === undefined ? null : (this.ownerlessSince ?? world.time.now)
    if (world.time.now - (this.ownerlessSince ?? world.time.now) < PATIENCE_MS) return false
    demand(this.grounds.isShardGone(), 'ownerless', () => `no node takes slot ${slot} for its own`)
    return true
  }

  /** No primary hands over to a server whose clock differs. The tool is then repeated. */
  private setClocksAfter(error: Error): never {
    if (!error.message.includes('First synchronize the clocks')) throw error
    this.note('set-ntp')
    for (const server of this.shards.servers) server.skewMs = 0
    throw error
  }

  private note(step: Step): void {
    this.shards.world.note('operator', `STEP ${step}`)
    count(this.tally, step)
  }

  private take(step: Step, work: (op: Operation) => Promise<void>): void {
    this.note(step)
    this.run(work)
  }

  private run(work: (op: Operation) => Promise<void>, pauseMs = 0): void {
    const { world } = this.shards
    this.running++
    startTool(this.shards, work, pauseMs)
      .catch(error => {
        if (error instanceof Mistake) world.note('operator', `The tool fails: ${error.message}`)
        else this.crash = error
      })
      .finally(() => {
        this.running--
        this.restsUntil = world.time.now + BETWEEN_STEPS_MS
      })
  }
}
