/**
 * The primary of slot 0 logs the messages from the outboxes of other shards (`outbox.ts`) like its own. With
 * them it logs how far each series has come, so a batch that is sent again adds nothing, at any successor.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import { unpackWords } from '../../log/control-records.ts'
import { wrapMessage } from '../../log/optional-commands.ts'
import type { Publication } from '../bus/packet.ts'
import type { Cluster } from '../cluster.ts'
import type { GossipNode } from '../core/state.ts'
import { CommitQueue } from './commit-queue.ts'
import { numberIn } from './outbox.ts'

/** An entry is named after a series. Its value is the wall clock, a space, and the last number. */
const KIND = 'inbox'
/** This entry is written when a message is given up, so that the replicas learn of it too. */
const GAP = 'gap'
/** An older message is given up. It may come from a backup, and would surprise a subscriber of today. */
const AGE_MAX_MS = 60_000
const FORGOTTEN_MS = 60 * AGE_MAX_MS

export class Inbox {
  private readonly receipts: CommitQueue
  private readonly engine: Engine
  private readonly server: Server
  private readonly cluster: Cluster

  /** @param missed closes the subscribers that are there now */
  constructor(engine: Engine, cluster: Cluster, missed: () => void) {
    this.engine = engine
    this.server = engine.server
    this.cluster = cluster
    this.receipts = new CommitQueue(engine)
    const { metadata } = this.server
    metadata.listen(KIND, (names, isWhole) => {
      if (!isWhole && names.has(GAP) && metadata.get(KIND, GAP) !== undefined) missed()
    })
  }

  /** In a turn. A batch that cannot be logged now is ignored, because it comes again. */
  hearBatch({ channel, message }: Pick<Publication, 'channel' | 'message'>, sender: GossipNode): void {
    const { cluster, engine, server } = this
    const words = unpackWords(message)
    if (words === null || words.argc % 2 !== 0) return
    if (cluster.topology.owner(0) !== cluster.topology.myself || !server.authority.may('write')) return
    const oldestMs = Number(latin1(channel)) - AGE_MAX_MS
    const reached = new Map<string, number>()
    engine.proxyLinks.numberMessages()
    engine.propagation.begin()
    for (let i = 0; i < words.argc; i += 2) {
      const name = words.text(i)
      const series = name.split(' ')[0]!
      if (numberIn(name) <= (reached.get(series) ?? numberIn(server.metadata.get(KIND, series) ?? '')))
        continue
      reached.set(series, numberIn(name))
      if (!this.publish(unpackWords(words.view(i + 1)), oldestMs)) reached.set(GAP, 0)
    }
    for (const [series, number] of reached) this.note(series, number)
    engine.propagation.commit()
    const last = latin1Bytes(words.text(words.argc - 2))
    this.receipts.add(() => cluster.relay(sender, 'receipt', last, new Uint8Array()))
  }

  /**
   * False if it is given up. The shard that had slot 0 before may have delivered one that was meant for it.
   */
  private publish(value: Args | null, oldestMs: number): boolean {
    const { messageLog, parts, pubsub, replicationLog } = this.server
    if (value?.argc !== 4 || value.integer(1) < oldestMs) return false
    if (value.text(0) !== this.cluster.topology.myself.shardId) return false
    const args = Args.ofList(['PUBLISH', value.view(2), value.view(3)])
    const isNumbered = messageLog.last !== 0
    if (isNumbered) {
      messageLog.add(args, false, parts.clock.monotonicUs(), false)
      this.engine.propagation.write(Math.max(0, replicationLog.selected), wrapMessage(args))
    }
    pubsub.publish(args.view(1), args.view(2), isNumbered ? 'copy' : 'unnumbered copy')
    return true
  }

  private note(series: string, number: number): void {
    const { keyspace, metadata } = this.server
    const { now } = keyspace.state
    if (metadata.get(KIND, series) === undefined) {
      for (const [name, value] of metadata.entries(KIND))
        if (Number.parseInt(value, 10) < now - FORGOTTEN_MS) metadata.delete(KIND, name)
    }
    metadata.set(KIND, series, `${Math.floor(now)} ${number}`)
  }

  cron(): void {
    this.receipts.release()
  }
}
