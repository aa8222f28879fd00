/** Keeps a journal equal to those of its peers. While nothing changes, there is no connection. */
import type { Journal } from '../../journal/journal.ts'
import type { Log } from '../../ports/log.ts'
import type { Conversation } from '../net/conversation.ts'

const ANSWER_MS = 5000
const PAUSE_MAX_MS = 60_000
/** Each request is an error in the statistics of a peer without a journal. */
const AFTER_REFUSAL_MS = 600_000

export interface JournalPeer {
  readonly address: string
  /** Changes when it may have restarted. */
  readonly link: unknown
  /** Of its journal, as last overheard. */
  readonly digest?: string | undefined
  /** The words before a request. */
  readonly command: readonly string[]
  open(answerMs: number): Promise<Conversation>
}

interface Contact {
  /** Our digest and theirs before the last exchange. */
  settled: string
  running: Promise<void> | null
  notBefore: number
  failures: number
}

export class Gossip {
  private readonly journal: Journal
  private readonly peers: () => JournalPeer[]
  private readonly log: Log
  private contacts = new Map<string, Contact>()

  constructor(journal: Journal, peers: () => JournalPeer[], log: Log) {
    this.journal = journal
    this.peers = peers
    this.log = log
  }

  /** Begins an exchange with each peer that may differ. */
  spread(withAll = false): void {
    const { digest } = this.journal
    const known = this.contacts
    this.contacts = new Map()
    for (const peer of this.peers()) {
      const key = `${peer.address} ${peer.link} ${this.journal.deployment()}`
      const contact = known.get(key) ?? { settled: '', running: null, notBefore: 0, failures: 0 }
      this.contacts.set(key, contact)
      const state = `${digest} ${peer.digest}`
      const isDue = withAll || (contact.settled !== state && peer.digest !== digest)
      if (isDue && performance.now() >= contact.notBefore)
        contact.running ??= this.exchange(peer, contact, state).finally(() => {
          contact.running = null
          this.spread()
        })
    }
  }

  /** Exchanges with all of them. */
  async refresh(): Promise<void> {
    this.spread(true)
    await Promise.all(this.contacts.values().map(({ running }) => running))
  }

  private async exchange(peer: JournalPeer, contact: Contact, state: string): Promise<void> {
    let conversation: Conversation | undefined
    try {
      conversation = await peer.open(ANSWER_MS)
      const exchange = this.journal.exchange()
      for (let request = exchange.next(); !request.done; ) {
        const answer = await conversation.ask(...peer.command, request.value)
        if (answer instanceof Error) throw answer
        request = exchange.next(String(answer))
      }
      contact.settled = state
      contact.failures = 0
    } catch (error) {
      const { message } = error as Error
      if (message.startsWith('NOPERM') && contact.failures === 0)
        this.log.warning(`Journal: ${peer.address} does not let us run ${peer.command.join(' ')}.`)
      const pauseMs = Math.min(1000 * 2 ** contact.failures++, PAUSE_MAX_MS)
      const isRefused = /^(NOPERM|ERR (un|This process|Not a request))/i.test(message)
      contact.notBefore = performance.now() + (isRefused ? AFTER_REFUSAL_MS : pauseMs)
    } finally {
      conversation?.close()
    }
  }
}
