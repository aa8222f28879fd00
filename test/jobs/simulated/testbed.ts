/* The judge's world on virtual time. The tools read real files, so backups are copied into real directories. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { wrap } from '../../../server/io/backup/envelope.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { EPOCH_MS } from '../../simulation/world/host.ts'
import { Life } from '../../simulation/world/life.ts'
import { VirtualStore } from '../../simulation/world/store.ts'
import { ToolProcess } from '../../simulation/world/tool-ports.ts'
import { World } from '../../simulation/world/world.ts'
import { scratchDirectory } from '../../support/scratch.ts'
import { COMMAND_MS_MAX, type Exit, type Host, type Testbed, type Typing, type Wire } from '../testbed.ts'
import { SimulatedHost } from './host.ts'

/** Paths travel over the network, so a seed repeats only if they have one length on all machines. */
const PATH_LENGTH = 120

export class SimulatedTestbed implements Testbed {
  readonly world: World
  readonly hosts: SimulatedHost[] = []
  /** What a sync takes on the servers' disks, beyond the usual. */
  syncMs = 0
  readonly webhook = { url: 'http://webhook.invalid', taken: [] as JournalEntry[] }
  private readonly scratch = scratchDirectory('holdfast-jobs-')
  readonly directory = `${this.scratch}/`.padEnd(PATH_LENGTH, 'x')
  readonly sharedDirectory = this.directory
  private readonly applications: Life
  private readonly stores = new Map<string, VirtualStore>()

  constructor(seed: number) {
    mkdirSync(this.directory)
    this.world = new World(seed, { server: [], sentinel: [], proxy: [] })
    this.world.receiver = (_, body, answer) => {
      this.webhook.taken.push(JSON.parse(body))
      answer('')
    }
    this.applications = new Life(this.world.time, '10.1.0.1')
  }

  nowMs(): number {
    return Math.floor(EPOCH_MS + this.world.time.now)
  }

  sleep(ms: number): Promise<void> {
    return this.world.pass(ms)
  }

  after(ms: number, run: () => void): void {
    this.world.time.after(ms, run)
  }

  note(text: string): void {
    this.world.note('*', text)
  }

  async addHost(isNamed: boolean): Promise<Host> {
    const number = this.hosts.length + 1
    const address = `10.0.${number}.2`
    const host = new SimulatedHost(this, isNamed ? `db-${number}` : address, address)
    this.world.network.names.set(host.name, address)
    this.hosts.push(host)
    return host
  }

  async holdfast(args: readonly string[], { env, stdin, interruptMs }: Typing): Promise<Exit> {
    const tool = new ToolProcess(this.world, { env: { ...env }, stdin })
    this.after(interruptMs ?? COMMAND_MS_MAX, () => tool.interrupt())
    return tool.run(args)
  }

  dial(host: Host, port: number, _ca: null, data: (bytes: Buffer) => void, closed: () => void): Wire {
    let early: Buffer[] | null = []
    const write = (bytes: Buffer): unknown => early?.push(bytes) ?? socket.send(bytes, 0, bytes.length)
    const socket = this.world.network.dial(this.applications, host.address, port, {
      opened() {
        const bytes = Buffer.concat(early)
        early = null
        write(bytes)
      },
      data: (chunk, n) => data(Buffer.from(chunk.subarray(0, n))),
      closed,
    })
    return { write, close: socket.destroy }
  }

  storeAt(location: string): VirtualStore {
    return this.stores.getOrInsertComputed(location, () => {
      const store = new VirtualStore(this.world.time, this.world.random)
      store.onChange = (name, bytes) => {
        const path = join(location, name)
        if (bytes === undefined) return rmSync(path, { force: true })
        mkdirSync(dirname(path), { recursive: true })
        writeFileSync(path, wrap(name, bytes, undefined))
      }
      return store
    })
  }

  [Symbol.dispose](): void {
    rmSync(this.scratch, { recursive: true })
  }
}
