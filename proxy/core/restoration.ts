/** The proxy's own requests, which bring a new connection to where the client believes that it is. */
import { Args } from '../../shared/resp/args.ts'
import type { Words } from '../../shared/resp/request.ts'
import type { ClientState } from './client-state.ts'
import type { Estate } from './estate.ts'
import { readsFromNow, resumed } from './notable.ts'
import type { Replies } from './replies.ts'
import type { Requests } from './requests.ts'
import type { Upstream } from './upstream.ts'

const PASSING =
  /^-(BUSY|LOADING|MASTERDOWN|READONLY|NOREPLICAS No (quorum|active site))|\r\nrole\r\n\$7\r\nreplica\r/
/** The question for the role needs a login, and a script may be refused where EVAL is not. */
const REFUSAL = /^-(?!NOAUTH HELLO|.*\bscript\b)/

export class Restoration {
  /** The number of the blocking request whose time runs, and since when. */
  private blocking = 0
  private blockingAt = 0
  private readonly requests: Requests
  private readonly replies: Replies
  private readonly state: ClientState
  private readonly clock: { now(): number }

  constructor(requests: Requests, replies: Replies, state: ClientState, clock: { now(): number }) {
    this.requests = requests
    this.replies = replies
    this.state = state
    this.clock = clock
  }

  /** The timeout of a blocking request runs from when it is the first without a reply. */
  noteBlocking(): void {
    const { next } = this.requests
    if (next?.kind !== 'blocking' || next.number === this.blocking) return
    this.blocking = next.number
    this.blockingAt = this.clock.now()
  }

  /** The first request without a reply goes elsewhere. Returns its words for that, if it has been blocked. */
  withdrawn(): Words | null {
    const { next } = this.requests
    const isBlocked = next?.number === this.blocking
    this.blocking = 0
    return isBlocked ? resumed(next, this.clock.now() - this.blockingAt) : null
  }

  /** For a successor that restores the connection in its own way. No request may be in doubt. */
  estate(): Estate {
    const { replies, requests, state } = this
    const { multi } = requests
    const first = this.withdrawn()
    const unanswered = requests.unanswered()
    const own = [
      ...state.cachingAfter(multi > 0 ? multi - 1 : requests.answered),
      ...(multi > 0 ? [['MULTI']] : []),
      ...(replies.isDoomed ? [['ECHO']] : []),
    ]
    return {
      state,
      answered: [...own.map(words => Args.ofList(words)), ...requests.parsed(requests.openTransaction())],
      unanswered: first === null ? unanswered : unanswered.with(0, Args.ofList(first)),
      incomplete: requests.incomplete(),
      muted: replies.muting.count,
    }
  }

  restore(upstream: Upstream, usesTls: boolean, wasLive: boolean): void {
    const { replies, requests, state } = this
    const load = upstream.knowsProxies ? ['PROXY', 'SCRIPT'] : ['SCRIPT', 'LOAD']
    const own: Words[] = [
      // The proxy's certificate may have logged the connection in.
      ...(!upstream.knowsProxies && usesTls ? [['RESET']] : []),
      ...state.logins(),
      ...(upstream.knowsProxies ? [] : [['HELLO']]),
      ...(wasLive ? [...state.scripts].map(source => [...load, source]) : []),
      ...state.requests(requests.multi > 0 ? requests.multi - 1 : requests.answered),
      ...(requests.multi > 0 ? [['MULTI']] : []),
    ]
    replies.awaitedOwn = own.length
    upstream.ask(own)
  }

  /** Only after MULTI has succeeded: otherwise these would run. If one is refused now, EXEC says so. */
  requeue(upstream: Upstream): void {
    const { replies, requests } = this
    // A request without its argument spoils the transaction.
    const own = replies.isDoomed ? [['ECHO']] : []
    replies.awaitedOwn = own.length + requests.answered - requests.multi
    upstream.ask(own, requests.openTransaction())
  }

  /** Takes the replies to either step: why this server cannot serve now, and what it has refused for good. */
  result(): { passing: string | undefined; refusal: string | undefined } {
    const own = this.replies.own.splice(0)
    const passing = own.find(reply => PASSING.test(reply))
    return {
      passing: passing && (passing.startsWith('-') ? passing.slice(1, -2) : 'it is a replica'),
      refusal: own.find(reply => REFUSAL.test(reply))?.slice(1, -2),
    }
  }

  /** The client's requests follow. @param hasWaited this is not the session's first connection */
  start(upstream: Upstream, hasWaited: boolean): void {
    const { requests } = this
    const { answered, next } = requests
    const own: Words[] = []
    if (upstream.knowsProxies)
      own.push(['PROXY', 'START', String(answered), this.state.isWatching ? 'WATCHED' : 'CLEAN'])
    if (hasWaited && next?.number === this.blocking) {
      const waitedMs = this.clock.now() - this.blockingAt
      if (upstream.knowsProxies && readsFromNow(next))
        own.push(['PROXY', 'WAITED', String(Math.floor(waitedMs))])
      own.push(resumed(next, waitedMs))
      requests.skip()
    }
    upstream.ask(own)
  }
}
