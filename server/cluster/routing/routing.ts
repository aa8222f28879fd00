/** The data side of a cluster node. It exists before the engine, which is handed its router. */
import { slotOfKey, slotOfName } from '../../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import { ClusterNode, NodeFlag } from '../cluster-node.ts'
import { Topology } from '../topology.ts'
import { dropSlot } from './drop-slot.ts'
import { SlotRouter } from './router.ts'

export class Routing {
  readonly router: SlotRouter
  private engine!: Engine

  constructor(server: Server) {
    const myself = new ClusterNode(server.random.hex(40), NodeFlag.primary | NodeFlag.myself)
    this.router = new SlotRouter(server, new Topology(myself))
  }

  attach(engine: Engine): void {
    const { router } = this
    this.engine = engine
    router.topology.onChange.push(() => redirectMisplaced(engine, router))
  }

  /** CLUSTER FLUSHSLOT: returns the number of deleted keys. */
  flush(slot: number): number {
    return dropSlot(this.engine, slot, { notifies: true })
  }
}

/**
 * Sends away the clients that wait here for something of another shard: blocked ones get MOVED or
 * CLUSTERDOWN, and the subscriptions to shard channels end.
 */
function redirectMisplaced({ server, keyWaits }: Engine, router: SlotRouter): void {
  const { pubsub, clients } = server
  const { topology } = router
  keyWaits.refuse((client, entry, key) =>
    router.routeBlocked(client, entry, slotOfKey(client.db, latin1Bytes(key))),
  )
  for (const [channel, subscribers] of pubsub.shardChannelNames()) {
    const slot = slotOfName(channel)
    if (topology.isOfOurShard(slot) || topology.importing.has(slot)) continue
    const hasMoved = topology.owner(slot) !== null && !topology.staysInOurShard(slot)
    for (const client of subscribers) {
      // A client of a proxy would not know to subscribe again.
      if (client.link !== null) {
        if (hasMoved) client.link.feed.break("a shard channel's slot has moved")
        continue
      }
      pubsub.sunsubscribe(client, channel)
      const head = `${client.resp3 ? '>' : '*'}3\r\n$12\r\nsunsubscribe\r\n`
      const left = client.shardChannels!.size
      clients.queue(client, latin1Bytes(`${head}$${channel.length}\r\n${channel}\r\n:${left}\r\n`))
    }
  }
  router.stats.keepOnly(slot => topology.isOfOurShard(slot))
}
