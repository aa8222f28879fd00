/*
 * `make lab PART=import`: mixed keys and one large hash come from a Redis 8.8 that refuses what managed
 * services refuse. A quiet import is timed beside a full sync. Then two imports run under writes, are killed
 * once and cut over: through a proxy with quorum writes, or with SYSTEMS=async into a single server.
 * DEBUG DIGEST judges each, not only the tool's own comparison.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { table } from '../../../cli/core/output/output.ts'
import { startAppliance, until } from '../../support/appliance.ts'
import { node, program } from '../../support/programs.ts'
import type { Arg } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startProxy, startServer, stopAll } from '../../support/server-process.ts'
import type { Options } from '../options.ts'

const KEYS_PER_MEGABYTE = 5000
const FIELD_BYTES = 200
const MEMORY_MAX_MB = 300
const PATIENCE_MS = 3_600_000
const APPLIANCE = ['appendonly yes', 'quorum-writes receipt', 'quorum-lease 10000', 'quorum-timeout 60000']
const DENIED = ['SYNC', 'PSYNC', 'CONFIG']

const text = (bytes: number): string => randomBytes(bytes / 2).toString('hex')

/** Half are strings, and a tenth expire. DEBUG DIGEST needs scores that all servers print alike. */
function writeOf(n: number): Arg[] {
  const [key, value] = [`key:${n}`, text(64)]
  const words = [0, 1, 2, 3].map(at => value.slice(16 * at, 16 * at + 16))
  const others = [
    ['HSET', key, ...words.flatMap((word, at) => [`f${at}`, word])],
    ['RPUSH', key, ...words],
    ['SADD', key, ...words],
    ['ZADD', key, ...words.flatMap((word, at) => [at / 4, word])],
    n % 100 === 4 ? ['XADD', key, '*', 'f', value] : ['HSET', key, 'f', value],
    ['SET', key, value, 'EX', 86_400],
  ]
  return others[n % 10] ?? ['SET', key, value]
}

async function ask(server: ServerProcess, ...requests: Arg[][]): Promise<string> {
  const client = await server.connect({ patienceMs: PATIENCE_MS })
  return String(plain((await client.pipeline(requests).finally(() => client.close())).at(-1)!))
}

function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ')[1]!.split(' ')
  // With its children, of which one writes a snapshot.
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / 100
}

class Tool {
  readonly child: ChildProcess
  readonly ended: Promise<unknown>
  said = ''
  cpu = 0
  megabytes = 0

  constructor(...args: string[]) {
    this.child = spawn(node, [program('cli'), 'import', ...args], {
      timeout: PATIENCE_MS,
      killSignal: 'SIGKILL',
    })
    for (const stream of [this.child.stdout!, this.child.stderr!])
      stream.on('data', text => (this.said += text))
    const timer = setInterval(() => this.sample(this.child.pid!), 50)
    this.ended = once(
      this.child.on('exit', () => clearInterval(timer)),
      'close',
    )
    process.once('exit', () => this.child.kill('SIGKILL'))
  }

  async until(isReached: () => boolean | Promise<boolean>): Promise<void> {
    while (this.child.exitCode === null && this.child.signalCode === null && !(await isReached()))
      await sleep(50)
  }

  private sample(pid: number): void {
    const [, peak = 0] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1')) ?? []
    this.megabytes = Math.max(this.megabytes, (Number(peak) * 1024) / 1e6)
    this.cpu = cpuSeconds(pid)
  }
}

class Trial {
  readonly rows = [['', 'wall s', 'CPU s: source', 'target', 'tool', 'tool MB']]
  readonly wrong: string[] = []
  private readonly source: ServerProcess
  private readonly keys: number
  private readonly fields: number

  constructor(source: ServerProcess, megabytes: number) {
    this.source = source
    this.keys = megabytes * KEYS_PER_MEGABYTE
    this.fields = (megabytes * 1e6) / FIELD_BYTES
  }

  async fill(): Promise<void> {
    const thousand = (from: number) => Array.from({ length: 1000 }, (_, n) => from + n)
    for (let n = 0; n < this.keys; n += 1000) await ask(this.source, ...thousand(n).map(writeOf))
    for (let n = 0; n < this.fields; n += 1000)
      await ask(this.source, ['HSET', 'large', ...thousand(n).flatMap(field => [field, text(FIELD_BYTES)])])
    const rules = ['on', '>secret', '~*', '&*', '+@all', '-@write', ...DENIED.map(name => `-${name}`)]
    await ask(
      this.source,
      ['ACL', 'SETUSER', 'dump', ...rules],
      ['ACL', 'SETUSER', 'commands', ...rules, '-DUMP'],
    )
  }

  async fullSync(): Promise<void> {
    const target = await startServer('holdfast')
    const note = this.stopwatch([target])
    await ask(target, ['REPLICAOF', '127.0.0.1', this.source.port])
    for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(50))
      if ((await ask(target, ['INFO', 'replication'])).includes('link_status:up')) break
    note('a full sync')
    await target.stop()
  }

  async quiet(): Promise<void> {
    const target = await startServer('holdfast')
    const note = this.stopwatch([target])
    const tool = this.start('dump', target)
    await tool.until(() => tool.said.includes('Comparing'))
    note('dump: the copy', tool)
    await tool.ended
    note('dump: with the comparison', tool)
    await this.judge(tool, target)
    await target.stop()
  }

  async underWrites(user: string, entry: ServerProcess, processes: ServerProcess[]): Promise<void> {
    await ask(entry, ['FLUSHALL', 'ASYNC'])
    const writes = new AbortController()
    const writing = this.write(writes.signal)
    const note = this.stopwatch(processes)
    const first = this.start(user, entry, '--follow')
    await first.until(async () => Number(await ask(entry, ['DBSIZE'])) > this.keys / 2)
    first.child.kill('SIGKILL')
    await first.ended
    const second = this.start(user, entry, '--follow')
    await second.until(() => second.said.includes('Following: '))
    writes.abort()
    await writing
    note(`${user}, under writes: until the cut-over`, first, second)
    second.child.kill('SIGTERM')
    await second.ended
    note(`${user}, under writes: to the end`, first, second)
    await this.judge(second, entry)
  }

  private start(user: string, target: ServerProcess, ...flags: string[]): Tool {
    const source = `redis://${user}:secret@127.0.0.1:${this.source.port}`
    return new Tool(source, `redis://127.0.0.1:${target.port}`, '--timeout', '120', ...flags)
  }

  /** Up to 500 a second. */
  private async write(signal: AbortSignal): Promise<void> {
    for (const end = Date.now() + PATIENCE_MS; !signal.aborted && Date.now() < end; await sleep(200))
      await ask(
        this.source,
        ...Array.from({ length: 96 }, () => writeOf(randomInt(this.keys))),
        ['DEL', `key:${randomInt(this.keys)}`],
        ['RENAME', `key:${randomInt(this.keys)}`, `renamed:${randomInt(100)}`],
        ['HSET', 'large', randomInt(this.fields), text(FIELD_BYTES)],
        ['HDEL', 'large', randomInt(this.fields)],
      )
  }

  private stopwatch(targets: ServerProcess[]): (name: string, ...tools: Tool[]) => void {
    const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0)
    const read = () => [
      performance.now() / 1000,
      cpuSeconds(this.source.pid),
      sum(targets.map(({ pid }) => cpuSeconds(pid))),
    ]
    const start = read()
    return (name, ...tools) => {
      const peak = Math.max(0, ...tools.map(({ megabytes }) => megabytes))
      const seconds = [...read().map((now, at) => now - start[at]!), sum(tools.map(({ cpu }) => cpu))]
      this.rows.push([name, ...seconds.map(n => n.toFixed(1)), peak.toFixed(0)])
      console.error(this.rows.at(-1)!.join('  '))
      if (peak > MEMORY_MAX_MB) this.wrong.push(`${name}: the tool took ${peak.toFixed(0)} MB.`)
    }
  }

  private async judge(tool: Tool, target: ServerProcess): Promise<void> {
    const [a, b] = await Promise.all([this.source, target].map(server => ask(server, ['DEBUG', 'DIGEST'])))
    if (tool.child.exitCode !== 0 || a !== b)
      this.wrong.push(`The digests are ${a} and ${b} after:\n${tool.said}`)
  }
}

/** The proxy, and then the servers. */
async function startProxied(): Promise<ServerProcess[]> {
  const { servers, sentinels } = await startAppliance(APPLIANCE.join('\n'))
  const proxy = await startProxy(sentinels.map(({ port }) => port))
  await until(
    'the sync set',
    () => ask(proxy, ['INFO', 'quorum']),
    info => info.includes('members_online:3'),
  )
  return [proxy, ...servers]
}

export async function runImport({ megabytes, counts }: Options): Promise<string[]> {
  try {
    const trial = new Trial(
      await startServer('redis-8.8', { args: ['--repl-diskless-sync-delay', '0'] }),
      megabytes,
    )
    await trial.fill()
    await trial.fullSync()
    await trial.quiet()
    const processes = counts.has('quorum') ? await startProxied() : [await startServer('holdfast')]
    for (const user of ['dump', 'commands']) await trial.underWrites(user, processes[0]!, processes)
    console.log(table(trial.rows).join('\n'))
    return trial.wrong
  } finally {
    await stopAll()
  }
}
