/**
 * A connection on which a proxy relays one client. With quorum writes it numbers the requests and keeps their
 * replies. Requests that run one after the other form a *batch*: one transaction of the log, whose last
 * command is the record with their replies. So a write and its reply are committed together, or neither is.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState, type ProxiedClient } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import {
  type Attachment,
  FAREWELL,
  READS_AFTER,
  RECORDED_REPLY_MAX,
  REPLICATES,
} from '../../../shared/resp/proxy-protocol.ts'
import { NOTHING } from '../../log/commit.ts'
import { MISSING, Replies } from '../../log/session-table.ts'
import type { Server } from '../server.ts'
import type { ProxyLinks } from './proxy-links.ts'

const { blocked, closeAfterReply, postponed, replying } = clientState
// In the bundle, a name from the server's main part is a getter.
const { admin, noscript } = flagBit
const REPLY_ROOM = RECORDED_REPLY_MAX + 1024

/** The flags of commands that may add to the log; those that run scripts have the last one. */
export const MAY_LOG: number = flagBit.write | flagBit.may_replicate | flagBit.no_mandatory_keys
/** A replica applies a transaction in one step, so a batch ends at this size. */
const BATCH_BYTES = 64 * 1024
/** Another server will not say these, nor will this one for long. */
const PASSING_ERROR = /^(LOADING|NOREPLICAS No quorum)/

export class ProxyLink implements ProxiedClient {
  readonly attempt: number
  readonly isLocal: boolean
  private readonly links: ProxyLinks
  private readonly server: Server
  private readonly client: Client
  private readonly id: string
  private readonly setId: string
  private readonly historyId: string
  /** False while the proxy sets the connection up, and without quorum writes. */
  private records = false
  /** It closes because of the server's role, which does not end the session. */
  private isMoved = false
  /** The proxy passes its bytes on unread. */
  private isRaw = false
  /** Those that are neither logged nor acknowledged. */
  private readonly replies = new Replies()
  private acked = 0
  /** The bytes so far of the reply that is being made, or `MISSING`; -1 between requests. */
  private size = -1
  /** Where the next part of that reply begins in the server's writer. */
  private from = 0
  private made = 0
  /** The end of the log when the batch began, -1 without one; and after its last write. */
  private batchAt = -1
  private wroteTo = 0
  /** The number of that write, and the bytes of `replies` up to it. */
  private lastWrite = 0
  private sizeToLog = 0

  constructor(links: ProxyLinks, client: Client, id: string, { attempt }: Attachment, isLocal: boolean) {
    this.attempt = attempt
    this.isLocal = isLocal
    this.links = links
    this.server = links.server
    this.client = client
    this.id = id
    this.setId = links.reign.setId()
    this.historyId = links.reign.historyId()
  }

  /** Another server may have led meanwhile, and have run what still waits in this connection. */
  isStale(): boolean {
    const { reign } = this.links
    return this.setId !== reign.setId() || (this.setId !== '' && this.historyId !== reign.historyId())
  }

  takes(args: Args): boolean {
    if (this.size >= 0) this.complete(false)
    if (args.len[0] === 5 && args.argc > 1 && args.is(0, 'PROXY') && this.obeys(args)) return true
    if (!this.records) return false
    if (this.batchAt < 0) this.replies.trim(this.acked)
    if (this.replies.bytes.buf.length > 4 * BATCH_BYTES) this.replies.bytes.shrink()
    this.replies.bytes.extend(2)
    this.size = 0
    this.beginPart()
    return false
  }

  /** The proxy's own requests, which have neither a number nor a reply. */
  private obeys(args: Args): boolean {
    const acked = args.integer(1)
    if (acked >= 0) {
      this.acked = acked
      return true
    }
    const starts = args.is(1, 'START') && args.argc === 4 && args.integer(2) >= 0
    if (!starts && !args.is(1, 'END')) return false
    this.seal()
    this.records = starts && this.setId !== ''
    this.acked = starts ? args.integer(2) : 0
    this.replies.restart(this.acked)
    if (!starts) this.links.end(this.id)
    else if (args.is(3, 'WATCHED')) this.client.set(clientState.dirtyCas)
    return true
  }

  turnsAway(verdict: string | { error: string }, isWaiting: boolean): boolean {
    if (!this.isStale() && (typeof verdict === 'string' || !PASSING_ERROR.test(verdict.error))) return false
    // A wait is ended by its owner, and the request comes here again.
    if (!isWaiting) this.dismiss()
    return true
  }

  runs(entry: CommandEntry): void {
    if (!this.records) return
    const { propagation } = this.links
    const { end } = this.server.replicationLog
    const isExec = (entry.flags & noscript) !== 0 && entry.name === 'exec'
    if (isExec ? this.client.queue?.some(each => isPrivate(each.entry)) : isPrivate(entry)) this.omit()
    // A command without keys may look at the log, save, or change the role.
    if (!entry.keys.any || end - this.batchAt > BATCH_BYTES) this.seal()
    if (propagation.inTransaction || ((entry.flags & MAY_LOG) === 0 && !isExec)) return
    propagation.beginBatch()
    this.batchAt = this.wroteTo = end
  }

  beginPart(): void {
    if (this.size < 0) return
    const { reply } = this.server
    reply.ensure(REPLY_ROOM)
    this.from = reply.pos
    this.made = reply.made
  }

  readsAfter(ids: string): void {
    if (this.isRaw) return
    this.server.reply.raw(latin1Bytes(`${READS_AFTER}${ids}\r\n`))
    this.beginPart()
  }

  endPart(): void {
    const { client } = this
    const entry = client.lastCommand
    if (entry !== null && (entry.flags & admin) !== 0) this.isRaw ||= REPLICATES.test(entry.name)
    if (this.size < 0) return
    const { clients, replicationLog, reply } = this.server
    if (reply.made !== this.made || client.has(replying)) this.omit()
    else this.add(reply.buf, this.from, reply.pos)
    this.from = reply.pos
    if (!client.has(blocked | postponed)) return this.complete(true)
    const hasWritten = this.batchAt >= 0 && replicationLog.end !== this.wroteTo
    // It has had its effect, and its reply will come too late for the record.
    if (hasWritten && this.isAtWork() && clients.suspended !== client) this.complete(false)
  }

  answered(reply: Uint8Array): void {
    if (this.size < 0) return
    this.add(reply, 0, reply.length)
    this.complete(true)
  }

  private add(buf: Uint8Array, from: number, to: number): void {
    if (this.size + to - from > RECORDED_REPLY_MAX) return this.omit()
    this.replies.bytes.append(buf, from, to)
    this.size += to - from
  }

  private omit(): void {
    if (this.size < 0 || this.size === MISSING) return
    this.replies.bytes.end -= this.size
    this.size = MISSING
  }

  private complete(isWhole: boolean): void {
    if (!isWhole || this.size === 0) this.omit()
    const { replies, size } = this
    const { bytes } = replies
    const { end } = this.server.replicationLog
    bytes.buf.view.setUint16(bytes.end - 2 - (size === MISSING ? 0 : size), size)
    replies.last++
    this.size = -1
    if (this.batchAt < 0) return
    if (end !== this.wroteTo) {
      this.wroteTo = end
      this.lastWrite = replies.last
      this.sizeToLog = bytes.length
    }
    if (bytes.length > BATCH_BYTES || !this.client.lastCommand?.keys.any) this.seal()
  }

  seal(): void {
    const { client, links, replies, sizeToLog } = this
    const { clients, replicationLog } = this.server
    if (this.batchAt < 0 || clients.suspended === client) return
    if (sizeToLog > 0) {
      if (replicationLog.active) links.log(this.id, this.acked, replies, sizeToLog)
      replies.bytes.drop(sizeToLog)
      replies.first = this.lastWrite + 1
    }
    links.propagation.commit()
    if (replicationLog.end !== this.batchAt) client.logged = replicationLog.end
    this.batchAt = -1
    this.sizeToLog = 0
  }

  /** Whether it waits in a command that goes on without it, unlike BLPOP or WAIT. */
  private isAtWork(): boolean {
    const { lastCommand } = this.client
    if (!this.client.has(blocked) || lastCommand === null) return false
    return (lastCommand.flags & flagBit.blocking) === 0 && !lastCommand.name.startsWith('wait')
  }

  dismiss(): void {
    this.links.waiting.dismissals.add(this.client)
  }

  moves(): void {
    this.isMoved ||= !this.client.has(closeAfterReply)
  }

  sayFarewell(): void {
    if (!this.isMoved || this.isAtWork()) return
    this.client.awaited = NOTHING
    this.client.transport.send(latin1Bytes(FAREWELL), 0, FAREWELL.length)
  }

  fence(): void {
    this.disconnected()
    this.server.close(this.client, true)
  }

  disconnected(): void {
    const { client, id, links } = this
    if (links.open.get(id) !== this) return
    links.open.delete(id)
    const isKilled = client.cutAt !== 0 || client.has(closeAfterReply)
    if (isKilled && !this.isMoved && client.lastCommand?.name !== 'quit') links.noteKilled(id)
  }
}

/** Whether its reply may show secrets that a reader of the log has no right to. */
function isPrivate({ flags, name }: CommandEntry): boolean {
  return (flags & admin) !== 0 || ((flags & noscript) !== 0 && name === 'acl|genpass')
}
