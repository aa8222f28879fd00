/** Everything that a sentinel gets from the outside. `sentinel/boot.ts` passes the ports of the system. */
import type { Files } from '../../shared/acl/user-file.ts'
import type { JournalHost, JournalPorts } from '../../shared/journal/keeper/ports.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Log, LogLevel } from '../../shared/ports/log.ts'
import type { Network } from '../../shared/ports/network.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import type { Event, RunScript } from '../core/events.ts'
import type { ProcessInfo } from '../engine/sentinel.ts'
import type { attachJournals } from './journal.ts'

export interface SentinelPorts {
  readonly clock: Clock
  readonly timers: Timers
  /** Whether it ticks less often while nothing happens (`core/pace.ts`). */
  readonly rests?: boolean
  readonly random: Random
  readonly log: Log
  readonly network: Network
  readonly names: Resolver
  readonly stateFile: StateFile
  readonly scripts: ScriptRunner
  /** For the ACL file. */
  readonly files: Files
  readonly process: SentinelProcess
  /** Called if the configuration asks for a journal; without it there is none. */
  readonly journal?: (() => JournalPort) | undefined
}

export interface JournalPort extends JournalHost, Pick<JournalPorts, 'files'> {
  readonly attachJournals: typeof attachJournals
}

export interface Resolver {
  /** Calls `done` later with the address of a host, null if it has none. `names`: a name may be looked up. */
  find(host: string, names: boolean, done: (address: string | null) => void): void
  /** There was no response at the known address. */
  distrust(host: string): void
}

export interface StateFile {
  /**
   * Saves the result of `change`, which gets the text that the file has. Calls `done` with null once that is
   * on disk, or with the reason why it is not. One save runs at a time.
   */
  save(change: (old: string) => string, done: (problem: string | null) => void): void
}

export interface ScriptRunner {
  /** Reports the script's start and its end to `deliver`. */
  run(script: RunScript, deliver: (event: Event) => void): void
  kill(job: number): void
}

export interface SentinelProcess {
  info(): ProcessInfo
  setLogLevel(level: LogLevel): void
  /** Ends the process in an orderly way after this turn. */
  shutdown(): void
  /** Ends the process at once. */
  exit(code: number): void
}
