/**
 * Tells a proxy where its client's last write is in the log, if that was answered without a quorum. The next
 * primary then knows whether the client has lost anything. That note follows the replies and may be lost
 * alone, so another one before them says that it is due.
 */
import { digits } from '../../../shared/bytes/integer.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { MAY_WRITE, REPLICATES, WROTE } from '../../../shared/resp/proxy-protocol.ts'
import type { ProxyLinks } from './proxy-links.ts'
import { isAtWork, MAY_LOG } from './recorder.ts'

const NOTE = latin1Bytes(WROTE)
const ANNOUNCEMENT = latin1Bytes(MAY_WRITE)
const UNTIMELY = clientState.replying | clientState.closeAfterReply
// In the bundle, a name from the server's main part is a getter.
const { admin } = flagBit

export class LastWrite {
  /** At first from an earlier primary. That is restated in our history, since later ones may forget its. */
  private offset: number
  /** What the proxy was last told. */
  private toldOffset = 0
  private historyId = ''
  private isAnnounced = false
  /** No note may stand within a reply. */
  private isRunning = false
  /** The last write was made without a log, so no offset stands for it, and the note stays due. */
  private isUnlogged = false
  private readonly links: ProxyLinks
  private readonly client: Client

  constructor(links: ProxyLinks, client: Client, inherited: number) {
    this.links = links
    this.client = client
    this.offset = inherited
  }

  private get isConfirmed(): boolean {
    return this.links.server.confirmation.commit.rule?.applies(this.client) === true
  }

  /** Before a command's reply. Returns whether it has written a line, and taken the writer's tap off. */
  runs(entry: CommandEntry): boolean {
    this.isRunning = true
    if (this.isConfirmed) return false
    // This command may change how the client's writes are confirmed.
    this.advance()
    if (!mayWrite(entry)) return false
    const { replicationLog, reply } = this.links.server
    this.isUnlogged ||= !replicationLog.active
    if (this.isAnnounced) return false
    this.isAnnounced = true
    reply.tap = null
    reply.raw(ANNOUNCEMENT)
    this.client.link!.overhead.bytesOut += ANNOUNCEMENT.length
    return true
  }

  ran(): void {
    this.isRunning = false
  }

  private advance(): void {
    if (this.client.logged <= this.offset) return
    this.offset = this.client.logged
    this.isUnlogged = false
  }

  /** After the client's replies. */
  tell(): void {
    const { client } = this
    const { reign, server } = this.links
    if (this.isAnnounced || !this.isConfirmed) this.advance()
    if (this.offset === this.toldOffset && !this.isAnnounced) return
    if (this.isUnlogged || this.isRunning || client.has(UNTIMELY) || isAtWork(client)) return
    const historyId = this.offset > this.toldOffset ? reign.historyId() : this.historyId
    const note = historyId === this.historyId ? NOTE : latin1Bytes(WROTE + historyId)
    server.reply.raw(note)
    server.reply.integer(this.offset)
    client.link!.overhead.bytesOut += note.length + digits(this.offset) + 3
    this.historyId = historyId
    this.toldOffset = this.offset
    this.isAnnounced = false
  }
}

/** Changes of users and shared settings are in the log too. */
function mayWrite({ flags, name }: CommandEntry): boolean {
  return (flags & admin) === 0 ? (flags & MAY_LOG) !== 0 || name === 'exec' : !REPLICATES.test(name)
}
