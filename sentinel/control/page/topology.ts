/** The sentinel's reply to GET /api/v1/topology. */

export interface Node {
  address: string
  run_id: string
  /** s_down, disconnected, ... */
  flags: string[]
}

export interface Replica extends Node {
  offset: number
  priority: number
  link_up: boolean
}

export interface Master extends Node {
  name: string
  status: 'ok' | 'sdown' | 'odown'
  quorum: number
  ckquorum: { ok: boolean; message: string }
  config_epoch: number
  failover_state: string
  /** Since the primary's last acceptable reply. */
  silent_milliseconds: number
  replicas: Replica[]
  sentinels: Node[]
}

export interface Topology {
  my_id: string
  /** Empty: the one that this page was asked for. */
  my_host: string
  my_port: number
  tilt: boolean
  masters: Master[]
}

/** An entry in the reply to GET /api/v1/sync-sets. */
export interface SyncSet {
  mode: string
  state: 'serving' | 'leaderless' | 'halted' | 'pending' | 'forming'
  trouble: string | null
  generation: number
  epoch: number
  members: { address: string; state: string }[]
  needed: number
  commit_offset: number | null
  lease_milliseconds: number | null
  wait_milliseconds: number | null
}

export const isDown = ({ flags }: Node): boolean => flags.includes('s_down') || flags.includes('o_down')

/** Whether the replica is down, or has no link to its primary. */
export const isAway = (replica: Replica): boolean => isDown(replica) || !replica.link_up

/** The states of members that confirm writes, or can elect a leader. */
export const COUNTING: readonly string[] = ['leader', 'online', 'intact']
