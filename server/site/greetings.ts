/**
 * `REPLCONF SITE <JSON>`: the servers of both sites greet each other every second, and at once when one has
 * news. The answer is a greeting too, so two servers stay informed if either can reach the other.
 *
 * A server whose login is refused asks with SITE RECORD instead. The passwords may have changed while it was
 * away, and it must still learn that its site was replaced.
 */

import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import { parsed } from '../../shared/replication/schema.ts'
import type { SiteRecord } from '../../shared/replication/sites.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { flawOf } from '../deployment/changes.ts'
import { type Address, nameOf } from '../peers/address.ts'
import { LinkPool, NO_ANSWER, PeerLink } from '../peers/links.ts'
import { sameAddress } from '../quorum/sync-set.ts'
import type { Wiring } from '../replication/wiring.ts'
import { type Greeting, greeting as greetingSchema } from './core/facts.ts'

const EVERY_MS = 1000
/** A server counts as up for this long after its greeting. */
export const HEARD_MS = 3000
const HEARD_MAX = 256
export const GREETING_BYTES_MAX: number = 512 * 1024
const LIMITS = { replyBytes: GREETING_BYTES_MAX, lineBytes: GREETING_BYTES_MAX, requests: 4 }

/** Checks what `decide` relies on and the schema cannot express. */
function isCoherent({ bid, deployment, members, record }: Greeting): boolean {
  const isSound = ({ active, seal, standby }: SiteRecord): boolean =>
    flawOf(active) === null &&
    (standby === null ? seal === undefined : standby.id !== active.id && flawOf(standby) === null)
  if ((record !== null && !isSound(record)) || (members && flawOf(members) !== null)) return false
  return (
    bid === undefined ||
    (isSound(bid.record) && bid.record.active.id === deployment && bid.members.length > 0)
  )
}

export interface Heard {
  readonly greeting: Greeting
  /** When it arrived (monotonic ms), and where our own log ended then. */
  readonly at: number
  readonly end: number
  isUp: boolean
}

interface Greeter {
  greeting(): Greeting
  /** The servers of both sites but this one. */
  others(): DeploymentMember[]
  declines(greeting: Greeting): boolean
  heard(): void
}

class GreetingLink extends PeerLink {
  /** The value of `news` at the last greeting on this link. */
  told = -1
  outcome: 'pending' | 'answered' | 'refused' | 'silent' = 'pending'
}

export class Greetings {
  /** The last greeting of each server, by member ID, the oldest first. */
  readonly last: Map<string, Heard> = new Map()
  /** Rises whenever our greeting has changed in a way that the others must hear at once. */
  private news = 0
  private readonly links: LinkPool<GreetingLink>
  private readonly wiring: Wiring
  private readonly own: Greeter

  constructor(wiring: Wiring, own: Greeter) {
    this.wiring = wiring
    this.own = own
    this.links = new LinkPool(address => new GreetingLink(address, wiring, LIMITS))
  }

  current(now: number): Greeting[] {
    for (const each of this.last.values()) each.isUp &&= now - each.at < HEARD_MS
    return [...this.last.values()].filter(({ isUp }) => isUp).map(({ greeting }) => greeting)
  }

  /** The outcome of our last greeting to that address. */
  outcomeAt(address: Address): GreetingLink['outcome'] {
    return this.links.to(address).outcome
  }

  /** Why one of these servers does not answer, or null. */
  failureOf(servers: readonly Address[]): string | null {
    const link = servers.map(each => this.links.to(each)).find(({ failure }) => failure !== null)
    return link === undefined ? null : `${nameOf(link.address)}: ${link.failure}`
  }

  /** Sends the greetings that are due. */
  send(now: number, hasNews: boolean): void {
    if (hasNews) this.news++
    this.links.tick(now, HEARD_MS, 60 * EVERY_MS)
    let text: string | undefined
    for (const server of this.own.others()) {
      const heard = this.last.get(server.id ?? '')
      const link = this.links.to(heard?.isUp && heard.greeting.from.host ? heard.greeting.from : server)
      const isDue = link.told !== this.news || now - Math.max(link.since, heard?.at ?? 0) >= EVERY_MS
      if (!isDue || !link.idle) continue
      text ??= JSON.stringify(this.own.greeting())
      link.told = this.news
      link.send(['REPLCONF', 'SITE', text], reply => {
        for (const each of this.last.values()) each.isUp &&= !sameAddress(each.greeting.from, link.address)
        if (isError(reply) && /^NO(AUTH|PERM)/.test(reply.error)) this.askWithoutLogin(link)
        else this.answered(link, reply)
      })
    }
  }

  /** This uses a second connection, so that the first still shows the refused login as its failure. */
  private askWithoutLogin(link: GreetingLink): void {
    const second = this.links.to(link.address, 1)
    const id = this.own.greeting().record?.id
    if (second.idle && id) second.send(['SITE', 'RECORD', id], reply => this.answered(link, reply))
  }

  private answered(link: GreetingLink, reply: Reply): void {
    if (typeof reply === 'string' && this.hear(reply, link.address.host) === null) link.outcome = 'answered'
    else link.outcome = isError(reply) && reply.error.startsWith(NO_ANSWER) ? 'silent' : 'refused'
    this.own.heard()
  }

  /**
   * Takes a greeting; returns why it is refused, or null. The sender's host comes from the greeting, from
   * what we have dialled, or from the record. The address of an incoming connection may be that of a gateway.
   */
  hear(text: string, dialled = ''): string | null {
    const { last, wiring } = this
    const told = parsed(text, greetingSchema)
    const isPrintable = !/[^ -~]/.test(text.includes('\\u') ? JSON.stringify(told) : text)
    if (told === null || !isPrintable || !isCoherent(told)) return 'not a greeting of a server'
    if (this.own.declines(told)) return 'it has data of its own, and a standby must be empty'
    const { id } = told.from
    const listed = told.record?.active.members.find(each => each.id === id)?.host
    const host = told.from.host || dialled || last.get(id)?.greeting.from.host || (listed ?? '')
    const greeting = { ...told, from: { ...told.from, host } }
    last.delete(id)
    last.set(id, { greeting, at: wiring.monotonicMs(), end: wiring.server.replicationLog.end, isUp: true })
    if (last.size > HEARD_MAX) last.delete(last.keys().next().value!)
    return null
  }
}
