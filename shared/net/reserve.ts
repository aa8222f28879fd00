/**
 * Places beyond `maxclients` for servers, sentinels and Holdfast's tools. Redis has none.
 *
 * A connection beyond the limit waits in the lobby until its first requests show that it is one of those, and
 * it has logged in as a user who may replicate or administer. Until then nothing runs but PING and the login.
 * Every other connection gets Redis's error, at its first request or after a short time.
 */
import { hasSentinelRights } from '../acl/sentinel-rights.ts'
import type { Users } from '../acl/users.ts'
import { type Client, clientState } from '../client/client.ts'
import { isSentinel } from '../client/peers.ts'
import type { Accepted, ConnectionEvents } from '../ports/network.ts'
import type { Timer, Timers } from '../ports/timers.ts'
import { SENTINEL_LIBRARY } from '../replication/hello.ts'
import type { Args } from '../resp/args.ts'
import { isKnock } from '../resp/knock.ts'
import { encodeRequest } from '../resp/request.ts'
import { BAD, REQUEST, RequestParser } from '../resp/request-parser.ts'
import type { ClientLimit } from './client-limit.ts'

/** For the first request, and from a first reply to the end of the login. */
const SILENT_MS = 1000
const LOGIN_MS = 2000
/** For the request after AUTH: peers send it at once, while applications wait for the reply. */
const AFTER_AUTH_MS = 50
/** What a connection may send while it is in the lobby. */
const REQUESTS_MAX = 16
const BYTES_MAX = 1024 * 1024
/** More than the peers of a node in the largest cluster. */
const PLACES = 4096

/** A connection that has become a client, and what takes its bytes. */
export interface Session {
  readonly client: Client
  readonly events: ConnectionEvents
}

export interface ReserveParts {
  readonly users: Users
  readonly timers: Timers
  readonly limit: ClientLimit
  /** Whether a replica that does not knock is expected from that host. It begins with an ordinary PING. */
  awaitsReplica(host: string | undefined): boolean
  /** Counts the connection, sends it the error and closes it. */
  turnAway(connection: Accepted): void
}

export class Reserve {
  readonly parts: ReserveParts
  taken = 0

  constructor(parts: ReserveParts) {
    this.parts = parts
  }

  /** Takes a connection for which `maxclients` has no place. `begin` makes it a client. */
  screen(connection: Accepted, begin: () => Session): void {
    new Applicant(this, connection, begin).enter()
  }
}

class Applicant {
  private readonly reserve: Reserve
  private readonly connection: Accepted
  private readonly begin: () => Session
  private readonly parser = new RequestParser()
  /** Requests that wait until it is known who has sent them. */
  private readonly held: Uint8Array[] = []
  private state: 'waiting' | 'admitted' | 'gone' = 'waiting'
  private isPeer = false
  private session: Session | null = null
  private leaveLobby: (() => void) | null = null
  private timer: Timer | null = null
  private requests = 0
  private bytes = 0

  constructor(reserve: Reserve, connection: Accepted, begin: () => Session) {
    this.reserve = reserve
    this.connection = connection
    this.begin = begin
  }

  enter(): void {
    const { connection } = this
    this.leaveLobby = this.reserve.parts.limit.lobby.enter(connection.fd, connection.remoteHost, () =>
      this.refuse(),
    )
    if (this.leaveLobby === null) return this.refuse()
    this.allow(SILENT_MS)
    connection.open({
      data: (chunk, n) => this.received(chunk, n),
      stalled: () => this.session?.events.stalled?.(),
      ended: () => this.state === 'admitted' && this.session!.events.ended?.() === true,
      closed: () => this.closed(),
    })
  }

  private received(chunk: Uint8Array, n: number): void {
    if (this.state === 'admitted') this.session!.events.data(chunk, n)
    else if (this.state === 'waiting') this.read(chunk, n)
  }

  private closed(): void {
    if (this.state === 'admitted') this.reserve.taken--
    this.become('gone')
    if (this.session === null) return
    this.reserve.parts.limit.beyond--
    this.session.events.closed()
  }

  private read(chunk: Uint8Array, n: number): void {
    const { parser } = this
    this.bytes += n
    if (this.bytes > BYTES_MAX) return this.refuse()
    parser.feed(chunk, n)
    while (this.state === 'waiting') {
      const found = parser.next()
      if (found === REQUEST && ++this.requests <= REQUESTS_MAX) this.consider(parser.args)
      else if (found === REQUEST || found === BAD) this.refuse()
      else return parser.retain()
    }
    const rest = parser.bytes.subarray(parser.kept() - parser.unparsed(), parser.kept())
    if (this.state === 'admitted' && rest.length > 0) this.run(Buffer.from(rest))
  }

  private consider(args: Args): void {
    const request = encodeRequest(Array.from({ length: args.argc }, (_, i) => args.view(i)))
    this.isPeer ||= isOfPeer(args)
    if (!this.isPeer) return this.considerStranger(args, request)
    for (const earlier of this.held.splice(0)) this.run(earlier)
    // Without a login the engine refuses the request, and so tells a tool that it needs one.
    const isHarmless = args.is(0, 'AUTH') || args.is(0, 'PING') || !this.isLoggedIn
    if (!isHarmless && !this.hasRights) return this.refuse()
    if (this.reserve.taken >= PLACES) return this.refuse()
    this.run(request)
    if (this.state !== 'waiting' || !this.hasRights) return
    this.reserve.taken++
    this.become('admitted')
  }

  private considerStranger(args: Args, request: Uint8Array): void {
    const isPing = args.is(0, 'PING') && this.requests === 1
    if (isPing && this.reserve.parts.awaitsReplica(this.connection.remoteHost)) this.run(request)
    else if (args.is(0, 'AUTH') || (isPing && this.parser.unparsed() > 0)) {
      this.held.push(request)
      if (this.session === null) this.allow(AFTER_AUTH_MS)
    } else this.refuse()
  }

  /** It is a client from its first reply on. */
  private get client(): Client {
    if (this.session === null) {
      this.session = this.begin()
      this.reserve.parts.limit.beyond++
      this.allow(LOGIN_MS)
    }
    return this.session.client
  }

  private get isLoggedIn(): boolean {
    return !this.client.has(clientState.unauthenticated)
  }

  private get hasRights(): boolean {
    const user = this.isLoggedIn ? this.reserve.parts.users.get(this.client.user) : undefined
    return (
      user !== undefined && (user.mayRun('psync') || user.mayRun('config|set') || hasSentinelRights(user))
    )
  }

  private run(bytes: Uint8Array): void {
    if (!this.client.has(clientState.closed)) this.session!.events.data(bytes, bytes.length)
  }

  /** After a stall, timers fire before the bytes that have arrived meanwhile are read. */
  private allow(ms: number): void {
    const { timers } = this.reserve.parts
    this.timer?.cancel()
    const timer = timers.after(ms, () => timers.soon(() => this.timer === timer && this.refuse()))
    this.timer = timer
  }

  private refuse(): void {
    this.become('gone')
    this.reserve.parts.turnAway(this.connection)
  }

  private become(state: 'admitted' | 'gone'): void {
    this.state = state
    this.leaveLobby?.()
    this.timer?.cancel()
    this.timer = null
  }
}

/** Whether a server, a sentinel or a tool begins like this, at once or after AUTH. */
function isOfPeer(args: Args): boolean {
  if (isKnock(args.text(0, 32)) || args.is(0, 'REPLCONF')) return true
  if (args.argc < 3) return false
  if (args.is(0, 'CLUSTER')) return args.is(1, 'SYNCSLOTS')
  if (!args.is(0, 'CLIENT')) return false
  const last = args.text(args.argc - 1, 64)
  if (args.is(1, 'SETINFO')) return last === SENTINEL_LIBRARY
  return args.is(1, 'SETNAME') && isSentinel({ name: last })
}
