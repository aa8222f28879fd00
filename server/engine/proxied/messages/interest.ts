/** Subscriptions, as a filter for messages that were published earlier. */
import { matchGlob } from '../../../../shared/bytes/glob.ts'
import { slotOfName } from '../../../../shared/bytes/key-slot.ts'
import { latin1, latin1Bytes } from '../../../../shared/bytes/text.ts'
import type { Client } from '../../../../shared/client/client.ts'
import { MESSAGE, PMESSAGE, SMESSAGE } from '../../../../shared/pubsub/pubsub.ts'
import type { Message } from '../../../log/message-log.ts'

export class Interest {
  /** See `keyOf`. */
  readonly keys: Set<string> = new Set()
  readonly patterns: Uint8Array[] = []

  static of({ channels, patterns, shardChannels }: Client): Interest {
    return new Interest()
      .add('SUBSCRIBE', channels ?? [])
      .add('SSUBSCRIBE', shardChannels ?? [])
      .add('PSUBSCRIBE', [...(patterns ?? [])].sort())
  }

  add(verb: string, names: Iterable<string>): this {
    for (const name of names) {
      if (verb === 'PSUBSCRIBE') this.patterns.push(latin1Bytes(name))
      else this.keys.add((verb === 'SSUBSCRIBE' ? 's' : 'c') + name)
    }
    return this
  }

  /** The words of each array that a subscriber gets for the message, in the order of `PubSub.publish`. */
  deliveries(message: Message): Uint8Array[][] {
    const { channel, isSharded, text } = message
    const found = this.keys.has(keyOf(message)) ? [[isSharded ? SMESSAGE : MESSAGE, channel, text]] : []
    if (isSharded) return found
    for (const glob of this.patterns) {
      if (matchGlob(glob, 0, glob.length, channel, 0, channel.length, false))
        found.push([PMESSAGE, glob, channel, text])
    }
    return found
  }
}

/** Its channel, after a letter that tells shard channels from others. */
export function keyOf({ channel, isSharded }: Message): string {
  return (isSharded ? 's' : 'c') + latin1(channel)
}

/** In a cluster: the slots whose shards have its messages. */
export function slotsOf(client: Client): number[] {
  const slots = Array.from(client.shardChannels ?? [], name => slotOfName(name))
  return client.subscriptions() > 0 ? [0, ...slots] : slots
}
