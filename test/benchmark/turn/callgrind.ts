/* Counts what the main thread of a process executes, with Valgrind's callgrind. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

export interface Counts {
  instructions: number
  systemCalls: number
  /** Valgrind makes system calls of them, which they are not otherwise. */
  clockReads: number
  /** Instructions, without those of the functions that each calls. */
  byFunction: Map<string, number>
}

const CLOCK = /^_*(clock_gettime|gettimeofday|time)\b/

/** Where `node --perf-basic-prof` names the code that it compiles. */
const mapOf = (pid: number) => `/tmp/perf-${pid}.map`

/** @param map the text of such a file */
export function readCounts(dump: string, map = ''): Counts {
  const compiled = Array.from(map.matchAll(/^(\w+) (\w+) (.*)/gm), ([, start, size, name]) => ({
    start: Number.parseInt(start!, 16),
    size: Number.parseInt(size!, 16),
    name: name!.replace(/(file:)?\/\S*\//, ''),
  }))
  const nameAt = (at: number) =>
    compiled.findLast(({ start, size }) => at >= start && at < start + size)?.name
  const counts: Counts = { instructions: 0, systemCalls: 0, clockReads: 0, byFunction: new Map() }
  // The line after a call has the cost of the function that is called.
  for (const part of dump
    .replace(/^calls=.*\n.*/gm, '')
    .split('\nfn=')
    .slice(1)) {
    const symbol = part.slice(0, part.indexOf('\n')).replace(/'\d+$/, '')
    const name = (symbol.startsWith('0x') && nameAt(Number(symbol))) || symbol
    for (const [, instructions, calls = 0] of part.matchAll(/^\d+ (\d+)(?: (\d+))?/gm)) {
      counts.instructions += Number(instructions)
      counts[CLOCK.test(name) ? 'clockReads' : 'systemCalls'] += Number(calls)
      counts.byFunction.set(name, (counts.byFunction.get(name) ?? 0) + Number(instructions))
    }
  }
  return counts
}

export class Callgrind implements Disposable {
  private readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-bench-callgrind-'))
  private readonly pipes = `--vgdb-prefix=${this.directory}/pipe`
  private readonly pids = new Set<number>()

  /** What precedes a command line. The process runs at about a fifth of its speed until `instrument`. */
  readonly wrapper = [
    ...['valgrind', '--quiet', '--tool=callgrind', '--instr-atstart=no', '--fair-sched=yes'],
    ...['--collect-systime=yes', '--separate-threads=yes', '--compress-strings=no', '--compress-pos=no'],
    ...[`--callgrind-out-file=${this.directory}/%p`, this.pipes],
  ]

  instrument(pid: number): Promise<void> {
    this.pids.add(pid)
    return this.order(pid, 'instrumentation', 'on')
  }

  /** Callgrind's own `zero` keeps the system calls. */
  async zero(pid: number): Promise<void> {
    await this.dump(pid)
    this.takeDump(pid)
  }

  dump(pid: number): Promise<void> {
    return this.order(pid, 'dump')
  }

  /** What was counted between `zero` and `dump`. */
  take(pid: number): Counts {
    return readCounts(this.takeDump(pid), existsSync(mapOf(pid)) ? readFileSync(mapOf(pid), 'utf8') : '')
  }

  private takeDump(pid: number): string {
    const name = readdirSync(this.directory).find(each => each.startsWith(`${pid}.`) && each.endsWith('-01'))
    const path = join(this.directory, name!)
    const dump = readFileSync(path, 'utf8')
    rmSync(path)
    return dump
  }

  private async order(pid: number, ...words: string[]): Promise<void> {
    await promisify(execFile)('vgdb', [this.pipes, `--pid=${pid}`, ...words], { timeout: 120_000 })
  }

  [Symbol.dispose](): void {
    for (const path of [this.directory, ...this.pids.values().map(mapOf)])
      rmSync(path, { recursive: true, force: true })
  }
}
