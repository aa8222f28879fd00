/* A host on which one real sentinel runs at a time. Its configuration file is replaced as a whole, or not. */
import { SentinelConfig } from '../../../sentinel/config/sentinel-config.ts'
import type { Action } from '../../../sentinel/core/events.ts'
import type { Periods } from '../../../sentinel/core/periods.ts'
import { createState } from '../../../sentinel/core/state.ts'
import type { SentinelState } from '../../../sentinel/core/types.ts'
import { coreTime } from '../../../sentinel/engine/sentinel.ts'
import { createSentinel } from '../../../sentinel/node/create-sentinel.ts'
import { attachJournals } from '../../../sentinel/node/journal.ts'
import type { SentinelPorts } from '../../../sentinel/node/ports.ts'
import { VirtualDisk, VirtualFiles } from './disk.ts'
import { Host, NO_DESCRIPTOR_LIMIT, PROCESS, type Surroundings } from './host.ts'
import type { Life } from './life.ts'

export const SENTINEL_PORT = 26379
/** Redis's 30 s would make every run with a pause that much longer. */
const TILT_PERIOD_MS = 3000

export class SentinelMachine extends Host {
  state!: SentinelState
  /** The longest time that a save takes. */
  slowestDiskMs = 4
  /** A save has two syncs, each of which takes this much longer. */
  syncMs = 0
  /** Those that differ from Redis's. */
  periods: Partial<Periods> = { tiltPeriod: TILT_PERIOD_MS }
  /** Its disk never refuses; the simulation of the core has those that do. */
  readonly forgetful = false
  readonly forgot = false
  /** Signs hellos. This one is cheap, but takes passwords of one length for the same. */
  sign = (password: string, text: string): string => `${password.length}.${text.length}`
  onStart: () => void = () => {}
  onStep: (actions: readonly Action[]) => void = () => {}
  node!: ReturnType<typeof createSentinel>
  file!: string
  /** It has only the journal. */
  disk!: VirtualDisk
  private atExit: (() => void)[] = []

  constructor(world: Surroundings, host: string, file: string) {
    super(world, host)
    this.replaceDisk(file)
  }

  get myid(): string {
    return this.state.myid
  }

  /** The process must have ended. */
  replaceDisk(file: string): void {
    this.file = file
    this.disk = new VirtualDisk(this.world.random, () => this.wallUs() / 1000)
  }

  override losePower(): void {
    super.losePower()
    if (this.world.written) this.disk.losePower()
  }

  boot(): void {
    const life = this.beginLife()
    this.atExit = []
    const ports = this.ports(life)
    const config = new SentinelConfig()
    config.load(this.configLines(this.file))
    const now = coreTime(ports.clock)
    this.state = createState({
      myid: ports.random.hex(40),
      port: SENTINEL_PORT,
      seed: ports.random.below(2 ** 32),
      now,
      environment: {
        machine: this.world.machines?.[this.host],
        zone: this.world.zones?.[this.host],
        canExecute: () => false,
        canResolve: () => true,
        addressOf: host => this.addressOf(host),
        sign: this.sign,
      },
    })
    Object.assign(this.state.periods, this.periods)
    config.apply(this.state, now)
    const node = createSentinel({ store: config.store, state: this.state, loglevel: null }, ports)
    this.node = node
    const problem = node.loadUsers()
    if (problem !== null) throw new Error(problem)
    node.openJournals()
    this.world.network.listen(life, SENTINEL_PORT, connection => node.sessions.accept(connection, null))
    this.onStart()
    node.start({ stepped: (_state, actions) => this.onStep(actions) })
  }

  /** SIGTERM. */
  shutDown(): void {
    for (const run of this.atExit) run()
    this.kill()
  }

  private addressOf(host: string): string {
    return this.world.network.names.get(host) ?? host
  }

  private ports(life: Life): SentinelPorts {
    const { network, random, written } = this.world
    const delayMs = (): number => (this.slowestDiskMs * random.below(500)) / 1000
    return {
      ...this.commonPorts(life),
      rests: written !== undefined,
      journal:
        written &&
        (() => ({
          ...this.journalHost(this.atExit),
          files: new VirtualFiles(this.disk, life),
          attachJournals,
        })),
      network: {
        descriptors: NO_DESCRIPTOR_LIMIT,
        dial: ({ host, port }, events) => network.dial(life, host, port, events),
        close: () => life.close(),
      },
      names: { find: (host, _names, done) => life.soon(() => done(this.addressOf(host))), distrust() {} },
      stateFile: {
        save: (change, done) => {
          const text = change(this.file)
          life.in(delayMs() + this.syncMs, () => {
            this.file = text
            life.in(delayMs() + this.syncMs, () => done(null))
          })
        },
      },
      scripts: { run() {}, kill() {} },
      files: { readFile: () => null, writeFile: () => 'Read-only file system' },
      process: {
        info: () => PROCESS,
        setLogLevel() {},
        shutdown: () => life.close(),
        exit: () => life.close(),
      },
    }
  }
}
