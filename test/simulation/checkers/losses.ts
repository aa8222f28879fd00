/*
 * Which elements of the lists an operator's QUORUM ACCEPT-LOSS may cost: those that a majority of a sync set
 * had when faults damaged it, and that no member has when the command is sent. An element that was lost in any
 * other way, before or by the command, has no excuse.
 */
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import { listAt } from './data.ts'
import type { AcceptedLoss } from './lists.ts'

/** Of the smallest sync set. */
const MAJORITY_MIN = 2

export class Losses {
  private readonly lists: readonly string[]
  /** By disk: what its server had when it was last looked at, and whenever damage struck. */
  private readonly lastHeld = new Map<VirtualDisk, string[]>()
  private readonly exposed = new Map<VirtualDisk, Set<string>>()
  private readonly elements = new Set<string>()
  private from: number | null = null

  constructor(lists: readonly string[]) {
    this.lists = lists
  }

  get isAccepted(): boolean {
    return this.from !== null
  }

  /** Looks at the data of a process, which is about to end or may drop it. */
  note(server: Machine): void {
    // A replica also has the writes that it has confirmed from its file, and not yet applied.
    if (server.node.turns.owed !== null) server.node.turns.begin()
    this.lastHeld.set(server.disk, this.heldBy(server))
  }

  damaged(disk: VirtualDisk): void {
    const exposed = this.exposed.getOrInsert(disk, new Set())
    for (const element of this.lastHeld.get(disk) ?? []) exposed.add(element)
  }

  /** `disks`: all that the set has ever had; those that no member has any more are lost. */
  accepted(now: number, members: readonly Machine[], disks: readonly VirtualDisk[]): void {
    this.from ??= now
    for (const disk of disks) if (!members.some(member => member.disk === disk)) this.damaged(disk)
    // A machine that has not started on its new disk still shows the data of its last process.
    const left = new Set(members.flatMap(member => (disks.includes(member.disk) ? this.heldBy(member) : [])))
    const copies = disks.flatMap(disk => [...(this.exposed.get(disk) ?? [])])
    for (const [element, { length }] of Map.groupBy(copies, each => each))
      if (length >= MAJORITY_MIN && !left.has(element)) this.elements.add(element)
  }

  /** The loss is accepted at the source of a MIGRATE. If its copy of the list is back, that one counts. */
  revived(list: string, source: Machine, others: readonly Machine[]): void {
    const own = new Set(listAt(source.node, list))
    if (own.size === 0) return
    for (const element of others.flatMap(({ node }) => listAt(node, list)))
      if (!own.has(element)) this.elements.add(element)
  }

  /** `until`: when all servers had the data of the new leader. */
  loss(until: number): AcceptedLoss | null {
    return this.from === null ? null : { from: this.from, until, elements: this.elements }
  }

  private heldBy({ node }: Machine): string[] {
    return this.lists.flatMap(list => listAt(node, list))
  }
}
