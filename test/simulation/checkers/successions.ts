/*
 * Which writes an accident may cost an appliance without quorum writes. It follows who the primary is by the
 * roles of the servers alone: the one that was promoted last, until that follows another.
 */
import type { Appliance } from '../scenarios/appliance.ts'
import type { Write } from '../scenarios/application.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import type { Excuse } from './excuses.ts'
import { journalOf } from './journal.ts'

export class Successions {
  readonly excuses = new Map<Write, Excuse>()
  private readonly appliance: Appliance
  private readonly writes: readonly Write[]
  /** Until then nothing is excused. */
  accidentAt = Number.POSITIVE_INFINITY
  /** Its disk may move to another address, or be replaced. */
  private primary: { readonly server: Machine; readonly disk: VirtualDisk }

  constructor(appliance: Appliance, writes: readonly Write[]) {
    const server = appliance.servers[0]!
    this.appliance = appliance
    this.writes = writes
    this.primary = { server, disk: server.disk }
  }

  /** A server has loaded its data. */
  started(server: Machine): void {
    const { replication } = server.node
    const review = (isPromoted: boolean, excuse: Excuse): void => {
      if (!isPromoted && server !== this.primary.server && server.disk !== this.primary.disk) return
      const followed = this.appliance.servers.find(({ host }) => host === replication.link.host)
      this.succeed(followed ?? server, excuse)
    }
    review(false, 'restart lacks it')
    replication.onRole.push(() => review(!replication.isReplica(), 'successor lacks it'))
  }

  /** A client sends a write. */
  sending(write: Write): void {
    if (write.server !== this.primary.server) this.excuse(write, 'replaced primary')
  }

  private succeed(server: Machine, excuse: Excuse): void {
    this.primary = { server, disk: server.disk }
    const journal = server.isReady ? journalOf(server) : ''
    for (const write of this.writes) if (!journal.includes(write.id)) this.excuse(write, excuse)
  }

  private excuse(write: Write, excuse: Excuse): void {
    if (this.appliance.world.time.now >= this.accidentAt) this.excuses.getOrInsert(write, excuse)
  }
}
