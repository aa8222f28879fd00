/**
 * An offset does not vouch for the metadata. In a rolling upgrade the former primary, still of an earlier
 * release, follows the new one: it passes over the entries and saves its data without them. Upgraded, it
 * continues from that file, and would lack them for good.
 *
 * So a replica announces the digest of its metadata, as `REPLCONF capa metadata-<digest>`. If it continues
 * with another than its primary's, the primary logs all entries again. That is needless, and harmless, when
 * the replica is merely behind.
 */
import type { ReplicaPeer } from './replica-peer.ts'
import type { Wiring } from './wiring.ts'

export class MetadataRepair {
  private readonly wiring: Wiring
  private isDue = false

  constructor(wiring: Wiring) {
    this.wiring = wiring
  }

  /** The replica's partial resynchronization has been accepted. */
  continued({ metadataDigest }: ReplicaPeer): void {
    this.isDue ||= metadataDigest !== null && metadataDigest !== this.wiring.server.metadata.digest()
  }

  /** At the end of a turn, outside scripts. A replica keeps the debt until it is a primary. */
  work(): void {
    if (!this.isDue || !this.wiring.server.authority.may('append')) return
    const { metadata, replicationLog } = this.wiring.server
    const { propagation } = this.wiring.engine
    this.isDue = false
    propagation.begin()
    for (const request of metadata.restatement())
      propagation.write(Math.max(0, replicationLog.selected), request)
    propagation.commit()
    this.wiring.wake()
  }
}
