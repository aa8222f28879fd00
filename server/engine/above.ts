/** What the engine needs of the parts that are built on it. `createNode` passes them to the `Server`. */

import type { Client, MessageKind } from '../../shared/client/client.ts'
import type { CountedAudience } from '../../shared/pubsub/pubsub.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Pieces } from '../rdb/search/graph-field.ts'

/** The libraries of functions as a part of the data set: what saving and loading need of scripting. */
export interface FunctionLibraries {
  /** The code of each library. */
  codes(): Uint8Array[]
  /** Creates a separate set, for a data set that is being loaded. */
  beside(): FunctionLibraries
  /** Adds all of these libraries, or none: then returns an error text. */
  take(codes: Uint8Array[], policy: 'append'): string | null
  /** Replaces the libraries by those of a result of `beside`; null: by none. */
  adopt(other: FunctionLibraries | null): void
}

export interface Scripts {
  functions(): FunctionLibraries
  /** Of the stored scripts and libraries, without the interpreters. */
  bytes(): number
  /** What to run for a request of a client that debugs a script. */
  debugRequest(client: Client, args: Args): Args
}

/** The graphs of search indexes, which travel with snapshots. */
export interface Graphs {
  save(): Pieces
  /** Called when the data that they came with replaces ours. */
  offer(pieces: readonly Buffer[]): void
}

/** The connections to other servers. */
export interface ServerLinks {
  /** Passes what is logged to the replicas; called before replies leave. */
  passOn(): void
  /** Stops or resumes reading, as a slow script is first suspended and ends. */
  pause(paused: boolean): void
}

/** A message that a client has just published on this node. */
export interface Published {
  readonly isSharded: boolean
  readonly channel: Uint8Array
  readonly message: Uint8Array
  /** Whether a proxy has chosen this node for it `alone`, or for a script or transaction around it. */
  readonly routed: 'alone' | 'nested' | null
  readonly kind: MessageKind
  /** Whether its publisher's reply waits for a quorum. */
  readonly waits: boolean
}

/** Pub/sub among the nodes of a cluster. */
export interface ClusterMessages {
  /** For each slot, the last time at which the log of this shard may have lacked a message; monotonic µs. */
  readonly doubtedUs: Float64Array
  /** Takes a message of a script or transaction for the subscribers at another shard, if it can. */
  relay(channel: Uint8Array, message: Uint8Array): boolean
  send(published: Published): void
  /** The log of the primary, or a file, has had a message. */
  applied(isSharded: boolean): void
  /** The subscribers of the proxies, or null if they are at this node. */
  remoteAudience(): CountedAudience | null
}
