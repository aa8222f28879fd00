/**
 * What the engine needs of a cluster. `server/cluster/routing` has the only implementation, so each call here
 * has one target, and a standalone server, whose router is null, never loads it.
 */
import { type Client, clientState } from '../../shared/client/client.ts'
import type { CommandContext } from '../../shared/command/context.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { CallTimer } from './call-timer.ts'

export interface Router {
  readonly stats: SlotMeter
  readonly openSlots: KeyCopies
  /** For the short path: the request has no keys, or their slot is ours and at rest. */
  serves(entry: CommandEntry, args: Args, db: number): boolean
  /** The error for a request, or null. EXEC is routed by its whole queue. `flags` are its demands. */
  route(client: Client, entry: CommandEntry, args: Args, flags: number): string | null
  /** The first slot from this one on that is not ours and at rest; 16,384 if there is none. */
  endOfRun(slot: number): number
  /** Runs a read of all keys. For a proxy it leaves out those of other shards' slots. */
  readOwnSlots(client: Client, read: () => void): void
  /** The error for a command that a script calls, without its code; or null. */
  routeCall(client: Client, entry: CommandEntry, args: Args, script: RoutedScript): string | null
  /** See `CommandHost.surveyLegs`. */
  surveyLegs(ctx: CommandContext, args: Args): boolean
}

/** What at the target is known to be at least as new as the source's copy of a key. */
export type Yielding = 'nothing' | 'a write' | 'any copy'

/** Begins the error by which a target refuses a copy of a key that a client has written there. */
export const CONFLICT = 'CONFLICT'

/** What is known about the two copies that a key may have while its slot moves key by key. */
export interface KeyCopies {
  /** At the target: its slot is not being imported. */
  isClosed(db: number, key: Uint8Array): boolean
  /** At the source: its slot is migrating. */
  isLeaving(db: number, key: Uint8Array): boolean
  /** At the target: a client has written or deleted it here, so no copy that arrives may replace it. */
  wasWritten(db: number, key: Uint8Array): boolean
  /** At the source: a MIGRATE has ended without moving it, so the target may have a copy. */
  leftBehind(db: number, key: Uint8Array): void
  /** At the source: it was left behind, or a client has written or deleted it, and it has not moved since. */
  isWrittenHere(db: number, key: Uint8Array): boolean
  /** The names of such keys in a slot that is leaving. A copy at the target does not count. */
  heldNames(slot: number): string[]
  /** Those of such keys that do not exist. Their copies at the target have yet to be deleted. */
  tombstones(slot: number): Uint8Array[]
  yieldsTo(db: number, key: Uint8Array): Yielding
  /** Runs the change by which a key arrives or leaves, which is no write of a client. */
  move(db: number, key: Uint8Array, change: () => void): void
  /** Runs CLUSTER SETSLOT. */
  setSlot(slot: number, change: () => void): void
}

/** A running script, as far as routing needs it. */
export interface RoutedScript {
  /** EVAL, FCALL or one of their relatives. */
  readonly request: Args
  /** It has a first line, or is a function, without the flag allow-cross-slot-keys. */
  readonly oneSlot: boolean
  /** The slot that it is bound to, once it has called a command with keys; -1 before. */
  slot: number
}

/** Counts time and traffic by slot. While it is enabled, all requests take the long path. */
export interface SlotMeter {
  readonly enabled: boolean
  /** Called when `enabled` may have changed. */
  onSwitched: () => void
  /** Runs a request and counts it for its slot, if it has one. `again`: it has blocked before. */
  call(engine: MeasuredEngine, client: Client, entry: CommandEntry, args: Args, again: boolean): void
  /** A blocked client gets a reply of this size, without its command running again. */
  answered(client: Client, bytes: number): void
  /** Its request has ended so, after `usec` more of work. */
  ended(client: Client, usec: number): void
}

/** The engine, as far as measuring needs it. */
export interface MeasuredEngine {
  readonly timer: CallTimer
  readonly largeReplies: { follow(client: Client, sent: (bytes: number) => void): void }
  call(client: Client, entry: CommandEntry, args: Args): void
}

const { asking, asked, multi } = clientState

/** A client's next request begins. ASKING counts for one request, or for the transaction that this opens. */
export function nextRequest(client: Client): void {
  if (client.has(multi)) return
  if (client.has(asking)) client.set(asked)
  else client.clear(asked)
  client.clear(asking)
}
