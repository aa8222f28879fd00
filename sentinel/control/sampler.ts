/**
 * Samples the monitored servers for the topology page. While it is closed, the sentinel's own INFO provides a
 * point every ten seconds. The latest INFOs also show the sync sets.
 */

import type { ConnectionOptions } from 'node:tls'
import type { Examinee } from '../../shared/control/examine.ts'
import { ANSWER_MS, Sampler, type Source } from '../../shared/control/sampler.ts'
import { deploymentVerdict } from '../../shared/health/deployment.ts'
import { parseInfo } from '../../shared/health/fields.ts'
import type { Verdict } from '../../shared/health/verdict.ts'
import { infoLines } from '../../shared/info/info.ts'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { type SyncSetSummary, summarizeSyncSet } from '../../shared/replication/sync-set-summary.ts'
import type { Instance, Master } from '../core/types.ts'
import type { Sentinel } from '../engine/sentinel.ts'
import { observe } from '../info/health.ts'
import { HEALTH } from '../info/sections.ts'
import type { Subject } from '../info/subject.ts'
import { PeerViews, withPeers } from './peer-views.ts'

export class SentinelSampler extends Sampler {
  private readonly peers = new PeerViews()
  private readonly sentinel: Sentinel
  private readonly secure: () => ConnectionOptions | null

  /** @param secure returns the current options for TLS with the servers; null: without TLS */
  constructor(sentinel: Sentinel, secure: () => ConnectionOptions | null) {
    super(() =>
      [...sentinel.state.masters.values()].flatMap(master =>
        [master.primary, ...master.replicas.values()].map(instance => sourceOf(master, instance, secure)),
      ),
    )
    this.sentinel = sentinel
    this.secure = secure
  }

  examinees(master: Master): Examinee[] {
    const own = [master.primary, ...master.replicas.values()].filter(({ isRemote }) => !isRemote)
    return own.map(instance => ({
      where: addressOf(instance),
      open: answerMs => Conversation.open(instance, answerMs, loginOf(master), this.secure()),
    }))
  }

  /** By the name of the master. */
  async verdicts(look: () => Subject): Promise<[name: string, verdict: Verdict][]> {
    const { state } = this.sentinel
    const roles = () =>
      [...state.masters.values()].map(master => `${addressOf(master.primary)} ${master.failoverState}`)
    const [views] = await Promise.all([this.peers.ask(state, this.secure()), this.refresh(roles)])
    const sources = {
      where: hostAndPort(state.announceIp || 'localhost', state.announcePort || state.port),
      info: parseInfo(infoLines(HEALTH, look()).join('\n')),
      now: this.sentinel.now(),
      infoOf: (server: Instance) => this.answer(addressOf(server)),
    }
    return [...state.masters].map(([name, master]) => [
      name,
      deploymentVerdict(withPeers(observe(state, master, sources), views)),
    ])
  }

  /** By the name of the master; those without quorum writes are left out. */
  syncSets(): [name: string, set: SyncSetSummary][] {
    return [...this.sentinel.state.masters.values()].flatMap(({ name, primary, replicas }) => {
      const servers = [primary, ...replicas.values()].map(instance => {
        const info = this.info(addressOf(instance))
        return { address: addressOf(instance), info: instance.command.connected ? info : null }
      })
      const set = summarizeSyncSet(servers)
      return set === null ? [] : [[name, set]]
    })
  }
}

function sourceOf(master: Master, instance: Instance, secure: () => ConnectionOptions | null): Source {
  return {
    address: addressOf(instance),
    overheard: { info: instance.info, at: instance.infoRefresh },
    open: () => Conversation.open(instance, ANSWER_MS, loginOf(master), secure()),
  }
}

function loginOf({ authUser, authPass }: Master): [user: string, password: string] {
  return [authUser ?? '', authPass ?? '']
}

function addressOf({ host, port }: Instance): string {
  return `${host}:${port}`
}
