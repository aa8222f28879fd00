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
  /** During a move to shards: the wish of the mode with sentinels, which holds until the switch. */
  readonly former?: Wish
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
  /** The same for all workloads but the manager. This and the next six are missing in a rollback to 0.7.0. */
  readonly sizes?: Readonly<Record<string, number>>
  /** The names of the objects that must exist, by the path of their kind, such as `api/v1/services`. */
  readonly objects?: Readonly<Record<string, readonly string[]>>
  /** The bytes that a claim is to have, by its name, if that is more than its StatefulSet gives it. */
  readonly growing?: Readonly<Record<string, number>>
  /** The Job that fills the release from a backup; '' for none. */
  readonly restore?: string
  /** The PrometheusRule whose labels make the operator read the monitor's Secrets again; '' for none. */
  readonly reminder?: string
  /** Of the values that protect something, such as `tls.enabled`: those that are on, and those not given. */
  readonly inUse?: readonly string[]
  readonly leftOut?: readonly string[]
  /** The components whose pods the manager replaces: not a lone server, nor servers with `OnDelete`. */
  readonly evicted: readonly string[]
  /** Those of them whose pods prefer nodes, and zones, of their own. */
  readonly spreads: Readonly<Record<'node' | 'zone', readonly string[]>>
}
