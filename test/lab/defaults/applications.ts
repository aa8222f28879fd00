/*
 * Applications that have no setting but the URL. Eight threads of each submit numbered jobs until the file
 * `STOP` exists, and without a pause while `HURRY` does. With a plain client, an odd job is an INCR, and an
 * even one a RPUSH. The journal has the lines `accepted <job> <reply>`, `error <job> <text>` and `ran <job>`.
 */
import type { ChildProcess } from 'node:child_process'
import { openSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Redis } from 'ioredis'
import { python } from '../clients/client.ts'
import type { Host } from '../network.ts'

const inPython = [python, '-B', 'application.py']
const inRuby = ['ruby', 'application.rb']
const inNode = [process.execPath, 'application.ts']

/** What submits jobs, and what runs them. */
export const PROGRAMS: Record<string, string[][]> = {
  Sidekiq: [inRuby, ['sidekiq', '--require', './application.rb']],
  Celery: [inPython, [python, '-B', '-m', 'celery', '-A', 'application', 'worker']],
  'redis-rb': [inRuby],
  'redis-py': [inPython],
  'redis-py-asyncio': [inPython],
  ioredis: [inNode],
  'node-redis': [inNode],
}

export interface Account {
  readonly name: string
  readonly confirmed: number
  /** How often each has been seen. */
  readonly errors: Record<string, number>
  readonly lost: number
  readonly repeated: number
}

export class Application {
  readonly name: string
  private readonly children: ChildProcess[]
  private readonly journal: string

  constructor(name: string, host: Host, url: string) {
    const [submitter, worker] = PROGRAMS[name]
    const log = openSync(`${name}.log`, 'a')
    this.name = name
    this.journal = resolve(`${name}.journal`)
    writeFileSync(this.journal, '')
    const files = { JOURNAL: this.journal, HURRY: resolve('HURRY'), STOP: resolve('STOP') }
    const env = { ...process.env, ...files, REDIS_URL: url }
    this.children = [[...submitter, name], ...(worker ? [worker] : [])].map(command =>
      host.spawn(command, { cwd: import.meta.dirname, env, stdio: ['ignore', log, log] }),
    )
  }

  get hasStopped(): boolean {
    return this.children[0].exitCode !== null
  }

  /** The words after the first, of the lines that begin with that one. */
  lines(word: string): string[][] {
    const lines = readFileSync(this.journal, 'utf8').split('\n')
    return lines.filter(line => line.startsWith(`${word} `)).map(line => line.split(' ').slice(1))
  }

  async account(redis: Redis): Promise<Account> {
    const { name } = this
    const [accepted, failed] = [this.lines('accepted'), this.lines('error')]
    const isQueue = this.children.length > 1
    const isIncrement = ([job]: string[]): boolean => !isQueue && Number(job) % 2 === 1
    const ran = isQueue ? this.lines('ran').flat() : await redis.lrange(`${name}:list`, 0, -1)
    const distinct = new Set(ran)
    const counter = Number(await redis.get(`${name}:count`))
    const increments = accepted.filter(isIncrement)
    const values = new Set(increments.map(([, value]) => Number(value)).filter(value => value <= counter))
    const missing = accepted.filter(line => !isIncrement(line) && !distinct.has(line[0]))
    const surplus = counter - increments.length - failed.filter(isIncrement).length
    const texts = failed.map(([, ...words]) => words.join(' ').replaceAll(/\d+/g, 'N').slice(0, 110))
    return {
      name,
      confirmed: accepted.length,
      errors: Object.fromEntries(
        [...Map.groupBy(texts, text => text)].map(([text, all]) => [text, all.length]),
      ),
      lost: missing.length + increments.length - values.size,
      repeated: ran.length - distinct.size + Math.max(0, surplus),
    }
  }
}
