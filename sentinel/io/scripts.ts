/** Runs user scripts as processes. The core decides which ones, how often and how long. */

import { type ChildProcess, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { utf8 } from '../../shared/config/split-args.ts'
import type { Event, RunScript } from '../core/events.ts'
import type { ScriptRunner } from '../node/ports.ts'

/** The exit code with which a shell reports that it cannot start a program. */
const NOT_STARTED = 127

export class Scripts implements ScriptRunner {
  private readonly running = new Map<number, ChildProcess>()

  run({ job, path, args }: RunScript, deliver: (event: Event) => void): void {
    let over = false
    const exited = (exitCode: number, signal: number) => {
      if (over) return
      over = true
      this.running.delete(job)
      deliver({ type: 'scriptExited', job, exitCode, signal })
    }
    try {
      const child = spawn(utf8(path), args.map(utf8), { stdio: ['ignore', 'inherit', 'inherit'] })
      this.running.set(job, child)
      child.on('spawn', () => deliver({ type: 'scriptStarted', job, pid: child.pid ?? 0 }))
      // This event also occurs when a signal could not be sent; then the process continues.
      child.on('error', () => child.pid === undefined && exited(NOT_STARTED, 0))
      child.on('exit', (code, signal) => exited(code ?? 0, signal === null ? 0 : constants.signals[signal]))
    } catch {
      exited(NOT_STARTED, 0)
    }
  }

  kill(job: number): void {
    this.running.get(job)?.kill('SIGKILL')
  }
}
