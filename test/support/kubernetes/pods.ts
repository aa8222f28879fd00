/*
 * The pods' program as processes on loopback, with the chart's configuration and without a state, as Compose
 * runs it. Each pod is a number.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Certificates } from '../certificates.ts'
import { endTogether } from '../end-together.ts'
import { node, program } from '../programs.ts'
import { knownSecrets, render, type Values } from './manifest.ts'

export const PASSWORD = 'of-the-shop'
/** What a state would add to the configuration of a server. */
export const SHARING = 'shared-config yes\nshared-config-same-files yes\nmasteruser holdfast-node\n'
export const DIST: string = join(dirname(program('cli', 'bundle')), '..')

export class Pods {
  readonly files = new Certificates()
  readonly logs: string[] = []
  /** The first port. Each pod has three: for clients, for probes, and `primary-port`. */
  base = 0
  /** For the pods that start from now on. */
  dist = DIST
  env: NodeJS.ProcessEnv = {}
  servers: number[] = []
  sentinels: number[] = []
  private configs: Record<string, string> = {}
  private readonly running = new Map<number, ChildProcess>()

  portOf(pod: number): number {
    return this.base + 3 * pod
  }

  addresses(some: number[]): string[] {
    return some.map(pod => `127.0.0.1:${this.portOf(pod)}`)
  }

  configure(values: Values): void {
    const common = { ...knownSecrets, 'server.config': { 'warm-up': 'no' } }
    const maps = render({ ...common, ...values }).filter(({ kind }) => kind === 'ConfigMap')
    this.configs = Object.assign({}, ...maps.map(map => map.data))
    this.configs['server.conf'] += SHARING
    this.configs['sentinel.conf'] += 'sentinel auth-user mymaster holdfast-node\n'
    this.files.write('password', PASSWORD)
  }

  /** Says which pods the release has. */
  list(servers: number[], sentinels: number[]): void {
    Object.assign(this, { servers, sentinels })
    this.files.write('servers', this.addresses(servers).join('\n'))
    this.files.write('sentinels', this.addresses(sentinels).join('\n'))
  }

  launch(pod: number, ...args: string[]): ChildProcess {
    const { files, logs } = this
    mkdirSync(files.path(`data-${pod}`), { recursive: true })
    const env = {
      ...{ POD_NAME: '127', HOLDFAST_DOMAIN: '0.0.1', POD_NAMESPACE: 'test', HOLDFAST_BIND: '127.0.0.1' },
      HOLDFAST_DEPLOYMENT_ID: 'holdfast.test',
      HOLDFAST_PORT: String(this.portOf(pod)),
      HOLDFAST_CONFIG: files.path(`${pod}.conf`),
      HOLDFAST_DATA: files.path(`data-${pod}`),
      HOLDFAST_PRIMARY_NAME: 'mymaster',
      HOLDFAST_SENTINELS: this.addresses(this.sentinels).join(),
      HOLDFAST_SERVERS_FILE: files.path('servers'),
      HOLDFAST_PASSWORD_FILE: files.path('password'),
      HOLDFAST_SERVER_USER: 'holdfast-node',
      ...this.env,
    }
    const child = spawn(node, [join(this.dist, 'kubernetes/main.js'), ...args], { env })
    logs[pod] ??= ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (logs[pod] += chunk))
    return child
  }

  start(...some: number[]): void {
    for (const pod of some) {
      const [kind, port] = [this.servers.includes(pod) ? 'server' : 'sentinel', this.portOf(pod)]
      const own = this.configs[`${kind}.conf`]!.replace(/^((?:tls-)?port) [1-9]\d+/m, `$1 ${port}`)
        .replace(/^(control-port) \d+/m, `$1 ${port + 1}`)
        .replace(/^(primary-port) \d+/m, `$1 ${port + 2}`)
        .replace(/holdfast-0\.[\w.-]+([ :])6379/, (_, between) => `127.0.0.1${between}${this.base}`)
      this.files.write(`${pod}.conf`, own)
      this.running.set(pod, this.launch(pod, kind))
    }
  }

  async stop(signal: NodeJS.Signals, ...some: number[]): Promise<void> {
    const children = some.flatMap(pod => this.running.get(pod) ?? [])
    await endTogether(children, signal)
  }

  /** Kills them, and empties their volumes and logs. */
  async wipe(...some: number[]): Promise<void> {
    await this.stop('SIGKILL', ...some)
    for (const pod of some) {
      rmSync(this.files.path(`data-${pod}`), { recursive: true, force: true })
      this.logs[pod] = ''
    }
  }

  printLogs(): void {
    for (const pod of this.running.keys()) console.log(pod, this.logs[pod]!.slice(-3000))
  }

  async remove(): Promise<void> {
    await this.stop('SIGKILL', ...this.running.keys())
    this.files.remove()
  }
}
