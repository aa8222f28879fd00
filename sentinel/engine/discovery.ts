/**
 * `anonymous-discovery`: what a client without a login may ask, so that it finds the primary and hears of the
 * next. No ACL user is involved, so no change of users or passwords affects it.
 *
 * PING is answered only after such a question. Tools and other sentinels take a PONG on a new connection to
 * mean that they are logged in.
 */
import type { Client } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { textsFrom } from './context.ts'

const QUESTIONS = new Set(
  [
    ...['get-master-addr-by-name', 'get-primary-addr-by-name', 'master', 'primary', 'masters', 'primaries'],
    ...['replicas', 'slaves', 'sentinels'],
  ].map(name => `sentinel|${name}`),
)
/** Client libraries send these by themselves. */
const COURTESIES = new Set(['client|setname', 'client|setinfo', 'unsubscribe', 'punsubscribe', 'role'])
/** The events about who is where, as client libraries name them; the last three are node-redis's patterns. */
const CHANNELS = new Set([
  ...['+switch-master', '+slave', '+sentinel', '+slave-reconf-done', '+replica-reconf-done'],
  ...['+sdown', '-sdown', '+odown', '-odown', 'switch-master', '[-+]sdown', '[-+]odown'],
])
/** In place of the limit for other clients without a login, which one list of replicas exceeds. */
const UNREAD_BYTES_MAX = 64 * 1024

export class Discovery {
  private readonly seekers = new WeakSet<Client>()

  /** For a client that has not logged in. */
  admits(client: Client, { name }: CommandEntry, args: Args): boolean {
    if (name === 'ping') return this.seekers.has(client)
    const subscribes = name === 'subscribe' || name === 'psubscribe'
    const seeks = subscribes
      ? textsFrom(args, 1).every(channel => CHANNELS.has(channel))
      : QUESTIONS.has(name) || (name === 'hello' && args.argc <= 2)
    if (seeks) this.seekers.add(client)
    return seeks || COURTESIES.has(name)
  }

  /** Whether a client without a login leaves too much unread. */
  isOverLimit(client: Client): boolean {
    if (!client.overUnauthenticatedLimit()) return false
    const { transport } = client
    return !this.seekers.has(client) || (transport.unread?.() ?? transport.pending()) > UNREAD_BYTES_MAX
  }
}
