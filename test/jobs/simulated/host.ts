/* A host of the simulator: one machine for each unit of `holdfast init`, all at one address. */
import { createHmac } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { demand } from '../../simulation/checkers/violation.ts'
import { PROCESS } from '../../simulation/world/host.ts'
import { Machine } from '../../simulation/world/machine.ts'
import { ProxyMachine } from '../../simulation/world/proxy-machine.ts'
import { SentinelMachine } from '../../simulation/world/sentinel-machine.ts'
import { boot, type Host, inStartOrder, type Kind, portOf, type Unit } from '../testbed.ts'
import type { SimulatedTestbed } from './testbed.ts'

/** About what Node takes to start a program. */
const START_MS = 200
const PATIENCE_MS = 60_000

class SimulatedUnit implements Unit {
  readonly kind: Kind
  readonly machine: Machine | SentinelMachine | ProxyMachine
  stops = 0
  /** The last `.set` file: a pattern for directives, and their lines. */
  updates = ''
  private isWanted = false
  private readonly host: SimulatedHost

  constructor(host: SimulatedHost, kind: Kind) {
    const { bed, address } = host
    this.host = host
    this.kind = kind
    if (kind === 'server') {
      this.machine = new Machine(bed.world, address, '')
      this.machine.storeAt = location => bed.storeAt(location)
    } else if (kind === 'sentinel') {
      this.machine = new SentinelMachine(bed.world, address, '')
      this.machine.periods = {}
      this.machine.sign = (password, text) => createHmac('sha256', password).update(text).digest('hex')
    } else this.machine = new ProxyMachine(bed.world, address, [])
  }

  get isRunning(): boolean {
    return this.isWanted && this.machine.isRunning
  }

  get config(): string {
    const { machine } = this
    if (machine instanceof Machine) return machine.configText
    return machine instanceof SentinelMachine ? machine.file : machine.config
  }

  set config(text: string) {
    const { machine } = this
    if (machine instanceof Machine) machine.disk.install(PROCESS.configFile, text)
    else if (machine instanceof SentinelMachine) machine.file = text
    else machine.config = text
  }

  async start(): Promise<void> {
    const { machine, host } = this
    await host.bed.sleep(START_MS)
    if (machine instanceof ProxyMachine) {
      machine.port = portOf(this)
      // The first unit is the sentinel, or a node that is still in the cluster.
      const neighbour = {
        get file() {
          return host.units[0].config
        },
      }
      machine.neighbour = /^logins-from/m.test(this.config) ? neighbour : null
    }
    if (machine instanceof Machine) machine.disk.syncMs = host.bed.syncMs
    machine.boot()
    if (machine instanceof Machine) await this.until('start', () => machine.isReady)
    this.isWanted = true
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const { machine } = this
    if (!machine.isRunning) return
    this.stops++
    this.isWanted = false
    if (signal === 'SIGKILL') machine.kill()
    else if (machine instanceof Machine) machine.signal(signal)
    else machine.shutDown()
    await this.until('stop', () => !machine.isRunning)
  }

  async update(updates: string): Promise<void> {
    if (updates === this.updates) return
    this.updates = updates
    const [names, ...lines] = updates.split('\n')
    await this.stop('SIGTERM')
    this.config = this.config.replace(new RegExp(`^(${names}) .*\n`, 'gim'), '') + lines.join('\n')
    await this.start()
  }

  private async until(verb: string, holds: () => boolean): Promise<void> {
    const { bed, name } = this.host
    for (const deadline = bed.nowMs() + PATIENCE_MS; !holds(); await bed.sleep(10))
      demand(
        bed.nowMs() < deadline,
        verb,
        () => `the ${this.kind} of ${name} does not ${verb}: ${this.machine.log.at(-1)}`,
      )
  }
}

export class SimulatedHost implements Host {
  readonly bed: SimulatedTestbed
  readonly name: string
  readonly address: string
  private readonly byFile = new Map<string, SimulatedUnit>()

  constructor(bed: SimulatedTestbed, name: string, address: string) {
    this.bed = bed
    this.name = name
    this.address = address
  }

  get units(): SimulatedUnit[] {
    return inStartOrder(this.byFile.values())
  }

  async install(directory: string, mode?: '--update'): Promise<void> {
    const read = (name: string): string => readFileSync(join(directory, name), 'latin1')
    for (const service of /^units='(.*)'/m.exec(read('install.sh'))[1].split(' ').sort()) {
      const [, kind, file] = /^ExecStart=\S+ (\w+) \S+\/(\S+)/m.exec(read(service))
      const updates = existsSync(join(directory, `${file}.set`)) ? read(`${file}.set`) : ''
      if (!this.byFile.has(file))
        this.byFile.set(
          file,
          Object.assign(new SimulatedUnit(this, kind as Kind), { config: read(file), updates }),
        )
      else if (mode === '--update') await this.byFile.get(file).update(updates)
    }
    await boot(this)
  }

  async disable(unit: Unit): Promise<void> {
    await unit.stop('SIGTERM')
    for (const [file, each] of this.byFile) if (each === unit) this.byFile.delete(file)
  }

  async losePower(): Promise<void> {
    for (const unit of this.units) {
      unit.stops++
      unit.machine.losePower()
    }
  }

  async cutOff(): Promise<void> {
    const { hosts, world } = this.bed
    for (const { address } of hosts.filter(host => host !== this)) {
      world.network.cut(this.address, address)
      world.network.cut(address, this.address)
    }
  }

  async reconnect(): Promise<void> {
    this.bed.world.network.heal()
    this.bed.world.network.plugIn(this.address)
  }

  format(): void {
    this.byFile.clear()
  }
}
