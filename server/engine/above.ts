/** What the engine needs of the parts that are built on it. `createNode` passes them to the `Server`. */

import type { Client } from '../../shared/client/client.ts'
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
  /** Sends a message of pub/sub to the other nodes; called only in a cluster. */
  broadcast(sharded: boolean, channel: Uint8Array, message: Uint8Array, routed: Routed): void
}

/** Whether a proxy has chosen this node for a message `alone`, or for a script or transaction around it. */
export type Routed = 'alone' | 'nested' | null
