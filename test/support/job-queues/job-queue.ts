/*
 * Debian's Celery or Sidekiq on an appliance: a worker, and a producer that submits numbered jobs. Both write
 * what happens to each job into a file, so the account does not depend on the servers.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const python = ['/usr/bin/python3', '-B']
const PROGRAMS = {
  Celery: {
    worker: [...python, '-m', 'celery', '-A', 'celery_jobs', 'worker', '--concurrency', '2'],
    producer: [...python, 'celery_jobs.py'],
  },
  Sidekiq: {
    worker: ['sidekiq', '--require', './sidekiq_jobs.rb', '--concurrency', '5'],
    producer: ['ruby', 'sidekiq_jobs.rb'],
  },
}
const keptChars = 8000

export interface JobAccount {
  /** Numbers of the jobs whose submission returned. */
  accepted: number[]
  /** The submissions that raised an error: the job's number and the error. */
  refused: string[]
  /** Accepted jobs that have not run. */
  missing: number[]
  /** Jobs that have begun and not ended. */
  unfinished: number[]
  /** Number of runs after a job's first. */
  repeated: number
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null
}

export class JobQueue {
  readonly name: keyof typeof PROGRAMS
  /** The end of what its processes printed. */
  output = ''
  private readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-jobs-'))
  private readonly journal = join(this.directory, 'journal')
  private readonly env: NodeJS.ProcessEnv
  private readonly worker: ChildProcess
  private producer: ChildProcess | undefined

  /** @param at the sentinels; or for Celery with its default settings, a URL */
  constructor(name: JobQueue['name'], at: { host: string; port: number }[] | string) {
    this.name = name
    writeFileSync(this.journal, '')
    const target = typeof at === 'string' ? { BROKER: at } : { SENTINELS: JSON.stringify(at) }
    this.env = { ...process.env, ...target, JOURNAL: this.journal }
    this.worker = this.start(PROGRAMS[name].worker)
  }

  /** Submits a job every 10 ms, until `stopProducing`. */
  produce(): void {
    const { accepted, refused } = this.account()
    this.producer = this.start([...PROGRAMS[this.name].producer, String(accepted.length + refused.length)])
  }

  async stopProducing(): Promise<void> {
    this.producer!.stdin!.end()
    await once(this.producer!, 'exit')
  }

  /** @throws when the worker has ended */
  account(): JobAccount {
    if (!isRunning(this.worker)) throw new Error(`${this.name}'s worker has ended:\n${this.output}`)
    const journal = readFileSync(this.journal, 'latin1')
    const noted = (word: string) =>
      [...journal.matchAll(new RegExp(`^${word} (\\d+)\n`, 'gm'))].map(line => Number(line[1]))
    const [accepted, runs] = [noted('accepted'), noted('ran')]
    const ran = new Set(runs)
    return {
      accepted,
      refused: [...journal.matchAll(/^refused (.*)\n/gm)].map(line => line[1]!),
      missing: accepted.filter(number => !ran.has(number)),
      unfinished: noted('began').filter(number => !ran.has(number)),
      repeated: runs.length - ran.size,
    }
  }

  /** Kills its processes, and those that they started. */
  close(): void {
    for (const child of [this.worker, this.producer]) {
      if (child?.pid !== undefined && isRunning(child)) process.kill(-child.pid, 'SIGKILL')
    }
    rmSync(this.directory, { recursive: true, force: true })
  }

  private start([program, ...args]: string[]): ChildProcess {
    const child = spawn(program!, args, { cwd: import.meta.dirname, env: this.env, detached: true })
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', chunk => {
        this.output = (this.output + chunk).slice(-keptChars)
      })
    }
    return child
  }
}
