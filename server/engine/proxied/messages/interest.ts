/** Subscriptions, as a filter for messages that were published earlier. */
import { matchGlob } from '../../../../shared/bytes/glob.ts'
import { latin1, latin1Bytes } from '../../../../shared/bytes/text.ts'
import type { Client } from '../../../../shared/client/client.ts'
import { MESSAGE, PMESSAGE, SMESSAGE } from '../../../../shared/pubsub/pubsub.ts'
import type { Message } from '../../../log/message-log.ts'

const OF_NOTIFICATIONS = ['__keyspace@', '__keyevent@', '__subkeyspace', '__subkeyevent@']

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

/** Whether a keyspace notification could reach it. A pattern is judged by what precedes its wildcards. */
export function mayBeNotified({ channels, patterns }: Client): boolean {
  const starts = [...(patterns ?? [])].map(pattern => pattern.split(/[*?[\\]/, 1)[0]!)
  const names = [...(channels ?? []), ...starts]
  return OF_NOTIFICATIONS.some(
    prefix => names.some(name => name.startsWith(prefix)) || starts.some(start => prefix.startsWith(start)),
  )
}
