/**
 * The composition root of the data server: reads the configuration, creates the parts, connects them to the
 * outside world and starts serving. Log lines and exit codes are those of redis-server.
 */
import { loadUsers } from '../shared/acl/load-users.ts'
import { Users } from '../shared/acl/users.ts'
import { seedHash } from '../shared/bytes/hash.ts'
import { CommandTable } from '../shared/command/table.ts'
import { parseCommandLine, usage } from '../shared/config/command-line.ts'
import { type ConfigStore, withoutEffect } from '../shared/config/store.ts'
import { readBuild } from '../shared/io/build.ts'
import { readStdin } from '../shared/io/config-files.ts'
import { Daemon, mustDaemonize, startDaemon } from '../shared/io/daemon.ts'
import type { Descriptors } from '../shared/io/descriptors.ts'
import { logOptions, openLog, type ProcessLog } from '../shared/io/log/log.ts'
import { announceMode, announceStart, type Build } from '../shared/io/log/startup.ts'
import { syslogOptions } from '../shared/io/log/syslog.ts'
import { showTitle, writePidFile } from '../shared/io/process-marks.ts'
import { Supervision, supervisor } from '../shared/io/supervision.ts'
import { systemClock, systemRandom } from '../shared/io/system.ts'
import { Tls } from '../shared/io/tls.ts'
import { allCommands } from './commands/all.ts'
import { createServerConfig } from './config/server-config.ts'
import { notObserved } from './control/no-metrics.ts'
import { Gates } from './engine/admission/gates.ts'
import { Cron } from './engine/cron.ts'
import { Engine } from './engine/engine.ts'
import { Server } from './engine/server.ts'
import { Upkeep } from './engine/upkeep.ts'
import { alarm } from './io/alarm.ts'
import { SystemAppendDisk } from './io/append-file.ts'
import { attachArena } from './io/arena-memory.ts'
import { Background, loadMeters } from './io/background.ts'
import { makeClientRoom } from './io/client-room.ts'
import { reportCrashes } from './io/crash.ts'
import { discard } from './io/discard.ts'
import { SystemDisk } from './io/disk.ts'
import { Ending } from './io/ending.ts'
import { finalSave } from './io/final-save.ts'
import { flushAof, mayEnd } from './io/flush-aof.ts'
import { handOver } from './io/hand-over.ts'
import { Heart } from './io/heart.ts'
import { reportLink } from './io/link-status.ts'
import { Listeners } from './io/listeners.ts'
import { applyConfig } from './io/live-config.ts'
import { AofStart } from './io/load-aof.ts'
import { loadData } from './io/load-data.ts'
import { luaWorld } from './io/lua-module.ts'
import { SystemMigrationWorld } from './io/migration-world.ts'
import { OomScore } from './io/oom-score.ts'
import { PrimaryPort } from './io/primary-port.ts'
import { type Given, readConfiguration } from './io/read-config.ts'
import { rehearse } from './io/rehearse.ts'
import { waitForReplicas } from './io/replica-duty.ts'
import { ReplicationLinks } from './io/replication-links.ts'
import { confirmRole, tellRole, tellRoles } from './io/role-channel.ts'
import { ScriptSteps } from './io/script-steps.ts'
import { Sessions } from './io/sessions.ts'
import { Turns } from './io/turns.ts'
import { tellOfUnloaded } from './io/unloaded-data.ts'
import { workers } from './io/worker/workers.ts'
import { SystemWorld } from './io/world.ts'
import { limitYoungHeap } from './io/young-heap.ts'
import { Migrations } from './migration/migrations.ts'
import { Aof } from './persistence/aof/aof.ts'
import { reloadAof } from './persistence/aof/aof-reload.ts'
import { Persistence } from './persistence/persistence.ts'
import type { StreamPlace } from './persistence/rdb-start.ts'
import { Replication } from './replication/replication.ts'
import { Scripting } from './scripting/scripting.ts'
import type { Subsystems } from './subsystems.ts'
import { privateEngine, WarmUp } from './warm-up/warm-up.ts'

/** How long the first connections wait for the data before they get LOADING errors. */
const FIRST_CLIENTS_WAIT_MS = 250

const PROGRAM = 'holdfast server'

/** Starts the server with the arguments after the program's name. */
export async function start(argv: string[]): Promise<void> {
  if (argv[0] === '--check-aof') return check(argv.slice(1))
  const line = parseCommandLine(argv)
  const build = readBuild()
  if (line.action === 'version') {
    const { redisVersion, commit, version } = build
    console.log(`Redis server v=${redisVersion} sha=${commit}:0 malloc=arena bits=64 build=${version}`)
  } else if (line.action === 'run') await run(line, build)
  else {
    process.stderr.write(line.action === 'help' ? usage(PROGRAM) : `${line.reason}\n`)
    process.exitCode = 1
  }
}

/** Runs redis-check-aof. */
async function check(argv: string[]): Promise<void> {
  const { checkAof } = await import('./io/check-aof.ts')
  const world = new SystemWorld('', readBuild())
  const parts = {
    commands: allCommands,
    clock: systemClock,
    random: systemRandom,
    observe: notObserved,
    world,
  }
  const { engine } = privateEngine(parts, { ...luaWorld, soon: setImmediate })
  engine.turn(systemClock.wallMs())
  process.exitCode = checkAof(argv, engine)
}

async function run(given: Given, build: Build): Promise<void> {
  const { store, settings } = createServerConfig()
  const commands = new CommandTable(allCommands)
  const users = new Users(commands)
  const { configFile, warnings } = readConfiguration(given, store, commands, users, build.redisVersion)
  if (mustDaemonize(store.bool('daemonize'), supervisor(store.text('supervised')) !== null)) {
    await startDaemon(given.stdin ? readStdin() : null)
  }
  let server: Server | null = null
  const log = openLog({
    ...logOptions(store),
    syslog: syslogOptions(store),
    role: () => (server === null ? 'C' : server.keyspace.state.isReplica ? 'S' : 'M'),
  })
  const daemon = new Daemon(() => log.lastWarning)
  reportCrashes(log, build.redisVersion)
  const supervision = new Supervision(store.text('supervised'), log)
  announceStart(log, { ...build, configured: given.options !== null, program: PROGRAM })
  for (const text of warnings) log.warning(text)
  for (const { name, reason } of store.ignoredInUse()) log.notice(withoutEffect(name, reason))
  store.onIgnored((name, reason) => log.notice(withoutEffect(name, reason)))

  seedHash(systemRandom.below(2 ** 32), systemRandom.below(2 ** 32))
  const world = new SystemWorld(configFile, build)
  // Loaded only when needed: the HTTP server uses more memory than the rest of the process.
  const control = store.number('control-port') > 0 ? await import('./io/control-plane.ts') : null
  const events = control === null ? null : new control.EventLog(log)
  const metrics = control?.createServerMetrics(() => settings.maxmemoryPolicy)
  const observe = metrics?.observe ?? notObserved
  const parts = { store, settings, clock: systemClock, random: systemRandom, log, observe, world }
  server = new Server(parts)
  const replication = new Replication(server)
  const descriptors = makeClientRoom(store, log)
  announceMode(log, {
    ...build,
    mode: 'standalone',
    port: store.number('port'),
    alwaysShowLogo: store.bool('always-show-logo'),
    syslogEnabled: store.bool('syslog-enabled'),
  })
  const { engine, turns, background, tls, load } = await serve(server, replication, commands, log, {
    configFile,
    users,
    descriptors,
    supervision,
  })
  world.tls = tls
  if (control !== null && metrics !== undefined && events !== null) {
    await orExit(log, control.openControlPlane({ log, engine, turns, events, metrics, descriptors, tls }))
  }
  await confirmRole(replication)
  await load()
  replication.start()
  announceReady(store, log)
  tellRole(replication)
  const waits = replication.isReplica()
  supervision.ready(
    `Ready to accept connections${waits ? ' in read-only mode. Waiting for MASTER <-> REPLICA sync' : ''}`,
  )
  daemon.ready()
  if (store.bool('warm-up')) {
    const rehearsed = { clock: systemClock, random: systemRandom, observe: notObserved, world }
    rehearse(background, log, () => new WarmUp({ commands: allCommands, ...rehearsed }))
  }
}

/** What the process knows about its surroundings before it serves. */
interface AroundProcess {
  readonly configFile: string
  readonly users: Users
  readonly descriptors: Descriptors
  readonly supervision: Supervision
}

/** What serves clients, and what loads the data set; until the latter is done, clients get LOADING errors. */
interface Served {
  readonly engine: Engine<Subsystems>
  readonly turns: Turns
  readonly background: Background
  readonly tls: Tls
  readonly load: () => Promise<void>
}

/** Creates the parts that do the work, and opens the listening sockets. */
async function serve(
  server: Server,
  replication: Replication,
  commands: CommandTable,
  log: ProcessLog,
  { configFile, users, descriptors, supervision }: AroundProcess,
): Promise<Served> {
  const { store } = server
  const gates = new Gates(server, {
    isReplica: () => replication.isReplica(),
    primary: () => replication.primaryAddress(),
    linkUp: () => replication.linkUp(),
    goodReplicas: () => replication.goodReplicas(),
    makeRoom: () => heart.makeRoom(),
    diskError: () => persistence.diskError(),
  })
  const engine = new Engine<Subsystems>(server, commands, gates, users)
  await orExit(log, loadUsers(server.host, store, log))
  const tls = new Tls(store, log)
  await orExit(log, tls.renew() ? null : 'Failed to configure TLS. Check logs for more info.')
  const turns = new Turns(engine)
  const upkeep = new Upkeep(server)
  const background = new Background(turns, loadMeters(server))
  workers.keepsOne = !descriptors.tight
  workers.rehearses = store.bool('warm-up')
  workers.warn = text => log.warning(text)
  const { pool } = server.keyspace.arena
  const cron = new Cron(server, engine)
  attachArena(server, cron.defrag, background)
  server.log.letGo = discard
  const heart: Heart = new Heart(engine, cron, upkeep, turns, background)
  const links = new ReplicationLinks(turns, store, tls, background, replication, descriptors)
  replication.attach(engine, gates, links)
  server.onBusy = links.hold
  const migrations = new Migrations(server, engine, gates, new SystemMigrationWorld(turns, links.others))
  const scripting = new Scripting(engine, gates, { ...luaWorld, soon: new ScriptSteps(turns).soon })
  engine.waiting.wakeIn = alarm(turns)
  const changed = (): void => {
    gates.refresh()
    replication.wake()
  }
  const { aof, persistence, disk } = createPersistence({
    server,
    engine,
    turns,
    background,
    replication,
    changed,
  })
  heart.listeners.push(now => replication.cron(now))
  heart.listeners.push(now => migrations.cron(now))
  heart.listeners.push(reportLink(supervision, replication))
  heart.listeners.push(() => persistence.cron())
  heart.listeners.push(() => aof.tick())
  heart.listeners.push(() => workers.watch(pool))
  heart.listeners.push(limitYoungHeap())
  server.passOn = () => replication.primary.feedAhead()
  const sessions = new Sessions(server, engine, turns, users, descriptors)
  sessions.onClosed = client => replication.disconnected(client)
  const primaryPort = new PrimaryPort(replication, socket => sessions.admits(socket))
  sessions.limit.others = () => primaryPort.relayed
  const listeners = new Listeners(store, log, tls, primaryPort, sessions)
  const ending = new Ending(server, log, listeners, turns, supervision)
  const freeSnapshot = (): void => {
    aof.abortRewrite()
    replication.primary.dropAll()
  }
  ending.duties.push(handOver(replication, turns, listeners, tls))
  ending.duties.push(waitForReplicas(replication, turns))
  ending.duties.push(mayEnd(aof, log))
  const saves = (): void => supervision.status('Saving the final RDB snapshot')
  ending.duties.push(finalSave(persistence, disk, freeSnapshot, turns, saves))
  ending.duties.push(flushAof(aof, log, turns, () => replication.place()))
  engine.ctx.node = { replication, persistence, scripting, migrations, shutdown: ending }
  applyConfig({ engine, gates, upkeep, log, heart, listeners, tls })
  showTitle(store, { program: 'redis-server', mode: '', configFile })
  // Clients must neither see nor change incomplete data.
  server.setLoading(true)
  const oomScore = new OomScore(store, log, () => replication.isReplica())
  replication.onRole.push(() => oomScore.apply())
  replication.takeRole()
  oomScore.apply()
  tellRoles(replication)
  gates.refresh()
  await orExit(log, listeners.open())
  // Not earlier: that could overwrite the file of a server that already has the port.
  ending.pidfile = writePidFile(store, log)
  ending.listen(store)
  log.notice('Server initialized')
  // With little data to load, the first clients need not get a LOADING error.
  const patience = setTimeout(() => sessions.welcome(), FIRST_CLIENTS_WAIT_MS)
  const settled = (): void => gates.refresh()
  tellOfUnloaded(server, aof.files)
  const load = async (): Promise<void> => {
    await loadAll({ aof, persistence, engine, turns, replication, settled })
    clearTimeout(patience)
    sessions.welcome()
  }
  return { engine, turns, background, tls, load }
}

interface PersistenceParts {
  readonly server: Server
  readonly engine: Engine
  readonly turns: Turns
  readonly background: Background
  readonly replication: Replication
  /** Called when writes may be refused or accepted again. */
  readonly changed: () => void
}

/** Creates what writes the data set to the disk: saves and the append only file. */
function createPersistence({ server, engine, turns, background, replication, changed }: PersistenceParts): {
  readonly aof: Aof
  readonly persistence: Persistence
  readonly disk: SystemDisk
} {
  const { store } = server
  const saving = background.add({
    slice: us => persistence.slice(us),
    begins: () => persistence.saver.scheduled,
  })
  const disk = new SystemDisk(turns, () => store.bool('rdb-save-incremental-fsync'))
  const aof: Aof = new Aof(server, {
    disk: new SystemDisk(turns, () => store.bool('aof-rewrite-incremental-fsync')),
    manifests: new SystemDisk(turns, () => false),
    appendDisk: new SystemAppendDisk(turns, text => server.notice.warning(text)),
    streamDb: () => (replication.isReplica() ? replication.streamDb() : server.log.selected),
    origin: () => replication.origin,
    wake: background.add({ slice: us => aof.slice(us) }),
    progressed: () => replication.wake(),
    changed,
  })
  engine.propagation.onGrown.push(() => aof.work())
  const persistence: Persistence = new Persistence(server, aof, {
    disk,
    place: () => replication.place(),
    copiedBytes: () => workers.copiedBytes,
    wake: saving,
    changed,
  })
  persistence.reloadAof = () => {
    const position = aof.position()
    if (typeof position === 'string') return position
    if (engine.propagation.inTransaction) return 'the commands of a transaction are not in it yet'
    return reloadAof(engine, disk, position)
  }
  return { aof, persistence, disk }
}

interface LoadParts {
  readonly aof: Aof
  readonly persistence: Persistence
  readonly engine: Engine
  readonly turns: Turns
  readonly replication: Replication
  /** Called when the data set is complete. */
  readonly settled: () => void
}

/** Loads the data set from the append only file if it is on, else from the RDB file. */
async function loadAll({ aof, persistence, engine, turns, replication, settled }: LoadParts): Promise<void> {
  const restore = (place: StreamPlace): void => replication.restore(place)
  if (engine.server.store.bool('appendonly')) {
    const comesFrom = (address: string): void => replication.comesFrom(address)
    await new AofStart(aof, engine, persistence, turns, { settled, restore, comesFrom }).run()
    return
  }
  const place = await loadData(persistence, turns, settled)
  if (place !== null) restore(place)
}

function announceReady(store: ConfigStore, log: ProcessLog): void {
  if (store.number('port') > 0) log.notice('Ready to accept connections tcp')
  if (store.number('tls-port') > 0) log.notice('Ready to accept connections tls')
  if (store.path('unixsocket') !== '') log.notice('Ready to accept connections unix')
}

/** Waits for a reason to exit, and exits if there is one. */
async function orExit(log: ProcessLog, opening: Promise<string | null> | string | null): Promise<void> {
  const reason = await opening
  if (reason === null) return
  log.warning(reason)
  process.exit(1)
}
