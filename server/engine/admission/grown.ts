/**
 * A deployment that has grown to shards serves no data any more (docs/internals/growth.md). Its primary holds
 * requests until that decision is committed. From then on clients get an error, and the sessions of proxies
 * are sent on.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import { isPeer } from '../../../shared/client/peers.ts'
import { type CommandEntry, flagBit, READS } from '../../../shared/command/entry.ts'
import type { Server } from '../server.ts'

const { blocked, master, replica, subscribed, tracking } = clientState
const DATA = READS | flagBit.write | flagBit.may_replicate | flagBit.pubsub
const GROWN = { error: "MASTERDOWN This deployment has moved to shards; connect to its proxy's URL" }

export class Grown {
  /** Whether the log has the decision, and whether this primary knows it to be committed. */
  isDecided = false
  isFinal = false
  /** The end of the log when this primary first saw the decision; -1 before. */
  private offset = -1
  private readonly server: Server

  constructor(server: Server, changed: () => void) {
    const { authority, metadata } = server
    this.server = server
    metadata.listen('growth', () => {
      this.isDecided = metadata.get('growth', 'moved') !== undefined
      this.isFinal = false
      this.offset = -1
      changed()
    })
    authority.onChange.push(() => (this.offset = -1))
  }

  /** Only if `isDecided`. Null if the request may go on. */
  verdict(client: Client, entry: CommandEntry, flags: number): 'postpone' | { error: string } | null {
    // Sentinels find each other by messages, and a session restores its subscriptions to get the last ones.
    const isExcused = isPeer(client) || (client.link !== null && entry.route === 'subscription')
    if ((flags & DATA) === 0 || client.has(master | replica) || isExcused) return null
    return this.isFinal || this.server.keyspace.state.isReplica ? GROWN : 'postpone'
  }

  /** Only if `isDecided`. Ends the connections that would otherwise wait for news in vain. */
  review(dismiss: (client: Client) => void): void {
    const { authority, clients, confirmation, keyspace, replicationLog } = this.server
    if (authority.state === 'primary') {
      if (this.offset < 0) this.offset = replicationLog.end
      this.isFinal ||= confirmation.commit.offset >= this.offset
    }
    if (!this.isFinal && !keyspace.state.isReplica) return
    for (const client of clients.byId.values()) {
      // A tool that waits in REPLCONF reads the history on this disk.
      const isWaiting = client.has(blocked) && client.lastCommand?.name !== 'replconf'
      if (client.link !== null) client.link.sendOn()
      else if (
        (isWaiting || client.has(subscribed | tracking)) &&
        !isPeer(client) &&
        !client.has(master | replica)
      )
        dismiss(client)
    }
  }
}
