/** The connections of one run of a tool to the processes of a deployment. Surveys and orders share them. */

import type { Kind } from '../connect/log-in.ts'
import type { Questioner } from '../connect/questioner.ts'
import { Session } from '../connect/session.ts'
import type { Target } from '../connect/target.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText } from '../io/address.ts'
import { nowMs } from '../io/ports.ts'
import type { Contact } from './model.ts'

/** Without a kind it is a server. */
type Peer = Contact | { readonly kind?: Kind; readonly address: Address }

interface Options {
  /** Connects and logs in. */
  readonly open?: (address: Address, kind: Kind, target: Target) => Promise<Questioner>
  /** A silent process is tried again every time, however long that takes. */
  readonly insists?: boolean
  /** For CLIENT SETNAME, where that is allowed. */
  readonly clientName?: string | undefined
}

/** A process that has kept us waiting in vain is left out for this many times as long. */
const SHUNNED_TIMES = 4

export class Connections {
  /** Once a survey has found servers at its addresses, the login in its URL is that of all servers. */
  target: Target
  /** The nodes of a cluster that answered the last survey. Those of the target may leave it or die. */
  lastNodes: readonly Contact[] = []
  private readonly options: Options
  private readonly sessions = new Map<string, Questioner>()
  private readonly openings = new Map<string, Promise<Questioner>>()
  private readonly silences = new Map<string, { readonly untilMs: number; readonly why: Mistake }>()

  constructor(target: Target, options: Options = {}) {
    this.target = target
    this.options = options
  }

  /** Keeps connections for the time of `use`. */
  static async with<T>(
    target: Target,
    use: (connections: Connections) => Promise<T>,
    options?: Options,
  ): Promise<T> {
    const connections = new Connections(target, options)
    try {
      return await use(connections)
    } finally {
      connections.close()
    }
  }

  /** As far as that is known without a question. */
  get isCluster(): boolean {
    return this.lastNodes.length > 0 || this.target.appliance?.isCluster === true
  }

  /** It is shared, so the caller leaves its database and its login as they are. */
  async session(peer: Peer): Promise<Questioner> {
    const kind = peer.kind === 'proxy' ? 'server' : (peer.kind ?? 'server')
    const address = 'host' in peer ? (peer.address ?? { host: peer.host, port: peer.port }) : peer.address
    const key = `${kind} ${addressText(address)}`
    const kept = this.sessions.get(key)
    if (kept?.isOpen) return kept
    const silence = this.silences.get(key)
    if (silence !== undefined && nowMs() < silence.untilMs) throw silence.why
    const opening =
      this.openings.get(key) ?? this.open(key, address, kind).finally(() => this.openings.delete(key))
    this.openings.set(key, opening)
    return opening
  }

  /** An error reply is a `Refused`. */
  async ask<T>(peer: Peer, ...words: (string | number)[]): Promise<T> {
    return (await this.session(peer)).ask<T>(...words.map(String))
  }

  /** Whoever is asked afterwards gets a new connection, and a new login. */
  close(): void {
    for (const session of this.sessions.values()) session.close()
    for (const opening of this.openings.values())
      opening.then(
        session => session.close(),
        () => {},
      )
    this.sessions.clear()
    this.silences.clear()
  }

  private async open(key: string, address: Address, kind: Kind): Promise<Questioner> {
    const { open = Session.open, insists, clientName } = this.options
    const beganMs = nowMs()
    try {
      const session = await open(address, kind, this.target)
      if (clientName !== undefined) await session.request(['CLIENT', 'SETNAME', clientName])
      this.sessions.set(key, session)
      return session
    } catch (why) {
      const untilMs = nowMs() + SHUNNED_TIMES * (nowMs() - beganMs)
      if (why instanceof Mistake && !insists) this.silences.set(key, { untilMs, why })
      throw why
    }
  }
}
