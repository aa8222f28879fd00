/**
 * Who may use the bus of a node that has a password (docs/internals/cluster.md). The core sees no packet of
 * an inbound link, and so answers none, until one of these holds:
 *
 * - The dialler has signed our challenge with a password that we have too.
 * - It names a node that we know, and that node repeats the challenge on our own link to it. So nodes stay
 *   together while their passwords differ.
 * - It names a node that has answered on our own link without `HoldfastFlag.guarded`: Redis, Valkey, or a
 *   node without a password.
 *
 * Our own links need no check: their addresses come from nodes.conf, an operator or an admitted peer.
 */
import { NodeFlag } from '../cluster-node.ts'
import type { ClusterState, GossipNode, Link } from '../core/state.ts'
import type { ClusterWorld } from '../world.ts'
import { type Login, proofOf, proves } from './login.ts'
import { type Header, type Heartbeat, HoldfastFlag, type Packet } from './packet.ts'
import { DIGEST_BYTES, sameDigest } from './secret.ts'

/** What the guard has the bus do. */
interface Gate {
  say(link: Link, login: Login): void
  /** Hands a packet to the core. */
  pass(link: Link, packet: Packet): void
  kill(link: Link): void
  warn(text: string): void
}

/** An inbound link whose first packet waits. The core closes it in time, as it does any silent stranger's. */
interface Applicant {
  readonly greeting: Heartbeat
  /** Null if its dialler cannot answer one. */
  readonly challenge: Buffer | null
  hasTried: boolean
}

function isGuarded({ holdfastFlags }: Header): boolean {
  return ((holdfastFlags ?? 0) & HoldfastFlag.guarded) !== 0
}

export class BusGuard {
  private readonly state: ClusterState
  private readonly world: ClusterWorld
  private readonly gate: Gate
  private readonly applicants = new Map<Link, Applicant>()
  /** Inbound links whose dialler has a password of ours. */
  private readonly proven = new WeakSet<Link>()
  /** The challenge that each of our own links has got. */
  private readonly challenges = new WeakMap<Link, Buffer>()
  /** The nodes that cannot prove who they are. Not saved: after a start they answer again. */
  private readonly unguarded = new WeakSet<GossipNode>()

  constructor(state: ClusterState, world: ClusterWorld, gate: Gate) {
    this.state = state
    this.world = world
    this.gate = gate
  }

  receive(link: Link, packet: Packet): void {
    const { header } = packet
    if (!link.isInbound) {
      this.gate.pass(link, packet)
      if (packet.type === 'pong' && packet.header.sender === link.node!.id)
        this.classify(link.node!, packet.header)
      return
    }
    // The core has attributed the link, so it was admitted; but only as that node's.
    if (link.node !== null && (header === null || header.sender === link.node.id))
      return this.gate.pass(link, packet)
    const node = this.known(header?.sender ?? '')
    if (node !== null) this.vouch(node, link)
    const isWaiting = this.applicants.has(link)
    if (!isWaiting && (this.proven.has(link) || !this.isOn)) this.gate.pass(link, packet)
    else if (!isWaiting && 'gossip' in packet) this.consider(link, packet, node)
    else if (!('channel' in packet)) this.gate.kill(link)
  }

  /** `isWaiting`: the link is ours, and we have offered to prove who we are. */
  hear(link: Link, login: Login, isWaiting: boolean): void {
    const [digest] = login.digests
    if (login.kind === 'proof') this.judge(link, login)
    else if (login.kind === 'challenge' && isWaiting) this.answer(link, digest!)
    else if (login.kind === 'voucher' && !link.isInbound) {
      for (const [inbound, { challenge }] of this.applicantsOf(link.node!))
        if (challenge !== null && sameDigest(challenge, digest!)) this.admit(inbound)
    }
  }

  get isOn(): boolean {
    return this.world.passwords.areDemanded()
  }

  /** The number of nodes through which a stranger could join. */
  get unguardedCount(): number {
    return this.state.peers().filter(node => this.unguarded.has(node)).length
  }

  closed(link: Link): void {
    this.applicants.delete(link)
  }

  private known(id: string): GossipNode | null {
    const node = this.state.members.get(id)
    return node === undefined || node.has(NodeFlag.myself | NodeFlag.handshake) ? null : node
  }

  /** Those that name that node. */
  private applicantsOf({ id }: GossipNode): [Link, Applicant][] {
    return [...this.applicants].filter(([, { greeting }]) => greeting.header.sender === id)
  }

  // As the listener -----------------------------------------------------------------------------------------

  private classify(node: GossipNode, header: Header): void {
    if (isGuarded(header)) return void this.unguarded.delete(node)
    if (!this.unguarded.has(node) && this.isOn) {
      this.world.log.notice(
        `Node ${node.title} at ${node.ip}:${node.busPort} does not check passwords on the cluster bus. ` +
          'Whoever reaches its bus port can join this cluster.',
      )
    }
    this.unguarded.add(node)
    for (const [link] of this.applicantsOf(node)) if (this.mayBe(node, link)) this.admit(link)
  }

  /** Whether a link without a proof may be that node's. It may have moved, but not while it is heard. */
  private mayBe(node: GossipNode, { peerIp }: Link): boolean {
    if (!this.unguarded.has(node)) return false
    const { inbound, ip } = node
    if (inbound === null || peerIp === ip || peerIp === inbound.peerIp) return true
    return this.world.now() - inbound.lastPacketAt > this.state.options.nodeTimeout
  }

  /** The greeting names `node`, which may dial before we know it, or before it has answered us. */
  private consider(link: Link, greeting: Heartbeat, node: GossipNode | null): void {
    const { header } = greeting
    const challenge = isGuarded(header) ? Buffer.from(this.world.random.hex(2 * DIGEST_BYTES), 'hex') : null
    this.applicants.set(link, { greeting, challenge, hasTried: false })
    if (challenge !== null) this.gate.say(link, { kind: 'challenge', digests: [challenge] })
    else if (node !== null && this.mayBe(node, link)) this.admit(link)
    else {
      const meet = `CLUSTER MEET ${link.peerIp} ${header.port} ${header.busPort}`
      this.hesitate(link, greeting, `it proves no password. If it is a node of yours, send this node ${meet}`)
    }
  }

  private judge(link: Link, proof: Login): void {
    const applicant = this.applicants.get(link)
    if (applicant?.challenge == null || applicant.hasTried) return
    applicant.hasTried = true
    const { greeting, challenge } = applicant
    if (proves(proof, this.world.passwords.keys(), challenge)) {
      this.proven.add(link)
      return this.admit(link)
    }
    this.hesitate(
      link,
      greeting,
      'it has another password. If it is a node of yours, give both one masterauth',
    )
  }

  private admit(link: Link): void {
    const applicant = this.applicants.get(link)
    this.applicants.delete(link)
    if (applicant !== undefined) this.gate.pass(link, applicant.greeting)
  }

  /** The link goes on waiting for our own link to that node, unless it asks to join. */
  private hesitate(link: Link, { type, header }: Heartbeat, reason: string): void {
    const node = this.known(header.sender)
    const isStranger = node === null && type === 'meet'
    if (isStranger || (node?.isFailing && !node.outbound?.isOpen))
      this.gate.warn(`Refusing a cluster bus link from ${link.peerIp}: ${reason}.`)
    if (isStranger) this.gate.kill(link)
  }

  // As the dialler ------------------------------------------------------------------------------------------

  private answer(link: Link, challenge: Buffer): void {
    if (this.challenges.has(link)) return
    const node = link.node!
    this.challenges.set(link, challenge)
    this.gate.say(link, proofOf(this.world.passwords.keys(), challenge))
    if (node.inbound !== null) this.vouch(node, node.inbound)
    for (const [inbound] of this.applicantsOf(node)) this.vouch(node, inbound)
  }

  /**
   * Tells that node which of its inbound links is ours. If `inbound` is not its link, the voucher is of no
   * use to whoever gets it.
   */
  private vouch({ outbound }: GossipNode, inbound: Link): void {
    const challenge = outbound === null || outbound.isAnswered ? undefined : this.challenges.get(outbound)
    if (challenge !== undefined) this.gate.say(inbound, { kind: 'voucher', digests: [challenge] })
  }
}
