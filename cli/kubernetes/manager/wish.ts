/** What the values ask for. The chart writes it into the key `wish` of the ConfigMap with the members. */
import type { Peer } from '../../../shared/io/net/conversation.ts'
import type { Memory } from '../state/memory.ts'
import type { Fixed, Modes } from '../state/state.ts'

/** A Secret with a login or a certificate. */
export interface Source {
  readonly secret: string
  /** The chart has made it, and the manager fills it. */
  readonly isOwn: boolean
}

export interface Wish {
  /** Of the release's pods. */
  readonly selector: string
  /** Helm's; 0 if the manifests were only rendered. */
  readonly revision: number
  /** That of the servers' pod template. It tells whether the StatefulSets have this wish yet. */
  readonly checksum: string
  readonly fixed: Fixed
  /** Without those that are `auto`. */
  readonly given: Partial<Modes>
  /** What a release with empty volumes gets for `auto`. */
  readonly forNew: Omit<Modes, 'proxy'>
  /** Why these values do not go with quorum writes; '' if they do. */
  readonly againstQuorum: string
  readonly memory: Memory
  /** A restore, an outside server or another site brings the first data, whose size is not known. */
  readonly bringsData: boolean
  /** Another site, whose nodes must know the same secret, brings it. */
  readonly isStandby?: boolean
  /** Missing for `auto`. */
  readonly encryptLinks?: boolean
  /** The number of pods of each StatefulSet of servers. */
  readonly servers: Readonly<Record<string, number>>
  readonly auth: (Source & { passwordKey: string; tokenKey: string; oldPasswordSeconds: number }) | null
  /** `extras` are those of the names and addresses that the values add. */
  readonly tls: Source & { isOn: boolean } & Record<'names' | 'addresses' | 'extras', readonly string[]>
  readonly bus: Source | null
  /** The Secrets that pods read only at their start. */
  readonly inputs: readonly string[]
  /** '' without one. */
  readonly binding: string
  /** The Service of the primary, or of any node of a cluster. */
  readonly direct: Peer
  /** Null if the chart has rendered no proxies. */
  readonly proxy: Peer | null
  /** The components whose pods the manager replaces: not a lone server, nor servers with `OnDelete`. */
  readonly evicted: readonly string[]
  /** Those of them whose pods prefer nodes, and zones, of their own. */
  readonly spreads: Readonly<Record<'node' | 'zone', readonly string[]>>
}
