/* The process of a tool, on the virtual network and clock. Its files are real, and it has no TLS. */
import { AsyncResource } from 'node:async_hooks'
import { Readable, Writable } from 'node:stream'
import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { type ToolPorts, withPorts } from '../../../cli/core/io/ports.ts'
import { EPOCH_MS } from './host.ts'
import { Life } from './life.ts'
import { ToolStream, type Witness } from './tool-stream.ts'
import type { World } from './world.ts'

interface Options {
  witness?: Witness
  /** Where it runs. */
  host?: string
  env?: Record<string, string>
  stdin?: string
}

export class ToolProcess implements ToolPorts {
  readonly shell: ToolPorts['shell']
  stdout = ''
  stderr = ''
  private readonly world: World
  private readonly life: Life
  private readonly witness: Witness
  private readonly timers = new Set<() => void>()
  private readonly lastWords: (() => void)[] = []

  constructor(
    world: World,
    { witness = () => undefined, host = 'operator', env = {}, stdin = '' }: Options = {},
  ) {
    this.world = world
    this.life = new Life(world.time, host)
    this.witness = witness
    const [stdout, stderr] = [this.output('stdout'), this.output('stderr')]
    this.shell = { env, stdin: Readable.from([Buffer.from(stdin)]), stdout, stderr } as never
  }

  /** It works while time passes by `World.pass`. Time stands still while it loads a module or reads a file. */
  async start<T>(work: () => Promise<T>): Promise<T> {
    const { time } = this.world
    const isBusy = (): boolean => this.life.alive && this.timers.size === 0
    time.workers.add(isBusy)
    time.settle()
    return withPorts(this, async () => work()).finally(() => time.workers.delete(isBusy))
  }

  /** Lets time pass until it has ended, or is interrupted. */
  async finish<T>(work: () => Promise<T>): Promise<T> {
    let isOver = false
    const result = this.start(work)
    void Promise.allSettled([result]).then(() => (isOver = true))
    while (!isOver && this.life.alive) await this.world.pass(10)
    return isOver ? result : undefined
  }

  /** Runs `holdfast` with these arguments to its end. */
  async run(args: readonly string[]): Promise<{ code: number; stdout: string; stderr: string }> {
    await this.finish(async () => (await import('../../../cli/program.ts')).run(args, this))
    this.life.close()
    return { code: Number(this.shell.exitCode ?? 0), stdout: this.stdout, stderr: this.stderr }
  }

  /** Ctrl-C. */
  interrupt(): void {
    if (!this.life.alive) return
    for (const last of this.lastWords) withPorts(this, last)
    this.shell.exitCode = 130
    this.life.close()
  }

  connect(address, { timeoutMs }): Promise<never> {
    return new Promise((resolve, reject) => {
      if ('path' in address) throw new Mistake('The simulation has no unix sockets.')
      const stream = new ToolStream(this.world, this.life, address, this.witness)
      const fail = (why: string): void => {
        cancel()
        stream.destroy()
        reject(new Mistake(`Cannot connect to ${address.host}:${address.port}: ${why}.`))
      }
      const cancel = this.deadline(timeoutMs, () => fail(`no answer within ${timeoutMs / 1000} s`))
      stream.once('close', fail).once('connect', () => {
        cancel()
        resolve(stream.off('close', fail) as never)
      })
    })
  }

  async addressesOf(host: string): Promise<string[]> {
    return [this.world.network.names.get(host) ?? host]
  }

  nowMs(): number {
    return this.world.time.now
  }

  wallMs(): number {
    return Math.floor(EPOCH_MS + this.nowMs())
  }

  deadline(ms: number, late: () => void): () => void {
    const caller = new AsyncResource('deadline')
    const cancel = (): boolean => this.timers.delete(cancel)
    this.timers.add(cancel)
    this.life.in(ms, () => {
      if (!cancel()) return
      this.world.time.settle()
      caller.runInAsyncScope(late)
    })
    return cancel
  }

  randomHex(bytes: number): string {
    return this.world.random.hex(2 * bytes)
  }

  onInterrupt(last: () => void): void {
    this.lastWords.push(last)
  }

  private output(name: 'stdout' | 'stderr'): Writable {
    return new Writable({
      write: (chunk, _, done) => {
        this[name] += chunk
        this.world.note(this.life.host, `${chunk}`.trimEnd().slice(0, 1000))
        done()
      },
    })
  }
}

export function holdfast(world: World, args: readonly string[], options?: Options) {
  return new ToolProcess(world, options).run(args)
}
