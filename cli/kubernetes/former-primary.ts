/**
 * Removes the label from a primary that died with its node. A pod labels itself, but a dead one cannot, and
 * the Service would lead to it until Kubernetes notices the loss of the node, after some 40 s. So the replica
 * that followed it and has replaced it removes the label. The pod is then in neither Service.
 *
 * A former primary that responds is left alone, because it removes its label itself. One that comes back
 * later starts as a replica, or becomes one, and then sets its label again; so this can never affect a pod
 * that is the primary again.
 */
import type { ConnectionOptions } from 'node:tls'
import { Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import type { RoleNews } from '../../shared/io/process/role-news.ts'
import type { Pod } from './pod.ts'
import { LABEL_AFTER_MS } from './role-label.ts'

const ANSWER_WITHIN_MS = 1000
const RETRY_MS = 1000
/** By then Kubernetes has noticed the loss of the node itself. */
const TRIES = 60

interface FormerPrimaryOptions {
  /** Returns null, or an error text. */
  readonly takeLabel: (pod: string) => Promise<string | null>
  readonly answers: (server: Peer) => Promise<boolean>
  readonly sleep: (ms: number) => Promise<unknown>
  readonly log: (text: string) => void
}

export class FormerPrimary {
  private readonly options: FormerPrimaryOptions
  /** `.holdfast-data.default.svc.cluster.local` */
  private readonly domain: string
  private followed: Peer | null
  /** Incremented at each change of role: work that began before the last change is out of date. */
  private changes: number

  constructor(pod: Pick<Pod, 'name' | 'host'>, options: FormerPrimaryOptions) {
    this.options = options
    this.domain = pod.host.slice(pod.name.length)
    this.followed = null
    this.changes = 0
  }

  hear({ role, follows }: RoleNews): void {
    const { followed } = this
    this.changes++
    this.followed = follows
    if (role === 'primary' && followed?.host.endsWith(this.domain)) void this.relieve(followed)
  }

  private async relieve(server: Peer): Promise<void> {
    const { takeLabel, answers, sleep, log } = this.options
    const name = server.host.slice(0, -this.domain.length)
    const { changes } = this
    // This pod sets its own label first, so that the Service is never without a pod.
    const labelled = sleep(LABEL_AFTER_MS.replica)
    await sleep(LABEL_AFTER_MS.primary)
    for (let tries = 0; tries < TRIES; tries++) {
      if (await answers(server)) return
      await labelled
      if (this.changes !== changes) return
      const failure = await takeLabel(name)
      if (failure === null)
        log(`${name}, the primary before this one, does not answer: its label is taken off`)
      // 404: the pod no longer exists, and neither does its label.
      if (failure === null || failure.startsWith('404')) return
      await sleep(RETRY_MS)
    }
  }
}

/** Whether a server replies at all. */
export async function answers(server: Peer, secure: ConnectionOptions | null): Promise<boolean> {
  try {
    const conversation = await Conversation.open(server, ANSWER_WITHIN_MS, undefined, secure)
    await conversation.ask('PING').finally(() => conversation.close())
    return true
  } catch {
    return false
  }
}
