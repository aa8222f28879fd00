/**
 * Asks the other sentinels for their views, as `holdfast status` does, so that the page also shows one that
 * runs but is in trouble. One that does not tell is left to this sentinel's own pings.
 */
import type { ConnectionOptions } from 'node:tls'
import { ANSWER_MS } from '../../shared/control/sampler.ts'
import { viewOf } from '../../shared/control/sentinel-view.ts'
import { type Heard, type Observation, type View, whereIn } from '../../shared/health/observation.ts'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { peerPassword } from '../core/state.ts'
import type { SentinelState } from '../core/types.ts'

/** Each refusal is an entry in the other's ACL LOG, and each silence delays the page. */
const AFTER_FAILURE_MS = 30_000

type PeerView = Heard<View> & { readonly name: string }

export class PeerViews {
  private readonly failedAt = new Map<string, number>()
  private running: Promise<PeerView[]> | null = null

  /** Requests that overlap share the answers. */
  ask(state: SentinelState, secure: ConnectionOptions | null): Promise<PeerView[]> {
    this.running ??= this.askAll(state, secure).finally(() => {
      this.running = null
    })
    return this.running
  }

  private async askAll(state: SentinelState, secure: ConnectionOptions | null): Promise<PeerView[]> {
    const now = performance.now()
    for (const [where, at] of this.failedAt) if (now - at > AFTER_FAILURE_MS) this.failedAt.delete(where)
    const watches = state.masters
      .values()
      .flatMap(({ name, sentinels }) => sentinels.values().map(peer => ({ name, peer })))
      .filter(({ peer }) => peer.command.connected)
    const login = [state.sentinelUser, peerPassword(state) ?? ''] as const
    const views: PeerView[] = []
    const byAddress = Map.groupBy(watches, ({ peer }) => hostAndPort(peer.host, peer.port))
    const asked = [...byAddress].map(async ([where, some]) => {
      if (this.failedAt.has(where)) return
      let talk: Conversation | undefined
      try {
        talk = await Conversation.open(some[0]!.peer, ANSWER_MS, login, secure)
        for (const { name } of some)
          views.push({ name, where, answer: await viewOf(name, talk.ask.bind(talk)) })
      } catch {
        this.failedAt.set(where, now)
      } finally {
        talk?.close()
      }
    })
    await Promise.all(asked)
    return views.sort((a, b) => (a.where < b.where ? -1 : 1))
  }
}

export function withPeers(seen: Observation, views: readonly PeerView[]): Observation {
  const unasked = new Set(seen.newest.sentinels.map(whereIn))
  for (const { where } of seen.sentinels) unasked.delete(where)
  const heard = views.filter(({ name, where }) => name === seen.name && unasked.has(where))
  return { ...seen, sentinels: [...seen.sentinels, ...heard], unasked: (seen.unasked ?? 0) - heard.length }
}
