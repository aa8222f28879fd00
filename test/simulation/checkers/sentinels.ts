/*
 * Rules that must hold at every moment, checked from outside: only what a sentinel sends counts, because what
 * it only had in memory before a crash can harm nobody.
 */
import type { Action } from '../../../sentinel/core/events.ts'
import type { SentinelState } from '../../../sentinel/core/types.ts'
import { demand } from './violation.ts'

interface SentinelNode {
  readonly host: string
  readonly myid: string
  readonly state: SentinelState
  /** This process has sent something that is not on disk; the one before it had. */
  readonly forgetful: boolean
  readonly forgot: boolean
}

interface Epochs {
  current: number
  config: number
}

export class SentinelChecker {
  /** "sentinel master epoch" -> the candidate that it voted for. */
  private readonly votes = new Map<string, string>()
  /** The votes that were cast while the disk failed. */
  private readonly fromMemory = new Set<string>()
  /** "master epoch" -> the elected leader. */
  private readonly leaders = new Map<string, string>()
  /** "master configEpoch" -> the address of the primary. */
  private readonly configs = new Map<string, string>()
  /** The largest epochs that a sentinel has sent while its disk worked. */
  private readonly shown = new Map<string, Epochs>()
  /** The epochs in its memory, until it restarts. */
  private readonly held = new Map<string, Epochs>()
  /** Epochs of forced failovers and of `+follow-leader`, which need no election, so two may have the same epoch. */
  private readonly forced = new Set<number>()
  /** Elections up to this epoch may be held again, because a sentinel has lost its disk. */
  private forgottenUpTo = -1
  checks = 0

  stepped(node: SentinelNode, actions: readonly Action[]): void {
    this.checks++
    // A leader announces the configuration before saving it; its epoch is on disk.
    const { masters, saving } = node.state
    const early =
      saving.settled < saving.asked && [...masters.values()].some(({ configIsOurs }) => configIsOurs)
    for (const action of actions) {
      if (action.type === 'send') for (const command of action.commands) this.sent(node, command, early)
      else if (action.type === 'answer') this.answered(node, action.reply)
      else if (action.type === 'publish' && action.name === '+elected-leader') this.elected(node)
      else if (action.type === 'publish' && action.name === '+follow-leader')
        this.forced.add(node.state.currentEpoch)
    }
    this.epochsNeverFall(node)
  }

  restarted(node: SentinelNode): void {
    const { state } = node
    this.held.delete(node.host)
    this.forgetMemory(node)
    const shown = this.shown.get(node.host)
    if (shown === undefined) return
    this.demand(state.currentEpoch >= shown.current, `${node.host} forgot epoch ${shown.current} in a crash`)
    for (const master of state.masters.values()) {
      const { configEpoch } = master
      this.demand(
        configEpoch >= shown.config,
        `${node.host} forgot configuration epoch ${shown.config} in a crash`,
      )
    }
  }

  /** Its next process is another sentinel, which knows nothing of earlier votes. */
  replaced(node: SentinelNode): void {
    this.forgottenUpTo = Math.max(this.forgottenUpTo, node.state.currentEpoch)
    this.shown.delete(node.host)
    for (const key of this.votes.keys()) if (key.startsWith(`${node.host} `)) this.votes.delete(key)
  }

  /** Votes that were cast while the disk failed bind only this process. */
  private forgetMemory(node: SentinelNode): void {
    for (const key of this.fromMemory) {
      if (!key.startsWith(`${node.host} `)) continue
      if (node.forgot) this.votes.delete(key)
      this.fromMemory.delete(key)
    }
  }

  promoted(server: { host: string; priority: number }): void {
    this.demand(server.priority !== 0, `${server.host} was promoted in spite of priority 0`)
  }

  private demand(condition: boolean, otherwise: string): void {
    demand(condition, 'sentinels', () => otherwise)
  }

  private show(node: SentinelNode, current: number, config: number): void {
    if (node.forgetful) return
    const shown = this.shown.get(node.host)
    if (shown === undefined) {
      this.shown.set(node.host, { current, config })
      return
    }
    shown.current = Math.max(shown.current, current)
    shown.config = Math.max(shown.config, config)
  }

  private sent(node: SentinelNode, command: readonly string[], early: boolean): void {
    if (command[0] === 'PUBLISH') {
      // A proof ends with a hello; a challenge and a badge have none.
      const fields = command[2]!.split(',').slice(-8)
      if (fields.length < 8 || command[2]!.startsWith('deployment,')) return
      const [epoch, master, host, port, config] = fields.slice(3) as [string, string, string, string, string]
      this.show(node, Number(epoch), early ? 0 : Number(config))
      if (!this.forced.has(Number(config)) && Number(config) > this.forgottenUpTo)
        this.once(this.configs, `${master} ${config}`, `${host}:${port}`, 'config')
    }
  }

  private answered(node: SentinelNode, reply: unknown): void {
    if (!Array.isArray(reply) || reply.length !== 3 || typeof reply[2] !== 'number') return
    const [, leader, epoch] = reply as [number, string, number]
    if (leader === '*') return
    this.show(node, epoch, 0)
    this.voted(node, [...node.state.masters.keys()][0]!, epoch, leader)
  }

  private voted(node: SentinelNode, master: string, epoch: number, leader: string): void {
    const key = `${node.host} ${master} ${epoch}`
    if (node.forgetful && !this.votes.has(key)) this.fromMemory.add(key)
    this.once(this.votes, key, leader, 'vote')
  }

  private elected(node: SentinelNode): void {
    for (const master of node.state.masters.values()) {
      if (master.failoverState === 'none' || master.failoverState === 'wait_start') continue
      this.show(node, master.failoverEpoch, 0)
      if (master.failoverForced) {
        this.forced.add(master.failoverEpoch)
        continue
      }
      // It has counted its own vote.
      this.voted(node, master.name, master.failoverEpoch, node.myid)
      if (master.failoverEpoch > this.forgottenUpTo) {
        this.once(this.leaders, `${master.name} ${master.failoverEpoch}`, node.myid, 'leader')
      }
    }
  }

  /** A fact that may be reported many times but never differently. */
  private once(facts: Map<string, string>, key: string, value: string, what: string): void {
    const before = facts.get(key)
    if (before === undefined) facts.set(key, value)
    else this.demand(before === value, `two ${what}s for ${key}: ${before} and ${value}`)
  }

  private epochsNeverFall(node: SentinelNode): void {
    const { currentEpoch } = node.state
    let config = 0
    for (const master of node.state.masters.values()) config = Math.max(config, master.configEpoch)
    const held = this.held.get(node.host)
    if (held === undefined) {
      this.held.set(node.host, { current: currentEpoch, config })
      return
    }
    this.demand(currentEpoch >= held.current, `the epoch of ${node.host} fell from ${held.current}`)
    this.demand(config >= held.config, `the configuration epoch of ${node.host} fell from ${held.config}`)
    held.current = currentEpoch
    held.config = config
  }
}
