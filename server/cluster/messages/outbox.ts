/**
 * A proxy's script or transaction may publish at another shard than that of slot 0, where the subscribers
 * are. Such a message is an entry of this shard's metadata until the other has logged it (`inbox.ts`), so it
 * survives a failover on either side.
 *
 * An entry's name is `<series> <number>`. Each leader draws a new series, so no name is used twice, even if a
 * failover has lost entries. Only one batch is on its way at a time, and it begins with the oldest entry.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { logsMessages } from '../../engine/admission/quiet-log.ts'
import type { Engine } from '../../engine/engine.ts'
import { ENTRY_BYTES_MAX } from '../../engine/metadata/metadata.ts'
import type { Server } from '../../engine/server.ts'
import { packWords } from '../../log/control-records.ts'
import type { Cluster } from '../cluster.ts'
import type { GossipNode, Link } from '../core/state.ts'
import { CommitQueue } from './commit-queue.ts'

const KIND = 'outbox'
/** A batch ends with the entry that fills it. */
const BATCH_BYTES = 256 * 1024
/** A batch without a receipt is sent again after this time, or later if it is large. */
const RESEND_MS = 50
const RESENT_BYTES_PER_MS = 1000

/** The value has these words: the shard that it is for, the wall clock, the channel and the text. */
type Entry = readonly [name: string, value: string]

export class Outbox {
  /** Committed and without a receipt. They are sent even after this node has stopped leading. */
  private readonly queue: Entry[] = []
  /** The names that have a receipt, and are still in the metadata. */
  private readonly settled: string[] = []
  private sent: { readonly link: Link; readonly resendAt: number } | null = null
  private ledIn = ''
  private series = ''
  private last = 0
  private readonly uncommitted: CommitQueue
  private readonly engine: Engine
  private readonly server: Server
  private readonly cluster: Cluster

  constructor(engine: Engine, cluster: Cluster) {
    this.engine = engine
    this.server = engine.server
    this.cluster = cluster
    this.uncommitted = new CommitQueue(engine)
  }

  /** The primary of slot 0, unless it is known to be Redis or Valkey, which have no inbox. */
  private get home(): GossipNode | null {
    const owner = this.cluster.topology.owner(0)
    return owner?.claim && owner.claim.wallMs === undefined ? null : owner
  }

  private get wallMs(): string {
    return String(Math.floor(this.server.parts.clock.wallUs() / 1000))
  }

  /** False if the message cannot take this way. */
  add(channel: Uint8Array, text: Uint8Array): boolean {
    const { home, server } = this
    if (home === null || this.cluster.topology.staysInOurShard(0) || !logsMessages(server)) return false
    if (channel.length + text.length > ENTRY_BYTES_MAX || !this.lead()) return false
    const value = packWords([home.shardId, this.wallMs, channel, text]).toString('latin1')
    const entry: Entry = [`${this.series} ${++this.last}`, value]
    if (server.metadata.set(KIND, ...entry) !== null) return false
    this.enqueue(entry)
    return true
  }

  /** Whether this node leads. A new leader first takes over the entries of its predecessors. */
  private lead(): boolean {
    const { authority, metadata, random } = this.server
    if (!authority.leads) return false
    const historyId = this.engine.proxyLinks.reign.historyId()
    if (historyId === this.ledIn) return true
    const inherited = metadata.entries(KIND).sort(([a], [b]) => numberIn(a) - numberIn(b))
    this.ledIn = historyId
    this.series = random.hex(16)
    this.last = numberIn(inherited.at(-1)?.[0] ?? '')
    for (const entry of inherited) this.enqueue(entry)
    return true
  }

  private enqueue(entry: Entry): void {
    this.uncommitted.add(() => {
      this.queue.push(entry)
      if (this.queue.length === 1) this.send()
    })
  }

  private send(): void {
    const { cluster, home, queue, sent } = this
    if (home === null || queue.length === 0) return
    // After a restart, it is not known yet what that node is.
    if (home.claim === null && home !== cluster.topology.myself) return
    const link = home.outbound
    if (sent?.link === link && cluster.now() < sent.resendAt) return
    let [bytes, count] = [0, 0]
    while (count < queue.length && bytes < BATCH_BYTES) bytes += queue[count++]![1].length
    this.sent = link && { link, resendAt: cluster.now() + RESEND_MS + bytes / RESENT_BYTES_PER_MS }
    cluster.relay(home, 'batch', latin1Bytes(this.wallMs), packWords(queue.slice(0, count).flat()))
  }

  /** The inbox has committed the entries up to that of this name. */
  hearReceipt(name: Uint8Array): void {
    const last = latin1(name)
    const count = this.queue.findIndex(([each]) => each === last) + 1
    if (count === 0) return
    for (const [each] of this.queue.splice(0, count)) this.settled.push(each)
    this.sent = null
    this.send()
  }

  cron(): void {
    const { server, settled } = this
    if (server.busy !== null) return
    // A successor sends these again, and deletes them itself.
    if (!this.lead()) settled.length = 0
    else if (server.authority.may('write'))
      for (const name of settled.splice(0)) server.metadata.delete(KIND, name)
    this.uncommitted.release()
    this.send()
  }
}

/** 0 for a malformed name. */
export function numberIn(name: string): number {
  return Number(name.split(' ')[1]) || 0
}
