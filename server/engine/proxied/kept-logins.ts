/**
 * As in Redis, a connection outlasts the password that it has given. Behind a proxy it also outlasts its
 * server, and the next one would refuse that password. So a primary notes in the metadata which sessions are
 * logged in with one that is gone, and any primary takes it from these sessions alone.
 */
import { couldLogInAgain, proofOf } from '../../../shared/acl/log-in.ts'
import { hashOf, type User } from '../../../shared/acl/user.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { Server } from '../server.ts'

/** An entry has the session's ID as its name. */
const KIND = 'kept-login'
const REVIEW_MS = 1000
/** The entry of a session that has not come back outlasts so many reviews: the usual `hold-timeout`. */
const ABSENCES_MAX = 30

export interface OpenSession {
  readonly client: Client
  readonly secret: string
}

/** No file has the session's secret, so nobody can test passwords against it. */
function entryFor(secret: string, user: string, proof: string): string {
  return `${user} ${hashOf(latin1Bytes(`${secret} ${proof}`))}`
}

export class KeptLogins {
  private readonly server: Server
  private reviewedUsers: unknown = null
  private reviewedAt = 0
  private absences = new Map<string, number>()
  /** When `cron` has first seen each. A change replaces a user. */
  private readonly seenAt = new WeakMap<User, number>()
  private seenUsers: unknown = null

  constructor(server: Server) {
    this.server = server
  }

  /** @param proof see `proofOf` */
  admits(id: string, secret: string, user: string, proof: string): boolean {
    const { host, metadata } = this.server
    const entry = metadata.get(KIND, id)
    return entry !== undefined && !!host.users.get(user)?.enabled && entry === entryFor(secret, user, proof)
  }

  /**
   * For a session that has no entry here, because it has logged in at another shard. It gets one. If the user
   * is here as it was at that time, the password has not been removed since: it was wrong here already.
   */
  admitsOnTrust(name: string, loginAt: number): boolean {
    const user = this.server.host.users.get(name)
    this.reviewedUsers = null
    return !!user?.enabled && (this.seenAt.get(user) ?? loginAt) >= loginAt
  }

  /** Both are by the IDs of sessions. */
  cron(open: ReadonlyMap<string, OpenSession>, killed: ReadonlySet<string>): void {
    const { authority, host, keyspace, metadata } = this.server
    const users = host.users.snapshot()
    if (users !== this.seenUsers)
      for (const user of users.values()) this.seenAt.getOrInsert(user, keyspace.state.steadyNow)
    this.seenUsers = users
    const isDue = metadata.count(KIND) > 0 && keyspace.state.steadyNow - this.reviewedAt >= REVIEW_MS
    if (users === this.reviewedUsers && !isDue) return
    if (!authority.may('write')) return
    for (const [id, session] of users === this.reviewedUsers ? [] : open) this.note(id, session)
    this.prune(open, killed, isDue ? 1 : 0)
    this.reviewedUsers = users
    if (isDue) this.reviewedAt = keyspace.state.steadyNow
  }

  private needsEntry(client: Client): boolean {
    const { sharedUsers, users } = this.server.host
    const user = users.get(client.user)
    if (!user?.enabled || client.has(clientState.unauthenticated)) return false
    return !couldLogInAgain(client, user, sharedUsers)
  }

  private note(id: string, { client, secret }: OpenSession): void {
    if (!this.needsEntry(client)) return
    const entry = entryFor(secret, client.user, proofOf(client))
    if (this.server.metadata.get(KIND, id) !== entry) this.server.metadata.set(KIND, id, entry)
  }

  private prune(open: ReadonlyMap<string, OpenSession>, killed: ReadonlySet<string>, reviews: number): void {
    const { host, metadata } = this.server
    const before = this.absences
    this.absences = new Map()
    for (const [id, entry] of metadata.entries(KIND)) {
      const [user = ''] = entry.split(' ')
      const client = open.get(id)?.client
      if (client?.user === user && this.needsEntry(client)) continue
      const absences = (before.get(id) ?? 0) + reviews
      if (absences > ABSENCES_MAX || killed.has(id) || !host.users.get(user)?.enabled)
        metadata.delete(KIND, id)
      else this.absences.set(id, absences)
    }
  }
}
