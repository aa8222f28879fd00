/* A host with a disk, on which one real node runs at a time. */
import { offlineParts } from '../../../server/io/offline-parts.ts'
import { defaultConfig, loadConfig } from '../../../server/node/config.ts'
import { createNode, type Node } from '../../../server/node/create-node.ts'
import { offlinePorts } from '../../../server/node/offline-node.ts'
import type { Listeners, NodePorts } from '../../../server/node/ports.ts'
import type { Sessions } from '../../../server/node/sessions.ts'
import { readConfig } from '../../../shared/config/parse.ts'
import type { ShutdownSignal } from '../../../shared/ports/process.ts'
import type { Random } from '../../../shared/ports/random.ts'
import { SeededRandom } from '../../unit/replication/network.ts'
import type { VirtualClock } from '../clock.ts'
import { VirtualDisk, VirtualFiles } from './disk.ts'
import { Life } from './life.ts'
import type { VirtualNetwork } from './network.ts'

const EPOCH_MS = 1_700_000_000_000
/** How far the monotonic clock advances at each reading, so that work in slices has slices. */
const US_PER_READING = 2
const SYSTEM = offlineParts()
const PROCESS = {
  ...SYSTEM.processInfo(),
  pid: 1,
  rss: 0,
  heapUsed: 0,
  cpuUser: 0,
  cpuSystem: 0,
  cpuUserMain: 0,
  cpuSystemMain: 0,
}
const NO_INCLUDES = { read: () => '', glob: () => [] }

interface Surroundings {
  readonly time: VirtualClock
  readonly random: Random
  readonly network: VirtualNetwork
  readonly trace: string[]
}

export class Machine {
  readonly host: string
  readonly disk: VirtualDisk
  /** The node of the current or last process. */
  node!: Node
  /** Its log. */
  log: string[] = []
  isReady = false
  /** Null while it runs, and if it was killed. */
  exitCode: number | null = null
  /** How far the wall clock is ahead. */
  skewMs = 0
  private readonly world: Surroundings
  private life: Life | null = null
  private config = ''
  private onSignal: ((signal: ShutdownSignal) => void) | null = null

  constructor(world: Surroundings, host: string) {
    this.world = world
    this.host = host
    this.disk = new VirtualDisk(world.random, () => this.wallUs() / 1000)
  }

  get isRunning(): boolean {
    return this.life?.alive ?? false
  }

  /** Starts a process, with the configuration of the last one unless another is given. */
  boot(text = this.config): void {
    if (this.isRunning) throw new Error(`${this.host} is running`)
    const life = new Life(this.world.time, this.host)
    life.atEnd.add(() => (this.isReady = false))
    this.life = life
    this.config = text
    this.log = []
    this.exitCode = null
    this.onSignal = null
    const ports = this.ports(life)
    const config = { ...defaultConfig(), chunkMib: 1 }
    const source = { file: null, stdin: `protected-mode no\n${text}`, options: null }
    loadConfig(config, readConfig(source, NO_INCLUDES, ports.log.warning), ports.files)
    this.node = createNode(config, ports)
    this.node.start({ ready: () => (this.isReady = true) })
  }

  /** A signal that is not handled yet ends the process. */
  signal(signal: ShutdownSignal): void {
    this.life?.soon(() => (this.onSignal === null ? this.kill() : this.onSignal(signal)))
  }

  /** The node is not told: it only never hears from its ports again. */
  kill(): void {
    this.life?.close()
  }

  losePower(): void {
    this.kill()
    this.disk.losePower()
  }

  private wallUs(): number {
    return Math.floor((EPOCH_MS + this.skewMs) * 1000 + this.world.time.now * 1000)
  }

  private ports(life: Life): NodePorts {
    const { time, network, trace } = this.world
    let spentUs = 0
    const offline = offlinePorts({
      lua: SYSTEM.lua,
      clock: {
        wallMs: () => Math.floor(this.wallUs() / 1000),
        wallUs: () => this.wallUs(),
        monotonicUs: () => time.now * 1000 + (spentUs += US_PER_READING),
      },
      random: new SeededRandom(this.world.random.below(2 ** 32)),
      processInfo: () => PROCESS,
    })
    const note = (text: string): void => {
      if (!life.alive) return
      this.log.push(text)
      trace.push(`${time.now.toFixed(3)} ${this.host} ${text}`)
    }
    return {
      ...offline,
      timers: life,
      log: { ...offline.log, notice: note, warning: note },
      files: new VirtualFiles(this.disk, life),
      network: {
        ...offline.network,
        dial: ({ host, port }, events) => network.dial(life, host, port, events),
        listeners: (sessions, { server }) => this.listeners(life, sessions, server.store.number('port')),
      },
      process: {
        ...offline.process,
        pid: PROCESS.pid,
        exit: code => {
          if (life.alive) this.exitCode = code
          life.close()
        },
        restart: delayMs => {
          life.close()
          time.after(delayMs, () => this.life === life && this.boot())
        },
        fault: () => life.close(),
        onSignal: handle => (this.onSignal = handle),
      },
    }
  }

  /** Only `port`: no TLS, unix socket or `primary-port`. */
  private listeners(life: Life, sessions: Sessions, port: number): Listeners {
    let stop: (() => void) | null = null
    const listeners = {
      isClosed: false,
      open: (done: (failure: string | null) => void) => {
        listeners.isClosed = false
        stop = this.world.network.listen(life, port, connection => sessions.accept(connection, null))
        life.soon(() => done(stop === null ? `Failed listening on port ${port} (tcp), aborting.` : null))
      },
      close() {
        listeners.isClosed = true
        stop?.()
      },
      drainRelays: (done: () => void) => life.soon(done),
      closeAfterRelaying(done: () => void) {
        listeners.close()
        life.soon(done)
      },
    }
    return listeners
  }
}
