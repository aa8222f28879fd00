/** What a sentinel knows of one master and its peers, with the terms of SENTINEL MASTER. */
import { ckquorum, fieldsOf } from '../core/admin/queries.ts'
import { addressKey, announced, currentAddress } from '../core/state.ts'
import type { Instance, Master, SentinelState } from '../core/types.ts'

export interface Node {
  /** host:port */
  address: string
  runId: string
  /** s_down, disconnected, ... */
  flags: string[]
}

interface ReplicaNode extends Node {
  offset: number
  priority: number
  /** Whether its link with the primary is up, according to itself. */
  linkUp: boolean
}

/** `address` is the one that the sentinel itself uses. */
export interface Monitored extends Node {
  name: string
  /** host:port as clients receive it. */
  announced: string
  status: 'ok' | 'sdown' | 'odown'
  replicas: ReplicaNode[]
  /** The other sentinels, without this one. */
  peers: Node[]
  /** The reply of SENTINEL CKQUORUM, without the leading + or -. */
  ckquorum: { ok: boolean; message: string }
  quorum: number
  failoverTimeoutMs: number
  parallelSyncs: number
  downAfterMs: number
  configEpoch: number
  lastOkPingReplyMs: number
  /** none, wait_start, select_slave, ... */
  failoverState: string
}

export function monitored(state: SentinelState, master: Master, now: number): Monitored {
  const { host, port } = currentAddress(master)
  const check = ckquorum(state, master.name) as { status?: string; error?: string }
  return {
    ...node(state, master, master.primary, now),
    name: master.name,
    address: addressKey(host, port),
    announced: `${announced(state, host)}:${port}`,
    status: master.odown ? 'odown' : master.primary.sdown ? 'sdown' : 'ok',
    replicas: [...master.replicas.values()].map(inst => ({
      ...node(state, master, inst, now),
      offset: inst.replOffset,
      priority: inst.priority,
      linkUp: inst.masterLinkUp,
    })),
    peers: [...master.sentinels.values()].map(inst => node(state, master, inst, now)),
    ckquorum: { ok: check.status !== undefined, message: check.status ?? check.error ?? '' },
    quorum: master.quorum,
    failoverTimeoutMs: master.failoverTimeout,
    parallelSyncs: master.parallelSyncs,
    downAfterMs: master.downAfter,
    configEpoch: master.configEpoch,
    lastOkPingReplyMs: now - master.primary.lastAvailTime,
    failoverState: master.failoverState,
  }
}

function node(state: SentinelState, master: Master, inst: Instance, now: number): Node {
  const fields = fieldsOf(state, master, inst, now)
  const flags = fields[fields.indexOf('flags') + 1]!.split(',')
  return { address: addressKey(inst.host, inst.port), runId: inst.runId, flags }
}

/** Nodes that are neither subjectively nor objectively down, which the common exporter counts as "ok". */
export function okNodes(nodes: readonly Node[]): number {
  return nodes.filter(({ flags }) => !flags.includes('s_down') && !flags.includes('o_down')).length
}
