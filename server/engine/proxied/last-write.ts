/**
 * Tells a proxy where its client's last write is in the log, if that was answered without a quorum. The next
 * primary then knows whether the client has lost anything.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { WROTE } from '../../../shared/resp/proxy-protocol.ts'
import type { ProxyLinks } from './proxy-links.ts'
import { isAtWork } from './recorder.ts'

const NOTE = latin1Bytes(WROTE)
const UNTIMELY = clientState.replying | clientState.closeAfterReply

export class LastWrite {
  /** What the proxy was last told. */
  private offset = 0
  private historyId = ''
  private readonly links: ProxyLinks
  private readonly client: Client
  /** From an earlier primary. It is restated in our history, since later ones may forget that one. */
  private readonly inherited: number

  constructor(links: ProxyLinks, client: Client, inherited: number) {
    this.links = links
    this.client = client
    this.inherited = inherited
  }

  /** After the client's replies. */
  tell(): void {
    const { client } = this
    const { reign, server } = this.links
    const offset = Math.max(
      this.inherited,
      server.confirmation.commit.rule?.applies(client) ? 0 : client.logged,
    )
    if (offset <= this.offset || client.has(UNTIMELY) || isAtWork(client)) return
    const historyId = reign.historyId()
    server.reply.raw(historyId === this.historyId ? NOTE : latin1Bytes(WROTE + historyId))
    server.reply.integer(offset)
    this.historyId = historyId
    this.offset = offset
  }
}
