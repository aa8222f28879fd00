/** A member of the cluster, as this server knows it. What only the bus needs is in `core/`. */

/** The bits of a node's flags, as they are sent on the bus. */
export const NodeFlag = {
  primary: 1,
  replica: 2,
  /** It has not answered us for the node timeout. */
  pfail: 4,
  /** A majority of the primaries agrees that it is down. */
  fail: 8,
  myself: 16,
  /** Its ID is provisional, until it answers. */
  handshake: 32,
  noAddress: 64,
  /** It gets MEET instead of PING. */
  meet: 128,
  /** A primary that has had replicas: one may migrate to it. */
  migrateTo: 256,
  noFailover: 512,
} as const

export class ClusterNode {
  /** 40 characters. */
  id: string
  flags: number
  shardId = ''
  /** '' while unknown. */
  ip = ''
  /** The ports for clients; 0: it has none of that kind. */
  tcpPort = 0
  tlsPort = 0
  busPort = 0
  hostname = ''
  humanName = ''
  /** Where clients reach it, if not where the other nodes do; '' and 0 otherwise. */
  clientIpv4 = ''
  clientIpv6 = ''
  clientPort = 0
  clientTlsPort = 0
  /** What follows the shard's ID in the name of its folder of backups; null if it has not told us. */
  backupSuffix: string | null = null
  /** Null for a primary, and for a replica whose primary we do not know yet. */
  primary: ClusterNode | null = null
  replicas: readonly ClusterNode[] = []
  /** Under Redis's rule, of two claims on a slot that with the higher epoch wins. */
  configEpoch = 0n
  /** Number of slots that it owns; kept by `Topology`. */
  slotCount = 0

  constructor(id: string, flags: number) {
    this.id = id
    this.flags = flags
  }

  /** Whether it has any of these flags. */
  has(flags: number): boolean {
    return (this.flags & flags) !== 0
  }

  get isPrimary(): boolean {
    return this.has(NodeFlag.primary)
  }

  get isReplica(): boolean {
    return this.has(NodeFlag.replica)
  }

  /** The port for a client with or without TLS. */
  port(tls: boolean): number {
    return tls ? this.clientTlsPort || this.tlsPort : this.clientPort || this.tcpPort
  }

  /** The IP address for a client that has come by IPv6 or by IPv4. */
  clientIp(ipv6: boolean): string {
    return (ipv6 ? this.clientIpv6 : this.clientIpv4) || this.ip
  }
}
