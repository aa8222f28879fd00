/* A host with a disk, on which one real node runs at a time. */

import { Backups } from '../../../server/backup/backups.ts'
import { allCommands } from '../../../server/commands/all.ts'
import { offlineParts } from '../../../server/io/offline-parts.ts'
import { clusterCode } from '../../../server/node/cluster/cluster-code.ts'
import { defaultConfig, loadConfig } from '../../../server/node/config.ts'
import { createNode, type Node } from '../../../server/node/create-node.ts'
import { attachJournal } from '../../../server/node/journal/server-journal.ts'
import { offlinePorts } from '../../../server/node/offline-node.ts'
import type { BackupPort, BusPort, Listeners, NodePorts } from '../../../server/node/ports.ts'
import type { Sessions } from '../../../server/node/sessions.ts'
import { Sharing } from '../../../server/shared-config/sharing.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { ShutdownSignal } from '../../../shared/ports/process.ts'
import { watchGates } from '../checkers/gates.ts'
import { VirtualDisk, VirtualFiles } from './disk.ts'
import { Host, PROCESS, type Surroundings } from './host.ts'
import type { Life } from './life.ts'
import { VirtualStore } from './store.ts'
import { takingTime, watchdogOf } from './work.ts'

const { lua, loadRe2, lazyCode, search } = offlineParts()

export class Machine extends Host {
  disk!: VirtualDisk
  /** What `backup-to local` keeps on that disk. */
  history!: VirtualStore
  /** The node of the current or last process. */
  node!: Node
  isReady = false
  /** Those that the next process knows. Its start takes less time with fewer. */
  commands = allCommands
  storeAt = (_location: string): VirtualStore => this.world.store
  /** How long a SAVE takes. */
  saveMs = 0
  /** Changes with each loss of power. */
  bootId = `${this.host}-0`
  /** Null while it runs, and if it was killed. */
  exitCode: number | null = null
  /** A process has its node, which has not started yet; it has loaded its data; it has ended by itself. */
  onCreate: (node: Node) => void = () => {}
  onReady: () => void = () => {}
  onExit: (code: number) => void = () => {}
  /** A process ends in any way, and `isReady` is still what it was; the power has gone. */
  onEnd: () => void = () => {}
  onPowerLoss: () => void = () => {}
  private powerLosses = 0
  private onSignal: ((signal: ShutdownSignal) => void) | null = null

  constructor(world: Surroundings, host: string, config: string) {
    super(world, host)
    this.replaceDisk(config)
  }

  /** The new disk has nothing but this configuration file. The process must have ended. */
  replaceDisk(config: string): void {
    this.disk = new VirtualDisk(this.world.random, () => this.wallUs() / 1000)
    this.history = new VirtualStore(this.world.time, this.world.random)
    const lines = ['protected-mode no', ...(this.world.written?.server ?? []), config]
    this.disk.install(PROCESS.configFile, lines.join('\n'))
  }

  get configText(): string {
    return this.disk.text(PROCESS.configFile.slice(1))
  }

  boot(): void {
    const life = this.beginLife()
    life.atEnd.add(() => {
      this.onEnd()
      this.isReady = false
    })
    this.exitCode = null
    this.onSignal = null
    const ports = this.ports(life)
    const commands = takingTime(this.commands, life, () => this.saveMs)
    const config = {
      ...defaultConfig(commands),
      chunkMib: 1,
      sharingCode: { Sharing },
      clusterCode,
    }
    loadConfig(config, this.configLines(latin1(ports.files.readNow(PROCESS.configFile))), ports.files)
    const backups = (): BackupPort => ({
      Backups,
      storeOf: store => this.storeAt(store.text('backup-to')).portOf(life),
      ownStore: () => this.history.portOf(life),
      refusalOf: () => null,
    })
    // Most scenarios are not about backups, and would only be slower with them.
    const hasBackups = config.store.given('backup-to')
    this.node = createNode(config, { ...ports, backups: hasBackups ? backups : undefined })
    watchGates(this.node)
    this.onCreate(this.node)
    this.node.start({
      ready: () => {
        this.isReady = life.alive
        if (life.alive) this.onReady()
      },
    })
  }

  /** A signal that is not handled yet ends the process. */
  signal(signal: ShutdownSignal): void {
    this.life?.soon(() => (this.onSignal === null ? this.kill() : this.onSignal(signal)))
  }

  override losePower(): void {
    super.losePower()
    this.disk.losePower()
    this.bootId = `${this.host}-${++this.powerLosses}`
    this.onPowerLoss()
  }

  private ports(life: Life): NodePorts {
    const { time, network } = this.world
    const common = this.commonPorts(life)
    const files = new VirtualFiles(this.disk, life)
    // The log is a file on the same disk.
    const { notice } = common.log
    common.log.notice = common.log.warning = text => {
      if (!common.log.avoidsDisk) files.enter('write')
      notice(text)
    }
    const atExit: (() => void)[] = []
    const offline = offlinePorts({
      ...common,
      lua,
      loadRe2,
      lazyCode,
      search,
      processInfo: () => PROCESS,
    })
    return {
      ...offline,
      ...common,
      files,
      journal: this.world.written && (() => ({ ...this.journalHost(atExit), attachJournal })),
      watchdog: watchdogOf(this.world, life, common.log),
      network: {
        ...offline.network,
        dial: ({ host, port }, events) => network.dial(life, host, port, events),
        listeners: (sessions, { server }, bus) =>
          this.listeners(life, sessions, server.store.number('port'), bus),
      },
      process: {
        ...offline.process,
        pid: PROCESS.pid,
        bootId: this.bootId,
        hostName: this.host,
        machine: this.world.machines?.[this.host],
        zone: this.world.zones?.[this.host],
        exit: code => {
          if (!life.alive) return
          for (const run of atExit) run()
          this.exitCode = code
          life.close()
          this.onExit(code)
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

  /** Only `port` and the cluster bus: no TLS, unix socket or `primary-port`. */
  private listeners(life: Life, sessions: Sessions, port: number, bus: BusPort | null): Listeners {
    let stopBus: (() => void) | null = null
    let stop: (() => void) | null = null
    const listeners = {
      isClosed: false,
      ioThreads: () => [],
      open: (done: (failure: string | null) => void) => {
        listeners.isClosed = false
        stop = this.world.network.listen(life, port, connection => sessions.accept(connection, null))
        stopBus = bus && this.world.network.listen(life, bus.port, connection => bus.accept(connection))
        life.soon(() => done(stop === null ? `Failed listening on port ${port} (tcp), aborting.` : null))
      },
      close() {
        listeners.isClosed = true
        stop?.()
        stopBus?.()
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
