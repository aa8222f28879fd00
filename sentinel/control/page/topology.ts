/** The sentinel's reply to GET /api/v1/topology, and its meaning for an operator who was just woken up. */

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

export type Level = 'good' | 'warning' | 'bad'

export interface Verdict {
  level: Level
  title: string
  detail: string
}

/** The phases of a failover, by their names in SENTINEL MASTER. */
const PHASES: Record<string, string> = {
  wait_start: 'The sentinels elect the one that leads it.',
  select_slave: 'The best replica is being chosen.',
  send_slaveof_noone: 'The chosen replica is told to take over.',
  wait_promotion: 'The chosen replica is taking over.',
  reconf_slaves: 'A new primary is there; the other replicas are sent to it.',
  update_config: 'A new primary is there.',
}

export const isDown = ({ flags }: Node): boolean => flags.includes('s_down') || flags.includes('o_down')

/** Whether the replica is down, or has no link to its primary. */
export const isAway = (replica: Replica): boolean => isDown(replica) || !replica.link_up

/** The sentence to read first, about the worst problem. */
export function verdictOf(master: Master, tilt: boolean, set?: SyncSet): Verdict {
  const usual = usualVerdict(master, tilt)
  if (set === undefined) return usual
  return standstill(set) ?? (usual.level === 'good' ? weakness(set) : null) ?? usual
}

const ACCEPT = '“holdfast failover --accept-loss” goes on with the latest data that is left.'

/** What stops quorum writes, and no failover can mend. */
function standstill({ state, trouble, members, needed }: SyncSet): Verdict | null {
  const bad = (title: string, detail: string): Verdict => ({ level: 'bad', title, detail })
  if (state === 'forming') return bad('Writes wait for a sync set', `There is none yet: ${trouble}.`)
  if (state === 'halted') return bad('Writes have stopped', `Most members may have lost writes. ${ACCEPT}`)
  const fit = members.filter(member => member.state === 'intact' || member.state === 'loading').length
  if (state !== 'leaderless' || fit >= needed) return null
  const lack = `${fit} of ${members.length} members can answer for their data, and ${needed} must.`
  return bad('Writes have no quorum', `${lack} Start the others. If that is impossible, ${ACCEPT}`)
}

function weakness({ state, trouble, members }: SyncSet): Verdict | null {
  const why = trouble === null ? '' : `${trouble[0]!.toUpperCase()}${trouble.slice(1)}.`
  if (state === 'leaderless') return { level: 'bad', title: 'The servers have no leader', detail: why }
  if (state === 'pending') return { level: 'warning', title: 'Writes are still asynchronous', detail: why }
  const missing = members.filter(member => !COUNTING.includes(member.state))
  if (missing.length === 0 && trouble === null) return null
  const detail = [...missing.map(({ address }) => `${address} confirms no writes.`), why].join(' ').trim()
  return { level: 'warning', title: 'The sync set is not complete', detail }
}

/** The states of members that confirm writes, or can elect a leader. */
export const COUNTING: readonly string[] = ['leader', 'online', 'intact']

function usualVerdict(master: Master, tilt: boolean): Verdict {
  const { replicas, sentinels, failover_state: phase } = master
  if (phase !== 'none') return { level: 'warning', title: 'Failing over', detail: PHASES[phase] ?? phase }
  // In TILT a sentinel does not update its opinion: servers that were down before may be up again.
  if (tilt) {
    const detail = 'Its clock or its machine stalled. It watches and acts again in half a minute.'
    return { level: 'warning', title: 'This sentinel is in TILT', detail }
  }
  if (master.status === 'odown') {
    return {
      level: 'bad',
      title: 'The primary is down',
      detail: 'The sentinels agree on it, and one of them is about to promote a replica.',
    }
  }
  if (master.status === 'sdown') {
    const seconds = Math.round(master.silent_milliseconds / 1000)
    return {
      level: 'bad',
      title: 'The primary does not answer',
      detail: `This sentinel has not heard from it for ${seconds} s, and asks the others.`,
    }
  }
  if (!master.ckquorum.ok) {
    const up = sentinels.filter(each => !isDown(each)).length + 1
    const answer = `${up} of ${sentinels.length + 1} sentinels answer.`
    const detail = `${answer} Should the primary fail, nobody could act.`
    return { level: 'bad', title: 'No failover is possible', detail }
  }
  if (replicas.length === 0) {
    const detail = 'Should the primary fail, nothing could take over.'
    return { level: 'warning', title: 'There is no replica', detail }
  }
  const away = replicas.filter(isAway)
  if (away.length > 0) {
    const all = away.length === replicas.length
    const title = all
      ? 'No replica follows'
      : away.length === 1
        ? 'A replica is missing'
        : `${away.length} replicas are missing`
    const states = away.map(stateOf).join(' ')
    const detail = all ? `${states} Writes go on, but nothing could take over.` : states
    return { level: all ? 'bad' : 'warning', title, detail }
  }
  const lost = sentinels.filter(isDown)
  if (lost.length > 0) {
    const which = lost.map(({ address }) => address).join(', ')
    const detail = `${which} does not answer. A failover is still possible.`
    return { level: 'warning', title: 'A sentinel is missing', detail }
  }
  const watching = count(sentinels.length + 1, 'sentinel')
  const detail = `${count(replicas.length, 'replica')} in step, ${watching} on watch.`
  return { level: 'good', title: 'All is well', detail }
}

function stateOf(replica: Replica): string {
  return `${replica.address} ${isDown(replica) ? 'does not answer.' : 'has no link with the primary.'}`
}

export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`
}
