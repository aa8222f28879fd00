/**
 * The start of a node: users, role, listening sockets, the data set, and then replication. Log lines and exit
 * codes are those of redis-server.
 */

import { loadUsers } from '../../../shared/acl/load-users.ts'
import { FileError } from '../../../shared/ports/files.ts'
import { loadQuorum, startQuorum } from '../../quorum/lifecycle.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'
import type { GraphFile } from '../../search/graphs/graph-file.ts'
import type { Sharing } from '../../shared-config/sharing.ts'
import type { Pairing } from '../../site/pairing.ts'
import type { ClusterMode } from '../cluster/cluster-mode.ts'
import type { Listeners, NodePorts } from '../ports.ts'
import type { Sessions } from '../sessions.ts'
import type { Shutdown } from '../shutdown/shutdown.ts'
import { awaitSuccessor } from './damaged-start.ts'
import { AofLoad } from './load-aof.ts'
import { Fatal, type LoadContext } from './load-context.ts'
import { loadRdb } from './load-rdb.ts'
import { tellOfUnloaded } from './unloaded-data.ts'

/** How long the first connections wait for the data before they get LOADING errors. */
const FIRST_CLIENTS_WAIT_MS = 250
const VOTERS_WAIT_MS = 1000

export interface StartHooks {
  /** The sockets are open. Loading begins when this calls `proceed` with null; a text ends the process. */
  beforeLoad?(proceed: (failure: string | null) => void): void
  /** The data is loaded, and clients are served. */
  ready?(): void
}

interface Parts extends Omit<LoadContext, 'files' | 'threads'> {
  readonly sharing: Sharing | null
  readonly pairing: Pairing
  readonly sessions: Sessions
  readonly graphFile: GraphFile
  readonly listeners: Listeners
  readonly shutdown: Shutdown
  readonly clusterMode: ClusterMode | null
  openJournal(): void
}

export function* startUp(parts: Parts, ports: NodePorts, hooks: StartHooks): Task {
  const { server, replication, sessions } = parts
  const { store, logger } = server
  const context = { ...parts, files: ports.files, threads: ports.threads }
  server.clients.numberFor(server.runId)
  try {
    check(parts.clusterMode?.open() ?? null)
    yield* listen(parts, ports)
    // With little data to load, the first clients need not get a LOADING error.
    const patience = ports.timers.after(FIRST_CLIENTS_WAIT_MS, () => sessions.welcome())
    // Only the data knows which of the passwords in the configuration still hold.
    if (parts.sharing?.state.file.isLost) patience.cancel()
    tellOfUnloaded(server, parts.persistence.aof.files, ports.files)
    parts.openJournal()
    if (hooks.beforeLoad !== undefined) check(yield* waitFor(hooks.beforeLoad))
    yield* askVoters(parts, ports)
    parts.graphFile.load()
    yield* load(context)
    patience.cancel()
  } catch (error) {
    if (!(error instanceof Fatal || error instanceof FileError)) throw error
    const reason = error instanceof Fatal ? error.reason : error.message
    if (reason !== null) logger.warning(reason)
    return ports.process.exit(1)
  }
  parts.turns.begin()
  parts.sharing?.state.start(parts.quorum.governs)
  startQuorum(parts.quorum, parts.persistence.startedFromSnapshot)
  parts.deployment.review()
  parts.pairing.site?.review()
  parts.clusterMode?.start()
  sessions.welcome()
  replication.start()
  if (store.number('port') > 0) logger.notice('Ready to accept connections tcp')
  if (store.number('tls-port') > 0) logger.notice('Ready to accept connections tls')
  if (store.path('unixsocket') !== '') logger.notice('Ready to accept connections unix')
  hooks.ready?.()
  if (!(yield* awaitSuccessor(context))) ports.process.exit(1)
}

function* listen(parts: Parts, ports: NodePorts): Task {
  const { server, replication, quorum, sharing, listeners, shutdown, clusterMode } = parts
  check(loadUsers(server.host, server.store, server.logger))
  check(sharing?.load() ?? null)
  // Clients must neither see nor change incomplete data.
  server.setLoading(true)
  // Its role comes over the bus then. No client is read before `welcome`.
  const isLost = clusterMode?.cluster.isLost
  if (isLost) {
    check(yield* waitFor(resume => listeners.open(resume)))
    check(yield* clusterMode.findItself())
  }
  replication.takeRole()
  const { directory, sumFile } = parts.persistence.aof.files
  sumFile.read(directory)
  check(loadQuorum(quorum) ?? parts.deployment.load())
  parts.pairing.load()
  if (!isLost) check(yield* waitFor(resume => listeners.open(resume)))
  // Not earlier: that could overwrite the file of a server that already has the port.
  shutdown.pidfile = ports.process.writePidFile()
  ports.process.onSignal(signal => shutdown.signalled(signal))
  server.logger.notice('Server initialized')
}

/** A primary that was removed while it was down should know before its first client. */
function* askVoters({ deployment: { removal } }: Parts, { timers }: NodePorts): Task {
  if (!removal.mayBeUnaware) return
  yield* waitFor(resume => {
    timers.after(VOTERS_WAIT_MS, resume)
    removal.ask(() => timers.after(0, resume))
  })
}

/** Loads the data set from the append only file if it is on, else from the RDB file. */
function* load(context: LoadContext): Task {
  const { server, replication } = context
  if (server.store.bool('appendonly')) yield* new AofLoad(context).run()
  else {
    const place = yield* loadRdb(context)
    if (place !== null) replication.restore(place)
  }
  server.setLoading(false)
}

function check(failure: string | null): void {
  if (failure !== null) throw new Fatal(failure)
}
