/**
 * The composition root of the sentinel: reads the configuration, creates the parts, connects them to the
 * outside world and starts monitoring. Log lines and exit codes are those of redis-sentinel.
 */

import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { linkHashes } from '../shared/acl/link-hashes.ts'
import { type CommandLine, parseCommandLine, sentinelUsage } from '../shared/config/command-line.ts'
import { ConfigError, formatConfigError } from '../shared/config/error.ts'
import { type ConfigSource, readConfig } from '../shared/config/parse.ts'
import { fromUtf8 } from '../shared/config/split-args.ts'
import { type ConfigStore, withoutEffect } from '../shared/config/store.ts'
import { portForPeers } from '../shared/config/tls.ts'
import { readBuild } from '../shared/io/build.ts'
import { configFiles, readStdin, systemReason } from '../shared/io/disk/config-files.ts'
import { readFileNow, writeFileNow } from '../shared/io/disk/small-files.ts'
import { logOptions, openLog, type ProcessLog } from '../shared/io/log/log.ts'
import { announceMode, announceStart, type Build } from '../shared/io/log/startup.ts'
import { syslogOptions } from '../shared/io/log/syslog.ts'
import { ListeningSockets } from '../shared/io/net/listening-sockets.ts'
import { SystemNetwork } from '../shared/io/net/network.ts'
import { Daemon, mustDaemonize, startDaemon } from '../shared/io/process/daemon.ts'
import { trimPeriodically } from '../shared/io/process/periodic-trim.ts'
import { showTitle, writePidFile } from '../shared/io/process/process-marks.ts'
import { Supervision, supervisor } from '../shared/io/process/supervision.ts'
import { systemClock, systemRandom } from '../shared/io/system.ts'
import { SystemTimers } from '../shared/io/timers.ts'
import { Handshakes } from '../shared/io/tls/handshakes.ts'
import { Tls } from '../shared/io/tls/tls.ts'
import { keepLazyParts } from '../shared/io/typescript-modules.ts'
import type { LogLevel } from '../shared/ports/log.ts'
import type { SavedState } from './config/saved-state.ts'
import { SentinelConfig } from './config/sentinel-config.ts'
import { keepVotes } from './config/twin.ts'
import { createState } from './core/state.ts'
import type { SentinelState } from './core/types.ts'
import { FailoverWatch, notObserved } from './engine/failover-watch.ts'
import { coreTime } from './engine/sentinel.ts'
import { makeClientRoom } from './io/client-room.ts'
import { ConfigFile, findSaved, isReadOnly, refuseConfigFile, repairConfigFile } from './io/config-file.ts'
import { restoreConfigFile } from './io/damage.ts'
import { systemEnvironment } from './io/environment.ts'
import type * as JournalCode from './io/journal.ts'
import { Names } from './io/names.ts'
import { Scripts } from './io/scripts.ts'
import { SystemProcess } from './io/system-process.ts'
import { createSentinel } from './node/create-sentinel.ts'

const PROGRAM = 'holdfast sentinel'
const SECOND_MS = 1000
const SCRUB_MS = 300_000

export async function start(argv: string[]): Promise<void> {
  const line = parseCommandLine(argv)
  const build = readBuild()
  if (line.action === 'version') {
    const { redisVersion, commit, version } = build
    console.log(`Redis server v=${redisVersion} sha=${commit}:0 malloc=none bits=64 build=${version}`)
  } else if (line.action === 'run') await run(line, build)
  else {
    process.stderr.write(line.action === 'help' ? sentinelUsage(PROGRAM) : `${line.reason}\n`)
    process.exitCode = 1
  }
}

async function run(line: CommandLine & { action: 'run' }, build: Build): Promise<void> {
  const names = new Names()
  const environment = systemEnvironment(names)
  const configFile = line.configFile === null ? null : resolve(line.configFile)
  const create = (myid: string) =>
    createState({
      myid,
      port: 0,
      seed: systemRandom.below(2 ** 32),
      now: coreTime(systemClock),
      environment,
    })
  const { store, state, configured, saved, loglevel, warnings } = load(line, configFile, build, create)
  if (mustDaemonize(store.bool('daemonize'), supervisor(store.text('supervised')) !== null)) {
    await startDaemon(line.stdin ? readStdin() : null)
  }
  const log = openSentinelLog(store, build)
  const daemon = new Daemon(() => log.lastWarning)
  const supervision = new Supervision(store.text('supervised'), log)
  announce(log, store, build)
  for (const text of warnings) log.warning(text)
  keepLazyParts(import.meta.dirname)
  const descriptors = makeClientRoom(store, state, log)
  const refusal = refuseConfigFile(configFile)
  if (refusal !== null || configFile === null) return fail(log, refusal ?? '')
  announceMode(log, {
    ...build,
    mode: 'sentinel',
    port: state.port,
    alwaysShowLogo: store.bool('always-show-logo'),
    syslogEnabled: store.bool('syslog-enabled'),
  })
  environment.started = true

  const tls = new Tls(store, log)
  const system = new SystemProcess(configFile, build, log, supervision, tls)
  const isMeant = isReadOnly(configFile)
  const moved = (path: string, reason: string): void => {
    if (isMeant) log.notice(`Sentinel config file ${configFile} is read-only. State is kept in ${path}`)
    else
      log.warning(`Sentinel config file ${configFile} is not writable: ${reason}. State is kept in ${path}`)
  }
  const stateFile = new ConfigFile(configFile, { configured, saved, moved, warn: text => log.warning(text) })
  const timers = new SystemTimers()
  trimPeriodically(timers)
  timers.every(SCRUB_MS, () => void stateFile.scrub())
  const node = createSentinel(
    { store, state, loglevel },
    {
      clock: systemClock,
      timers,
      rests: true,
      random: systemRandom,
      log,
      network: new SystemNetwork(tls, descriptors),
      names,
      stateFile,
      scripts: new Scripts(),
      files: { readFile: readFileNow, writeFile: writeFileNow },
      process: system,
      journal: () => (createRequire(import.meta.url)('./io/journal.ts') as typeof JournalCode).journalPort,
    },
  )
  const { engine, sessions } = node
  const logins = () =>
    [...state.masters.values()].map(each => [each.authUser ?? '', each.authPass ?? ''] as const)
  tls.secrets = {
    login: () => logins()[0] ?? ['', ''],
    hashesOf: user =>
      linkHashes(
        engine.ctx.host.users,
        user,
        logins().map(([, password]) => password),
      ),
  }
  const problemOfUsers = node.loadUsers()
  if (problemOfUsers !== null) return fail(log, problemOfUsers)
  if (!tls.renew()) return fail(log, 'Failed to configure TLS. Check logs for more info.')
  node.openJournals()
  const sockets = new ListeningSockets({
    store,
    log,
    handshakes: new Handshakes(store, log, tls, sessions.policy.limit),
    accept: (connection, unixPath) => sessions.accept(connection, unixPath),
  })
  // Loaded only when needed: the HTTP server uses more memory than the rest of the process.
  const wanted = store.number('control-port') > 0
  const control = wanted
    ? await (await import('./io/control-plane.ts')).openControl(engine, log, descriptors, tls)
    : { observe: notObserved, close: async () => {} }
  const problem = typeof control === 'string' ? control : await sockets.open()
  if (typeof control === 'string' || problem !== null) return fail(log, problem ?? '')
  const hosts = [...state.masters.values()].map(master => master.primary.host)
  if (state.resolveHostnames) await names.prepare(hosts, SECOND_MS)
  const pidfile = writePidFile(store, log)
  showTitle(store, { program: 'redis-sentinel', mode: '[sentinel]', configFile })
  system.onShutdown(pidfile, () => {
    sockets.close()
    node.close()
    void control.close()
  })
  node.start(new FailoverWatch(control.observe))
  supervision.ready('Ready to accept connections')
  daemon.ready()
}

interface Loaded {
  readonly store: ConfigStore
  readonly state: SentinelState
  /** See ConfigFileOptions. */
  readonly configured: readonly string[]
  readonly saved: SavedState | null
  /** The log level from a state file, if it contains one. */
  readonly loglevel: LogLevel | null
  /** For the log, which is not open yet. */
  readonly warnings: ReadonlySet<string>
}

/** Reads the whole configuration; an error ends the process, as in redis-sentinel. */
function load(
  line: CommandLine & { action: 'run' },
  configFile: string | null,
  build: Build,
  create: (myid: string) => SentinelState,
): Loaded {
  try {
    const source = {
      file: configFile === null ? null : fromUtf8(configFile),
      stdin: line.stdin ? readStdin() : null,
      options: line.options,
    }
    const directory = process.cwd()
    const warnings = new Set<string>()
    const warn = (text: string): void => void warnings.add(text)
    if (configFile !== null) repairConfigFile(configFile)
    const twin = configFile === null ? null : restoreConfigFile(configFile, warn)
    let config = read(source, warn)
    // A copy under `dir` can be found only after the configuration has named that directory.
    if (configFile !== null && repairConfigFile(configFile)) {
      process.chdir(directory)
      config = read(source, warn)
    }
    const { configured, store } = config
    const saved = configFile === null ? null : findSaved(configFile, process.cwd(), warn)
    const loglevel = saved === null ? null : config.restore(saved)
    const state = create(systemRandom.hex(40))
    config.apply(state, coreTime(systemClock))
    if (twin !== null && keepVotes(state, twin))
      warn(`${configFile} lacks this sentinel's last votes. They stand, unless its twin is removed too.`)
    state.port = portForPeers(store)
    state.logLevel = store.text('loglevel') as LogLevel
    return { store, state, configured, saved, loglevel, warnings }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    if (error.unreadable) return fail(defaultLog(), error.reason)
    process.stderr.write(formatConfigError(error, build.redisVersion))
    process.exit(1)
  }
}

function read(source: ConfigSource, warn: (text: string) => void): SentinelConfig {
  const config = new SentinelConfig()
  config.store.onRead('dir', ([path]) => changeDirectory(path!))
  config.load(readConfig(source, configFiles, warn))
  return config
}

function openSentinelLog(store: ConfigStore, build: Build): ProcessLog {
  try {
    return openLog({
      ...logOptions(store),
      syslog: syslogOptions(store),
      role: () => 'X',
    })
  } catch (error) {
    process.stderr.write(
      formatConfigError(new ConfigError(null, (error as Error).message), build.redisVersion),
    )
    process.exit(1)
  }
}

/** Logs what starts, and which directives have no effect. */
function announce(log: ProcessLog, store: ConfigStore, build: Build): void {
  announceStart(log, {
    ...build,
    configured: true,
    program: PROGRAM,
  })
  for (const { name, reason } of store.ignoredInUse()) log.notice(withoutEffect(name, reason))
}

function defaultLog(): ProcessLog {
  return openLog({ format: 'redis', level: 'notice', logfile: '', role: () => 'X' })
}

function fail(log: ProcessLog, reason: string): never {
  log.warning(reason)
  process.exit(1)
}

/** Returns null, or why this cannot be the working directory. */
function changeDirectory(path: string): string | null {
  try {
    process.chdir(Buffer.from(path, 'latin1').toString('utf8'))
    return null
  } catch (error) {
    return systemReason(error)
  }
}
