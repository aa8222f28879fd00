/**
 * Keeps the replies of a proxy's connection, with quorum writes. Requests that run one after the other form a
 * *batch*: one transaction of the log, whose last command is the trailer with their replies. So a write and
 * its reply are committed together, or neither is.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { RECORDED_REPLY_MAX } from '../../../shared/resp/proxy-protocol.ts'
import type { ReplyTap } from '../../../shared/resp/reply-writer.ts'
import { MISSING, RELEASED_MIN, Replies, SMALL_REPLIES_MAX } from '../../log/session-table.ts'
import type { Server } from '../server.ts'
import { BATCH_BYTES } from './batch.ts'
import type { ProxyLinks } from './proxy-links.ts'
import { SOURCES } from './sources.ts'
import { Spool } from './spool.ts'

const { blocked, multi, postponed, replying } = clientState
// In the bundle, a name from the server's main part is a getter.
const { admin, no_mandatory_keys: isScript, noscript, readonly } = flagBit

/** The flags of commands that may add to the log; those that run scripts have the last one. */
export const MAY_LOG: number = flagBit.write | flagBit.may_replicate | flagBit.no_mandatory_keys
/** From this size a reply goes to the spool, instead of into the trailer. */
const LARGE = 256
/** The most that is kept of one read's reply, and of all. A write waits until the proxy has the others. */
const READ_MAX = 64_000
const READS_MAX = 2 << 20
/** The part of the clients' budget that the reads of all sessions may take. */
const SPOOLED_SHARE = 1 / 8
/** After so many requests without a write, or `READS_MAX`, one wait costs less than to keep their replies. */
const READS_IN_A_ROW = 2048
/** It also waits rather than log so much of earlier replies, or add to so much that the replicas keep. */
const LITERAL_MAX = 8 * 1024
const LOGGED_MAX = 4 << 20
const FINGERPRINTS_MAX = 256
const [BETWEEN, OMITTED] = [-1, -2]

export class Recorder implements ReplyTap {
  acked: number
  /** Whether the running request may write, so that its reply has to be made at once. */
  mayWrite = false
  /** That of the running request, or 0. */
  fingerprint = 0
  private readonly links: ProxyLinks
  private readonly server: Server
  private readonly client: Client
  private readonly id: string
  /** Those that are neither logged nor acknowledged. */
  private readonly replies = new Replies()
  private readonly spool: Spool
  /** The number of the last reply that was not kept. */
  private omitted = 0
  /** The number of the last request that may write, and whether it has done so. */
  private tried: number
  private didWrite = true
  /** The bytes of large replies since. */
  private readBytes = 0
  /** The bytes so far of the reply that is being made, which end the spool. */
  private size = BETWEEN
  /** Where the next part of that reply begins in the server's writer. */
  private from = 0
  /** The end of the log when the batch began, -1 without one; and after its last write. */
  private batchAt = -1
  private wroteTo = 0
  /** The number of that write, and the bytes of `replies` up to it. */
  private lastWrite = 0
  private sizeToLog = 0
  /** Those of the writes that the client has sent without waiting for each other's replies. */
  private readonly fingerprints: number[] = []

  constructor(links: ProxyLinks, client: Client, id: string, answered: number) {
    this.acked = this.tried = answered
    this.links = links
    this.server = links.server
    this.client = client
    this.id = id
    this.spool = new Spool(links, id)
    this.replies.restart(answered)
  }

  /** The next request has come: the last one has had its reply, if not in a way that we saw. */
  settle(): void {
    if (this.size !== BETWEEN) this.complete(false)
  }

  acknowledge(answered: number): void {
    this.acked = Math.max(this.acked, Math.min(answered, this.replies.last))
    this.spool.trim(this.acked)
  }

  /** Whether this command had better wait until the proxy has all earlier replies. */
  shouldWait(entry: CommandEntry): boolean {
    const { acked, replies, spool } = this
    if (
      acked === replies.last ||
      !(isExec(entry) || ((entry.flags & MAY_LOG) !== 0 && !this.client.has(multi)))
    )
      return false
    if (this.omitted > acked || spool.loggedBytes > LOGGED_MAX) return true
    if (this.batchAt < 0) replies.trim(acked)
    if (replies.bytes.length > SMALL_REPLIES_MAX / 2) return true
    if (spool.bytes.length <= LITERAL_MAX) return false
    const isLikely = isExec(entry)
      ? this.client.queue?.some(each => this.isLikely(each.entry))
      : this.isLikely(entry)
    return isLikely === true && spool.literalBytes() > LITERAL_MAX
  }

  /** A pipeline of scripts that only read should not wait for each of them. */
  private isLikely({ flags }: CommandEntry): boolean {
    return (flags & isScript) === 0 ? (flags & MAY_LOG) !== 0 : (flags & readonly) === 0 && this.didWrite
  }

  begin(): void {
    assert(this.size === BETWEEN, 'requests follow each other')
    if (this.batchAt < 0) this.replies.trim(this.acked)
    this.size = 0
    this.beginPart()
  }

  runs(entry: CommandEntry): void {
    const { batch } = this.links
    if (isExec(entry) ? this.client.queue?.some(each => isPrivate(each.entry)) : isPrivate(entry)) this.omit()
    // A command without keys may look at the log, save, or change the role. A script may be suspended.
    const isApart = (entry.flags & isScript) !== 0 && (batch.hasWriters || this.batchAt < 0)
    if (!entry.keys.any || isApart || batch.isFull) this.endBatch()
    this.mayWrite = (entry.flags & MAY_LOG) !== 0 || isExec(entry)
    if (this.mayWrite) this.tried = this.replies.last + 1
    if (!this.mayWrite || !batch.enter()) return
    if (this.fingerprints.length > 0 && this.client.logged <= this.server.confirmation.commit.offset)
      this.fingerprints.length = 0
    this.batchAt = this.wroteTo = this.server.replicationLog.end
  }

  /** See `ProxiedClient`. */
  ran(entry: CommandEntry, args: Args, size: number): void {
    if (size >= LARGE && size <= RECORDED_REPLY_MAX && this.size >= 0 && SOURCES.has(entry.name))
      this.noteSources(entry, args, size)
    if (this.links.ctx.dirty > 0 && this.batchAt >= 0) this.spool.precede(this.replies.last + 1)
  }

  private noteSources(entry: CommandEntry, args: Args, size: number): void {
    const { reply } = this.server
    const { bytes } = this.spool
    if (this.links.ctx.inScript) return this.spool.note(entry, args, reply.captured(), -1)
    this.collect()
    if (this.size >= size)
      this.spool.note(entry, args, bytes.buf.subarray(bytes.end - size, bytes.end), this.size - size)
  }

  beginPart(): void {
    if (this.size === BETWEEN) return
    const { reply } = this.server
    this.from = reply.pos
    reply.tap = this
  }

  spills(buf: Uint8Array, end: number): void {
    this.add(buf, this.from, end)
    this.from = 0
  }

  private collect(): void {
    const { reply } = this.server
    if (reply.tap !== this || this.client.has(replying)) this.omit()
    else this.add(reply.buf, this.from, reply.pos)
    this.from = reply.pos
  }

  endPart(): void {
    if (this.size === BETWEEN) return
    const { client } = this
    const { clients, reply } = this.server
    const size = reply.pos - this.from
    const isAtHand = this.size === 0 && reply.tap === this && !client.has(blocked | postponed | replying)
    if (isAtHand && size > 0 && size < LARGE) {
      reply.tap = null
      this.replies.add(reply.buf, this.from, size)
      return this.count(0)
    }
    this.collect()
    reply.tap = null
    if (!client.has(blocked | postponed)) return this.complete(true)
    // It has had its effect, and its reply will come too late for the trailer.
    if (this.hasWritten && isAtWork(client) && clients.suspended !== client) this.complete(false)
  }

  answered(reply: Uint8Array): void {
    if (this.size === BETWEEN) return
    this.add(reply, 0, reply.length)
    this.complete(true)
  }

  private add(buf: Uint8Array, from: number, to: number): void {
    if (this.size < 0 || to <= from) return
    const size = this.size + to - from
    if (size >= LARGE && !this.keeps(size, this.mayWrite)) return this.omit()
    this.spool.bytes.append(buf, from, to)
    this.size = size
  }

  private keeps(size: number, isOfWrite: boolean): boolean {
    if (isOfWrite) return size <= RECORDED_REPLY_MAX
    const { budget, spooled } = this.server.buffers
    const isMuch = this.readBytes > READS_MAX || (budget > 0 && spooled > budget * SPOOLED_SHARE)
    if (isMuch || this.replies.last - this.tried > READS_IN_A_ROW) return false
    return size <= READ_MAX && this.spool.bytes.length <= READS_MAX
  }

  omit(): void {
    if (this.size < 0) return
    this.spool.bytes.dropLast(this.size)
    this.size = OMITTED
  }

  /** Whether the running request has added to the log. */
  private get hasWritten(): boolean {
    return this.batchAt >= 0 && this.server.replicationLog.end !== this.wroteTo
  }

  /** For a reply that has gone through the spool. */
  private complete(isWhole: boolean): void {
    const { bytes } = this.spool
    if (!isWhole || this.size === 0 || (this.size >= LARGE && !this.keeps(this.size, this.hasWritten)))
      this.omit()
    const { replies, size } = this
    const isSmall = size > 0 && size < LARGE
    replies.add(bytes.buf, bytes.end - size, isSmall ? size : MISSING)
    if (isSmall) bytes.dropLast(size)
    if (size === OMITTED) this.omitted = replies.last
    this.count(size < LARGE ? 0 : size)
  }

  /** The request has its place in `replies`, and so many bytes of its reply stay in the spool. */
  private count(spooled: number): void {
    const { fingerprint, fingerprints, hasWritten, replies, spool } = this
    const { bytes } = replies
    const { replicationLog } = this.server
    spool.complete(replies.last, spooled, hasWritten)
    this.readBytes = this.mayWrite ? 0 : this.readBytes + spooled
    if (this.mayWrite) this.didWrite = hasWritten
    this.size = BETWEEN
    this.mayWrite = false
    this.fingerprint = 0
    if (this.batchAt < 0) return
    if (hasWritten) {
      if (fingerprint !== 0 && fingerprints.length < FINGERPRINTS_MAX) fingerprints.push(fingerprint)
      this.wroteTo = replicationLog.end
      this.lastWrite = replies.last
      this.sizeToLog = bytes.length
    }
    if (bytes.length > BATCH_BYTES || !this.client.lastCommand?.keys.any) this.endBatch()
  }

  /** @param isShared the batch stays open for the next session */
  endBatch(isShared = false): void {
    if (this.batchAt >= 0 && this.server.clients.suspended !== this.client) this.leaveBatch()
    if (!isShared) this.links.batch.close()
  }

  private leaveBatch(): void {
    const { client, links, replies, sizeToLog } = this
    const { replicationLog } = this.server
    if (sizeToLog > 0) {
      assert(
        replies.first <= this.lastWrite && sizeToLog <= replies.bytes.length,
        'a batch keeps its replies',
      )
      this.spool.flush()
      if (replicationLog.active) links.batch.add(this.id, this.acked, replies, sizeToLog, this.fingerprints)
      replies.bytes.drop(sizeToLog)
      replies.first = this.lastWrite + 1
    }
    links.batch.leave(replicationLog.end === this.batchAt ? null : client)
    this.batchAt = -1
    this.sizeToLog = 0
  }

  end(): void {
    this.spool.count(0)
    this.spool.bytes.release(0)
    this.replies.bytes.release(0)
  }

  /** Gives back the memory that a burst has left unused, and tells the members that no write is in doubt. */
  tidy(): void {
    const { spool } = this
    const isDue = spool.unreleasedBytes >= RELEASED_MIN || this.links.doubts.hasFingerprints(this.id)
    if (isDue && this.links.release(this.id, this.acked)) spool.unreleasedBytes = 0
    this.replies.bytes.shrink()
    spool.bytes.shrink()
  }
}

function isExec({ flags, name }: CommandEntry): boolean {
  return (flags & noscript) !== 0 && name === 'exec'
}

/** Whether it waits in a command that goes on without it, unlike BLPOP or WAIT. */
export function isAtWork(client: Client): boolean {
  const { lastCommand } = client
  if (!client.has(blocked) || lastCommand === null) return false
  return (lastCommand.flags & flagBit.blocking) === 0 && !lastCommand.name.startsWith('wait')
}

/** Whether its reply may show secrets that a reader of the log has no right to. */
function isPrivate({ flags, name }: CommandEntry): boolean {
  return (flags & admin) !== 0 || ((flags & noscript) !== 0 && name === 'acl|genpass')
}
