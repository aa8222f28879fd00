/**
 * A whole sentinel, built on ports: the core, the shell that drives it, and the engine that serves clients.
 * Nothing here or below touches the world, so the simulator runs it as it is.
 */
import { loadUsers } from '../../shared/acl/load-users.ts'
import { CommandTable } from '../../shared/command/table.ts'
import { keepsJournal } from '../../shared/config/journal.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import type { LogLevel } from '../../shared/ports/log.ts'
import { sentinelCommands } from '../commands/list.ts'
import type { SentinelState } from '../core/types.ts'
import { SentinelEngine } from '../engine/engine.ts'
import { Sentinel, type World } from '../engine/sentinel.ts'
import type { SentinelPorts } from './ports.ts'
import { Sessions } from './sessions.ts'
import { Shell, type StepWatch } from './shell.ts'

const SECOND_MS = 1000

interface SentinelSetup {
  readonly store: ConfigStore
  readonly state: SentinelState
  /** The log level if an earlier process changed it at run time; else null. */
  readonly loglevel: LogLevel | null
}

export interface SentinelNode {
  readonly sentinel: Sentinel
  readonly engine: SentinelEngine
  /** Takes the connections that the process accepts. */
  readonly sessions: Sessions
  /** Loads the configured users; returns why that failed, or null. */
  loadUsers(): string | null
  /** Before the first client, if the configuration asks for them; else with the first `deployment-id`. */
  openJournals(): void
  /** Begins to monitor. */
  start(watch: StepWatch): void
  /** Ends links and timers. There is nothing to save: whatever others could have heard of is on disk. */
  close(): void
}

export function createSentinel(
  { store, state, loglevel }: SentinelSetup,
  ports: SentinelPorts,
): SentinelNode {
  const { clock, timers, random, log, network } = ports
  const sentinel = new Sentinel({ state, store, clock, random, log, world: worldOf(state, ports) })
  const engine = new SentinelEngine(sentinel, new CommandTable(sentinelCommands))
  const sessions = new Sessions(engine, network.descriptors, timers)
  const shell = new Shell(engine, ports, loglevel)
  sentinel.deliver = shell.deliver
  const isMember = (): boolean => state.masters.values().some(master => master.deploymentId !== '')
  let awaitsId = false
  const openJournals = (): void => {
    const keeps = keepsJournal(store, isMember(), log)
    const port = keeps ? ports.journal?.() : undefined
    awaitsId = !keeps && !isMember()
    port?.attachJournals(engine.ctx, { ...ports, ...port })
  }
  return {
    sentinel,
    engine,
    sessions,
    loadUsers() {
      const { host } = engine.ctx
      const refusals = store.fileLines('user').map(words => host.users.refusal(words))
      return refusals.find(reason => reason !== null) ?? loadUsers(host, store, log)
    },
    openJournals,
    start(watch) {
      timers.every(SECOND_MS, () => {
        sentinel.stats.second()
        sessions.dropIdle()
        if (awaitsId && isMember()) openJournals()
      })
      shell.start(watch)
    },
    close() {
      shell.stop()
      timers.close()
      network.close()
    },
  }
}

function worldOf(state: SentinelState, ports: SentinelPorts): World {
  const { files, names } = ports
  return {
    process: () => ports.process.info(),
    shutdown: () => ports.process.shutdown(),
    prepareHost: (host, done) => (state.resolveHostnames ? names.find(host, true, done) : done()),
    readFile: path => files.readFile(path),
    writeFile: (path, bytes) => files.writeFile(path, bytes),
  }
}
