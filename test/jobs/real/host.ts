/*
 * A host of the lab's network with its own /etc, /run, /var and /usr/local/bin, this checkout as /opt, and
 * a /mnt that all hosts share. It stands in for systemd: it runs the units' ExecStart lines as their user,
 * waits for their notice, and serves the `systemctl` and `ssh` of scripts.
 */
import type { ChildProcess, StdioOptions } from 'node:child_process'
import { once } from 'node:events'
import {
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { until } from '../../lab/clock.ts'
import { ip, type Host as Namespace } from '../../lab/network.ts'
import { demand } from '../../simulation/checkers/violation.ts'
import { DatagramListener } from '../../support/datagrams.ts'
import { type Host, inStartOrder, type Kind, type Unit } from '../testbed.ts'

const checkout = join(import.meta.dirname, '../../..')
const OWN = ['etc', 'run', 'var/lib', 'var/cache', 'usr/local/bin']
/** Not the checkout itself, which may be closed to the units' user. */
const MOUNT = `set -e
  for d in dist node_modules; do mount --bind "$2/$d" "$1/opt/$d"; done
  touch "$1/opt/node" && mount --bind '${process.execPath}' "$1/opt/node"
  mount --bind shared /mnt
  for d in opt ${OWN.join(' ')}; do mount --rbind "$1/$d" "/$d"; done`
/** Programs ask the process that has started their script. */
const ASK = 'echo "$@" >&3; read code <&3; exit $code'
/** All machines see the working directory, so what only copies files runs where it is. */
const PROGRAMS = {
  systemctl: ASK,
  ssh: `[ "$1" = -t ] || exec sh -c "$2"\nset -- ssh "$2" "cd '$PWD'; $3"\n${ASK}`,
  sudo: 'exec "$@"',
}
/** A user namespace has only one user. */
const uid = / 1\n$/.test(readFileSync('/proc/self/uid_map', 'utf8')) ? 0 : 999

class RealUnit implements Unit {
  readonly kind: Kind
  stops = 0
  private readonly host: RealHost
  private readonly name: string
  private readonly configFile: string
  private isWanted = false
  private child: ChildProcess | undefined

  constructor(host: RealHost, name: string) {
    this.host = host
    this.name = name
    const [, kind, file] = this.setting('ExecStart').split(' ')
    this.kind = kind as Kind
    this.configFile = host.path(file)
  }

  get isRunning(): boolean {
    return this.isWanted && this.isAlive
  }

  private get isAlive(): boolean {
    return this.child?.exitCode === null && this.child.signalCode === null
  }

  get config(): string {
    return readFileSync(this.configFile, 'latin1')
  }

  set config(text: string) {
    writeFileSync(this.configFile, text, 'latin1')
  }

  async start(): Promise<void> {
    const { host, name } = this
    const [state, socket] = [host.path(`var/lib/${this.setting('StateDirectory')}`), host.path(`run/${name}`)]
    const cache = host.path(`var/cache/${this.setting('CacheDirectory')}`)
    for (const path of [state, cache]) mkdirSync(path, { recursive: true })
    rmSync(socket, { force: true })
    const notices = new DatagramListener(socket)
    for (const path of [state, cache, socket, 'shared']) chownSync(path, uid, uid)
    const log = openSync(`${host.name}.${name}.log`, 'a')
    const user = [
      'setpriv',
      '--reuid',
      this.setting('User'),
      '--regid',
      this.setting('Group'),
      '--keep-groups',
    ]
    const command = [
      'env',
      '-C',
      '/',
      this.setting('Environment'),
      ...user,
      ...this.setting('ExecStart').split(' '),
    ]
    this.child = host.spawn(command, ['ignore', log, log], { NOTIFY_SOCKET: `/run/${name}` })
    closeSync(log)
    await until(() =>
      notices.text().includes('READY=1') ? undefined : `${name} is not ready on ${host.name}`,
    )
    notices.close()
    this.isWanted = true
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (!this.isRunning) return
    this.stops++
    this.isWanted = false
    this.child.kill(signal)
    await until(() => (this.isAlive ? `${this.name} does not stop on ${this.host.name}` : undefined))
  }

  private setting(key: string): string {
    const unit = readFileSync(this.host.path(`etc/systemd/system/${this.name}`), 'utf8')
    return new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1] ?? ''
  }
}

export class RealHost implements Host {
  readonly name: string
  readonly address: string
  private readonly namespace: Namespace
  private readonly byName = new Map<string, RealUnit>()
  private isCutOff = false

  /** Its files are in the working directory, below its name. */
  constructor(namespace: Namespace, isNamed: boolean) {
    this.namespace = namespace
    this.address = namespace.address
    this.name = isNamed ? `db-${this.address.split('.')[2]}` : this.address
    this.format()
  }

  get units(): RealUnit[] {
    return inStartOrder(this.byName.values())
  }

  /** Holdfast is installed. As on Debian, the machine's own name stands for loopback. */
  format(): void {
    this.byName.clear()
    rmSync(this.name, { recursive: true, force: true })
    for (const path of [
      ...OWN,
      'etc/systemd/system',
      'run/systemd/system',
      'opt/dist',
      'opt/node_modules',
      '../shared',
    ])
      mkdirSync(this.path(path), { recursive: true })
    const names = Array.from(
      { length: 255 },
      (_, n) => `${`db-${n}` === this.name ? '127.0.1.1' : `10.0.${n}.2`} db-${n}`,
    )
    const files = {
      'etc/passwd': `root:x:0:0::/:/bin/sh\nredis:x:${uid}:${uid}::/:/bin/false`,
      'etc/group': `root:x:0:\nredis:x:${uid}:`,
      'etc/nsswitch.conf': 'hosts: files',
      'etc/hosts': names.join('\n'),
      ...Object.fromEntries(
        Object.entries(PROGRAMS).map(([name, code]) => [`usr/local/bin/${name}`, `#!/bin/sh\n${code}`]),
      ),
    }
    for (const [path, content] of Object.entries(files))
      writeFileSync(this.path(path), `${content}\n`, { mode: 0o755 })
    symlinkSync('/opt/dist/cli/main.js', this.path('usr/local/bin/holdfast'))
    symlinkSync('/opt/node', this.path('usr/local/bin/node'))
  }

  async install(directory: string, mode = ''): Promise<void> {
    await this.shell(`sh '${directory}/install.sh' ${mode}`)
  }

  async shell(script: string, others: readonly RealHost[] = []): Promise<string> {
    const child = this.spawn(['sh', '-ec', `exec 2>&1\n${script}`], ['ignore', 'pipe', 'inherit', 'pipe'])
    const serve = async (line = child.stdio[3]): Promise<void> => {
      for await (const request of line) {
        const words = `${request}`.trim().split(' ')
        if (words[0] === 'ssh')
          await others.find(({ name }) => name === words[1]).shell(words.slice(2).join(' '))
        line.write(`${words[0] === 'ssh' ? 0 : await this.systemctl(words)}\n`)
      }
    }
    const [said, [code]] = await Promise.all([text(child.stdout), once(child, 'exit'), serve()])
    demand(code === 0, 'job', () => `on ${this.name}, ${script} exits with ${code}: ${said}`)
    return said
  }

  private async systemctl(words: readonly string[]): Promise<number> {
    const [verb, ...names] = words.filter(word => !word.startsWith('-'))
    const services = names.map(name => name.replace(/(\.service)?$/, '.service'))
    if (!services.every(name => existsSync(this.path(`etc/systemd/system/${name}`)))) return 5
    const units = inStartOrder(
      services.map(name => this.byName.getOrInsertComputed(name, () => new RealUnit(this, name))),
    )
    if (verb === 'is-active') return units.some(unit => unit.isRunning) ? 0 : 3
    if (verb === 'disable') return Promise.all(units.map(unit => this.disable(unit))).then(() => 0)
    if (verb === 'stop' || verb === 'restart')
      for (const unit of units.toReversed()) await unit.stop('SIGTERM')
    if (verb === 'start' || verb === 'restart' || words.includes('--now'))
      for (const unit of units) if (!unit.isRunning) await unit.start()
    return 0
  }

  async disable(unit: Unit): Promise<void> {
    await unit.stop('SIGTERM')
    for (const [name, each] of this.byName) if (each === unit) this.byName.delete(name)
  }

  async losePower(): Promise<void> {
    await this.cutOff()
    await Promise.all(this.units.map(unit => unit.stop('SIGKILL')))
  }

  cutOff(): Promise<void> {
    return this.route(true)
  }

  reconnect(): Promise<void> {
    return this.route(false)
  }

  private async route(isCutOff: boolean): Promise<void> {
    if (isCutOff === this.isCutOff) return
    this.isCutOff = isCutOff
    await ip([
      `rule ${isCutOff ? 'add' : 'delete'} from ${this.address} priority 2 blackhole`,
      `rule ${isCutOff ? 'add' : 'delete'} to ${this.address} priority 2 blackhole`,
    ])
  }

  path(path: string): string {
    return join(this.name, path)
  }

  spawn(command: readonly string[], stdio: StdioOptions, env: Record<string, string> = {}): ChildProcess {
    const mounted = [
      'unshare',
      '--mount',
      'sh',
      '-c',
      `${MOUNT}; shift 2; exec "$@"`,
      'sh',
      this.name,
      checkout,
    ]
    return this.namespace.spawn([...mounted, ...command], {
      stdio,
      env: { PATH: '/usr/local/bin:/usr/bin:/bin', ...env },
    })
  }
}
