/**
 * A PING to some nodes, with our claims in it. One that knows of a newer claim sends it before its PONG,
 * and the PONG has its current epoch. So a node that a majority of the primaries has answered has not been
 * replaced, and the next epoch that it takes is the highest.
 */
import { sendHeartbeat } from './packets.ts'
import type { ClusterState, Link, Member } from './state.ts'

/** After this long any PONG counts: the PING may have been dropped, or the node may be new. */
const ANY_PONG_MS = 1000
const RECENT_MIN_MS = 2000

export class Canvass {
  private readonly state: ClusterState
  private readonly since: number
  /** The link on which each was asked, and the number of that PING. */
  private readonly asked = new Map<Member, { readonly link: Link | null; readonly ping: number }>()

  constructor(state: ClusterState, nodes: readonly Member[]) {
    this.state = state
    this.since = state.now
    for (const node of nodes) {
      const link = node.outbound
      sendHeartbeat(state, link, 'ping')
      this.asked.set(node, { link, ping: Math.max(1, link?.pings ?? 0) })
    }
  }

  /** The answer to an earlier PING does not count: it may have waited while this process was stopped. */
  hasAnswered(node: Member): boolean {
    const { outbound } = node
    const asked = this.asked.get(node)
    if (node === this.state.myself || node.pongReceived > this.since + ANY_PONG_MS) return true
    if (asked === undefined || outbound === null) return false
    return outbound.pongs >= (outbound === asked.link ? asked.ping : 1)
  }

  /** Whether the answers still say something about the present. */
  get isRecent(): boolean {
    const { now, resumedAt, options } = this.state
    return this.since >= resumedAt && now - this.since < Math.max(RECENT_MIN_MS, options.nodeTimeout / 2)
  }

  get hasAllPrimaries(): boolean {
    return this.state.peers().every(node => !node.isPrimary || node.isFailing || this.hasAnswered(node))
  }

  /** False while our own replica stands for election, whatever the others say. */
  get hasMajority(): boolean {
    if (this.state.isChallenged()) return false
    const voters = this.state.voters()
    return voters.length === 0 || voters.filter(node => this.hasAnswered(node)).length > voters.length / 2
  }
}
