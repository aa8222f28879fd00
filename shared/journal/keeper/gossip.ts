/** Keeps a journal equal to those of its peers. While nothing changes, there is no connection. */

import { utf8 } from '../../config/split-args.ts'
import { hostAndPort } from '../../replication/remedies.ts'
import type { Journal } from '../journal.ts'
import { exchange, type JournalPeer } from './exchange.ts'
import type { JournalPorts } from './ports.ts'

const PAUSE_MAX_MS = 60_000
/** Each request is an error in the statistics of a peer without a journal. */
const AFTER_REFUSAL_MS = 600_000

interface Contact {
  /** Our digest and theirs before the last exchange. */
  settled: string
  /** Those who wait for the exchange that is under way; null without one. */
  waiting: (() => void)[] | null
  notBefore: number
  failures: number
}

export class Gossip {
  private readonly journal: Journal
  private readonly peers: () => JournalPeer[]
  private readonly ports: JournalPorts
  private contacts = new Map<string, Contact>()

  constructor(journal: Journal, peers: () => JournalPeer[], ports: JournalPorts) {
    this.journal = journal
    this.peers = peers
    this.ports = ports
  }

  private get now(): number {
    return this.ports.clock.monotonicUs() / 1000
  }

  /** Begins an exchange with each peer that may differ. */
  spread(withAll = false): void {
    const { digest } = this.journal
    const known = this.contacts
    this.contacts = new Map()
    for (const peer of this.peers()) {
      const key = `${peer.host} ${peer.port} ${peer.link} ${this.journal.deployment()}`
      const contact = known.get(key) ?? { settled: '', waiting: null, notBefore: 0, failures: 0 }
      this.contacts.set(key, contact)
      const state = `${digest} ${peer.digest}`
      const isDue = withAll || (contact.settled !== state && peer.digest !== digest)
      if (isDue && contact.waiting === null && this.now >= contact.notBefore) this.begin(peer, contact, state)
    }
  }

  /** Exchanges with all of them. */
  refresh(done: () => void): void {
    this.spread(true)
    const running = [...this.contacts.values()].filter(({ waiting }) => waiting !== null)
    let left = running.length
    if (left === 0) done()
    for (const { waiting } of running) waiting!.push(() => --left === 0 && done())
  }

  private begin(peer: JournalPeer, contact: Contact, state: string): void {
    const waiting: (() => void)[] = []
    contact.waiting = waiting
    exchange(this.journal, peer, this.ports, failure => {
      if (failure === null) [contact.settled, contact.failures] = [state, 0]
      else this.backOff(peer, contact, failure)
      contact.waiting = null
      this.spread()
      for (const resume of waiting) resume()
    })
  }

  private backOff({ command, host, port }: JournalPeer, contact: Contact, failure: string): void {
    if (failure.startsWith('NOPERM') && contact.failures === 0)
      this.ports.log.warning(
        `Journal: ${hostAndPort(host, port)} does not let us run ${utf8(command.join(' '))}.`,
      )
    const pauseMs = Math.min(1000 * 2 ** contact.failures++, PAUSE_MAX_MS)
    const isRefused = /^(NOPERM|ERR (un|This process|Not a request))/i.test(failure)
    contact.notBefore = this.now + (isRefused ? AFTER_REFUSAL_MS : pauseMs)
  }
}
