/**
 * Everything that a node gets from the outside. The ports belong to that one node, which closes them.
 * `server/boot.ts` passes those of the system, `offline-node.ts` ones that lead nowhere.
 */

import type { ConfigStore } from '../../shared/config/store.ts'
import type { JournalHost } from '../../shared/journal/keeper/ports.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Files, OpenFile } from '../../shared/ports/files.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Accepted, Network } from '../../shared/ports/network.ts'
import type { Observe } from '../../shared/ports/observe.ts'
import type { Process } from '../../shared/ports/process.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import type { Backups } from '../backup/backups.ts'
import type { StorePort } from '../backup/store.ts'
import type { beginCommandFile } from '../persistence/commands/command-file.ts'
import type { FileThreads } from '../persistence/files/file-disk.ts'
import type { FilePieces } from '../persistence/files/file-pieces.ts'
import type { StreamEvents, WorkerStream } from '../persistence/image-worker.ts'
import type { ImageOrder } from '../persistence/worker-image.ts'
import type { Replication } from '../replication/replication.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { Scripting } from '../scripting/scripting.ts'
import type { SearchPort } from '../search/search.ts'
import type { LazyCode, Serving } from '../subsystems.ts'
import type { LoadRe2 } from '../values/load-re2.ts'
import type { WatchdogPort } from './busy/watchdog.ts'
import type { attachJournal } from './journal/server-journal.ts'
import type { makeTrunk } from './served-trunk.ts'
import type { Sessions } from './sessions.ts'

export interface NodePorts {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly observe: Observe
  readonly files: Files
  readonly network: ServerNetwork
  readonly process: Process
  readonly lua: Omit<ConstructorParameters<typeof Scripting>[2], 'soon'>
  readonly loadRe2: LoadRe2
  readonly lazyCode: LazyCode & {
    commandFile(): { readonly beginCommandFile: typeof beginCommandFile }
    trunks(): { readonly makeTrunk: typeof makeTrunk }
  }
  readonly search: SearchPort
  /** Null: the main thread does all work, with the same results. */
  readonly threads: Threads | null
  /** Without it, nobody learns that this server is busy. */
  readonly watchdog?: WatchdogPort
  /** Called when the configuration asks for backups; without it there are none. */
  readonly backups?: (() => BackupPort) | undefined
  /** Called at the start if the configuration asks for a journal; without it there is none. */
  readonly journal?: (() => JournalPort) | undefined
}

export interface BackupPort {
  readonly Backups: typeof Backups
  /** The store that the directives name, and the history on this server's disk. */
  storeOf(config: ConfigStore): StorePort
  ownStore(): StorePort
  /**
   * Why `storeOf` cannot be used, or null.
   * @param mustExist a directory is not made, so that no request chooses where directories appear
   */
  refusalOf(config: ConfigStore, mustExist: boolean): string | null
}

export interface JournalPort extends JournalHost {
  readonly attachJournal: typeof attachJournal
}

export interface ServerNetwork extends Network {
  /** The sockets that the configuration asks for, not open yet; their connections go to `sessions`. */
  listeners(sessions: Sessions, replication: Replication, bus: BusPort | null): Listeners
}

/**
 * Where the other nodes of a cluster connect: at each address of `bind`, with TLS if `tls-cluster` says so.
 */
export interface BusPort {
  readonly port: number
  accept(connection: Accepted): void
}

export interface Listeners extends Serving {
  /** Opens all sockets; calls `done` with null, or the reason why not, which is not logged yet. */
  open(done: (failure: string | null) => void): void
  /** True from a call of `close` or `closeAfterRelaying` until `open`. */
  readonly isClosed: boolean
  /** Stops accepting connections; existing ones stay open. */
  close(): void
  /** Calls `done` when the process can end without leaving the clients of `primary-port` unserved. */
  drainRelays(done: () => void): void
  /** Like `close`, but `primary-port` stays open until its relays are drained. */
  closeAfterRelaying(done: () => void): void
}

/** Work that other threads can take over. Each call returns null when none is available or worth it. */
export interface Threads extends FileThreads {
  /** Bytes of records that were copied before a change and wait for a snapshot's worker. */
  readonly copiedBytes: number
  /** A snapshot that a worker sends to replicas. */
  imageStream(
    turns: Turns,
    order: ImageOrder,
    to: readonly Transport[],
    events: StreamEvents,
  ): WorkerStream | null
  /** Reads a file of `size` bytes ahead, and computes its checksums. */
  readAhead(file: OpenFile, size: number): FilePieces | null
}
