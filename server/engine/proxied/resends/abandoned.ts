/**
 * The requests that have run although their clients gave up on them, with their replies. They are kept in the
 * metadata for a few seconds, so that any primary can answer a resend, and only one.
 */
import { latin1, latin1Bytes } from '../../../../shared/bytes/text.ts'
import { hexDigest, hostOf } from '../../../../shared/resp/proxy-resends.ts'
import type { Server } from '../../server.ts'

/** An entry's name is its key, a blank, and what makes it unique. Its value is as in `keep`. */
const KIND = 'abandoned'
const KEPT_MS = 10_000

export interface Abandoned {
  /** When its client sent it, wall-clock ms; 0 if a connection of any age may resend it. */
  readonly sentAt: number
  /** The end of the log after the writes of its pipeline. */
  readonly offset: number
  /** Whether it was the last of them. */
  readonly isLast: boolean
  /** Empty if it is not known. */
  readonly reply: Uint8Array
}

/** What a request has in common with its resend. Offsets and replies are those of one sync set. */
export function keyOf(setId: string, addr: string, user: string, digest: string): string {
  return hexDigest(latin1Bytes(`${setId} ${hostOf(addr)} ${digest} ${user}`))
}

export class AbandonedRequests {
  private readonly server: Server
  /** The names of the entries by their keys, the oldest first. */
  private readonly names = new Map<string, Set<string>>()

  constructor(server: Server) {
    this.server = server
    for (const [name] of server.metadata.entries(KIND)) this.index(name)
    server.metadata.listen(KIND, names => {
      for (const name of names) this.index(name)
    })
  }

  get isEmpty(): boolean {
    return this.names.size === 0
  }

  private index(name: string): void {
    const key = name.split(' ')[0]!
    const names = this.names.getOrInsertComputed(key, () => new Set())
    if (this.server.metadata.get(KIND, name) !== undefined) names.add(name)
    else names.delete(name)
    if (names.size === 0) this.names.delete(key)
  }

  /** To keep the same request again changes nothing. A reply for which there is no room is left out. */
  keep(key: string, unique: string, { isLast, offset, reply, sentAt }: Abandoned): void {
    const { keyspace, metadata } = this.server
    const head = `${Math.round(keyspace.state.now)} ${Math.round(sentAt)} ${offset} ${Number(isLast)} `
    const name = `${key} ${unique}`
    if (metadata.set(KIND, name, head + latin1(reply)) !== null) metadata.set(KIND, name, head)
  }

  /** Removes and returns the oldest one with that key which was sent before that time. */
  take(key: string, before: number): Abandoned | null {
    const { metadata } = this.server
    for (const name of this.names.get(key) ?? []) {
      const value = metadata.get(KIND, name)!
      const head = value.split(' ', 4)
      const [, sentAt = 0, offset = 0, isLast] = head.map(Number)
      if (sentAt >= before) continue
      metadata.delete(KIND, name)
      return { sentAt, offset, isLast: isLast === 1, reply: latin1Bytes(value.slice(head.join().length + 1)) }
    }
    return null
  }

  /** Every second. */
  prune(): void {
    const { authority, keyspace, metadata } = this.server
    if (this.isEmpty || !authority.may('write')) return
    for (const [name, value] of metadata.entries(KIND))
      if (Math.abs(keyspace.state.now - Number.parseInt(value, 10)) > KEPT_MS) metadata.delete(KIND, name)
  }
}
