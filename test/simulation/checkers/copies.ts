/*
 * The rule `copy`: a copy is given up only when its replacement is whole. After a full sync that has not come
 * to its end, a server with files has the data that it had before; after a restart, what was durable of it.
 */
import { dataDigest } from '../../../server/keyspace/digest.ts'
import type { Node } from '../../../server/node/create-node.ts'
import { harmedDisks } from '../scenarios/strains.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { Violation } from './violation.ts'

const OFFERED = 'Full resync from master'
/** The new data is whole; or a start has cut off what the leader has replaced. */
const REPLACED = /sync: Finished with success|are not known to be committed/

interface Copy {
  readonly node: Node
  readonly disk: VirtualDisk
  readonly offset: number
  readonly durable: number
  readonly digest: string
}

export class CopyChecker {
  readonly violations: Violation[] = []
  /** What each had when it was offered a full sync. */
  private readonly copies = new Map<Machine, Copy>()

  constructor(subject: { readonly world: World; readonly servers: readonly Machine[] }) {
    subject.world.onNote.add((who, text) => {
      const isOffer = text.includes(OFFERED)
      if (!isOffer && !REPLACED.test(text)) return
      const server = subject.servers.find(({ host }) => host === who)
      if (server !== undefined && isOffer) this.offered(server)
      else this.copies.delete(server!)
    })
  }

  look(): void {
    for (const server of this.copies.keys()) {
      const { isReady, node } = server
      if (isReady && !node.server.loading && node.replication.link.phase !== 'transfer') this.judge(server)
    }
  }

  private offered(server: Machine): void {
    const { disk, node } = server
    const { confirmation, keyspace, replicationLog } = node.server
    this.judge(server)
    if (keyspace.keys() === 0) return
    const digest = dataDigest(keyspace)
    this.copies.set(server, { node, disk, offset: replicationLog.end, durable: confirmation.synced, digest })
  }

  private judge(server: Machine): void {
    const { disk, host, node } = server
    const { persistence } = node
    const { keyspace, replicationLog } = node.server
    const copy = this.copies.get(server)
    this.copies.delete(server)
    if (copy?.disk !== disk || harmedDisks.has(disk)) return
    const isRestarted = copy.node !== node
    const saves = persistence.savesByItself() && disk.refusals === 0
    if (!persistence.aof.enabled && (isRestarted || !saves)) return
    const [least, { end }] = [isRestarted ? copy.durable : copy.offset, replicationLog]
    if (end > least || (end === least && (isRestarted || dataDigest(keyspace) === copy.digest))) return
    const text = `${host} has given up its data of offset ${least} for ${keyspace.keys()} keys at ${end}`
    this.violations.push(new Violation('copy', text))
  }
}
