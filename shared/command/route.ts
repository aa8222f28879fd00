/**
 * How a proxy before shards routes a command (docs/internals/shards.md). A command with keys goes to the
 * shard of their slot unless it says otherwise. Every other command has to say.
 */

/**
 * How the replies of several shards become one. An error of any is the reply, except with `one` and `max`.
 * - `same`: they are alike; `one`: any that is no error; `random`: any that is not null
 * - `sum`, `min`, `max`: of integers, also within lists
 * - `concat`: all elements of their lists; `order`: an element for each key, in the order of the keys
 * - `info`, `clients`: as the texts of INFO and CLIENT LIST
 */
export type Merge =
  'same' | 'one' | 'random' | 'sum' | 'min' | 'max' | 'concat' | 'order' | 'info' | 'clients'

export type Route =
  /** To the shard of its keys, of its channel, or of the slot in its cursor. */
  | 'keys'
  | 'channel'
  | 'cursor'
  /** To any shard, which answers for all. */
  | 'any'
  /** To the shard of slot 0, because its users have to meet in one place. */
  | 'first'
  /** As these two, but that shard asks the others, for which a transaction or script could not wait. */
  | `query:${'any' | 'first'}`
  /** It is about one node, and is refused. */
  | 'node'
  /** It changes the connection, whose state the proxy keeps. */
  | 'setting'
  | 'subscription'
  | 'transaction'
  | 'quit'
  /** A request for each slot among its keys. A write that would be atomic needs `cross-shard-writes`. */
  | `split:${Merge}`
  | `split-atomic:${Merge}`
  /** To every shard; with `slots`, so that each slot is covered once although slots move. */
  | `shards:${Merge}`
  | `slots:${Merge}`
  /** To the shards that the connection has used. */
  | `used:${Merge}`
