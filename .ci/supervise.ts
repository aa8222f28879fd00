/*
 * Runs of vitest side by side: counts their results, prints each failure at once, and ends them when no test
 * of any has begun or ended for a long time. A slow machine only takes longer.
 *
 * What fails outside a test (an error nobody caught, a worker that died) is a failure too. Each run leads its
 * own process group, so it ends together with the servers that its tests started.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import type { Cost } from './costs.ts'
import { EVENTS_DESCRIPTOR, type TestEvent } from './reporter.ts'

const root = join(import.meta.dirname, '..')
const LOW_PRIORITY = 10
/** Of a failure's message. */
const SHOWN_LINES = 40

/** Linux may share the processors equally among sessions, whatever the priorities of their processes. */
function setSessionPriority(leader: number, priority: number): void {
  try {
    writeFileSync(`/proc/${leader}/autogroup`, String(priority))
  } catch {
    // This system does not.
  }
}

export type Place = 'foreground' | 'background'

export class Supervisor {
  passed = 0
  readonly skipped: string[] = []
  readonly failures: string[] = []
  readonly costs: [file: string, cost: Cost][] = []
  onClosed: (file: string, cost?: Cost) => void = () => {}
  /** The files that have not ended, with the last event of each. */
  readonly open = new Map<string, TestEvent>()
  /** The process groups of the runs that have not ended. */
  private readonly groups = new Map<number, Place>()
  private readonly stallMs: number
  private isEnded = false
  private watchdog: NodeJS.Timeout | undefined

  constructor(stallMs: number) {
    this.stallMs = stallMs
  }

  /** A run in the background gets the processor time that the others leave. */
  async run(flags: string[], place: Place): Promise<void> {
    if (this.isEnded) return this.fail(`a ${place} run was not started`)
    const [program, ...args] = [
      ...(place === 'background' ? ['nice', '-n', String(LOW_PRIORITY)] : []),
      join(root, 'node_modules/.bin/vitest'),
      'run',
      ...flags,
      `--reporter=${join(import.meta.dirname, 'reporter.ts')}`,
    ]
    const vitest = spawn(program!, args, {
      cwd: root,
      stdio: ['ignore', 'inherit', 'inherit', 'pipe'],
      detached: true,
    })
    await once(vitest, 'spawn')
    this.groups.set(vitest.pid!, place)
    this.prioritize()
    this.advance()
    const events = createInterface(vitest.stdio[EVENTS_DESCRIPTOR] as Readable)
    events.on('line', line => this.note(JSON.parse(line)))
    const [code, signal] = await once(vitest, 'close')
    this.groups.delete(vitest.pid!)
    this.advance()
    this.prioritize()
    if (code !== 0 && this.failures.length === 0) this.fail(`the ${place} run ended with ${code ?? signal}`)
  }

  end(signal: NodeJS.Signals): void {
    this.isEnded = true
    for (const group of this.groups.keys()) {
      try {
        process.kill(-group, signal)
      } catch {
        // The group has just ended.
      }
    }
  }

  /** A background run that is alone need not give way to other programs of the machine. */
  private prioritize(): void {
    for (const [group, place] of this.groups)
      if (place === 'background') setSessionPriority(group, this.groups.size > 1 ? LOW_PRIORITY : 0)
  }

  private note(event: TestEvent): void {
    const { kind, file, test, errors, cost } = event
    this.advance()
    if (kind === 'closed') this.open.delete(file)
    else this.open.set(file, event)
    if (kind === 'closed' && cost) this.costs.push([file, cost])
    if (kind === 'closed') this.onClosed(file, cost)
    if (kind === 'passed') this.passed++
    if (kind === 'skipped') this.skipped.push(`${file}: ${test}`)
    if (kind === 'failed') this.fail([`${file}: ${test}`, ...errors].join('\n'))
  }

  private fail(description: string): void {
    const text = `FAILED ${description.split('\n', SHOWN_LINES).join('\n')}\n`
    this.failures.push(text)
    console.log(text)
  }

  private advance(): void {
    clearTimeout(this.watchdog)
    if (this.groups.size > 0) this.watchdog = setTimeout(() => this.giveUp(), this.stallMs)
  }

  /** A worker reports in batches, so one in an endless loop may not have told of its last tests. */
  private giveUp(): void {
    const hung = [...this.open.values()].map(
      ({ file, test }) => `  ${file} hangs${test === '' ? '' : `, in or after: ${test}`}`,
    )
    this.fail([`because nothing has advanced for ${this.stallMs / 60_000} minutes`, ...hung].join('\n'))
    this.end('SIGKILL')
  }
}
