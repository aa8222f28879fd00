/** After a change of the topology: sends away the clients that wait here for something of another shard. */
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Engine } from '../../engine/engine.ts'
import type { SlotRouter } from './router.ts'

/** Blocked clients get MOVED or CLUSTERDOWN, and the subscriptions to shard channels end. */
export function redirectMisplaced({ server, keyWaits }: Engine, router: SlotRouter): void {
  const { pubsub, clients } = server
  const { topology } = router
  keyWaits.refuse((client, entry, key) => router.routeBlocked(client, entry, slotOfName(key)))
  for (const [channel, subscribers] of pubsub.shardChannelNames()) {
    const slot = slotOfName(channel)
    if (topology.isOfOurShard(slot) || topology.importing.has(slot)) continue
    for (const client of subscribers) {
      pubsub.sunsubscribe(client, channel)
      const head = `${client.resp3 ? '>' : '*'}3\r\n$12\r\nsunsubscribe\r\n`
      const left = client.shardChannels!.size
      clients.queue(client, latin1Bytes(`${head}$${channel.length}\r\n${channel}\r\n:${left}\r\n`))
    }
  }
  router.stats.keepOnly(slot => topology.isOfOurShard(slot))
}
