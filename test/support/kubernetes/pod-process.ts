/*
 * One pod of a rendered StatefulSet as a local process: the container's own command, environment, mounts,
 * probes and signals, with its own address. It does what a kubelet does for one container.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { get as getSecurely } from 'node:https'
import { join } from 'node:path'
import { dnsEnvironment } from './dns-environment.ts'
import type { KubernetesObject } from './manifest.ts'

const root = join(import.meta.dirname, '../../..')

/** Translates a command of the image into a local one. */
function here(words: readonly string[]): string[] {
  return words.map(word =>
    word === 'node' ? join(root, 'node_modules/.bin/node') : word.replace(/^\/app(?=\/)/, join(root, 'dist')),
  )
}

interface Probe {
  httpGet: { path: string; port: string; scheme?: 'HTTP' | 'HTTPS' }
  periodSeconds: number
  timeoutSeconds: number
  failureThreshold: number
}

export interface Container {
  name: string
  command: string[]
  args?: string[]
  env?: {
    name: string
    value?: string
    valueFrom?: { fieldRef: { fieldPath: string } }
  }[]
  ports?: { name: string; containerPort: number }[]
  startupProbe?: Probe
  livenessProbe?: Probe
  readinessProbe?: Probe
  volumeMounts?: { name: string; mountPath: string; readOnly?: boolean }[]
  securityContext: { capabilities: { drop: string[] }; allowPrivilegeEscalation: boolean }
}

export interface Volume {
  name: string
  configMap?: { name: string; optional?: boolean }
  secret?: { secretName: string; items?: { key: string; path: string }[] }
  projected?: {
    sources: { serviceAccountToken?: { path: string }; configMap?: { items: { path: string }[] } }[]
  }
  emptyDir?: object
}

export interface PodSpec {
  containers: [Container]
  volumes?: Volume[]
  serviceAccountName?: string
  terminationGracePeriodSeconds?: number
}

/** The cluster's services for a pod. */
export interface Surroundings {
  readonly namespace: string
  readonly hostsPath: string
  readonly api: { port: number; certificate: Buffer; token(account: string): string }
  object(kind: string, name: string): KubernetesObject
  has(kind: string, name: string): boolean
  /** Called with each event of the pod, for the log. */
  readonly log: (text: string) => void
}

export class PodProcess {
  readonly name: string
  readonly ip: string
  readonly spec: PodSpec
  readonly labels: Record<string, string>
  ready: boolean
  terminating: boolean
  restarts: number
  /** The number of readiness probes so far. */
  probes = 0
  output: string
  /** Null until it has ended for good. */
  exitCode: number | null
  private readonly around: Surroundings
  private readonly directory: string
  private readonly dataDirectory: string
  private child: ChildProcess | null
  private over: boolean
  private back: Promise<void>
  private timer: NodeJS.Timeout | undefined

  /** @param dataDirectory the volume, which is kept when the pod is deleted */
  constructor(
    name: string,
    ip: string,
    template: { spec: PodSpec; metadata: { labels: Record<string, string> } },
    directories: { own: string; data: string },
    around: Surroundings,
  ) {
    this.name = name
    this.ip = ip
    this.spec = template.spec
    this.labels = template.metadata.labels
    this.ready = false
    this.terminating = false
    this.restarts = 0
    this.output = ''
    this.exitCode = null
    this.around = around
    this.directory = directories.own
    this.dataDirectory = directories.data
    this.child = null
    this.over = false
    this.back = Promise.resolve()
  }

  get container(): Container {
    return this.spec.containers[0]
  }

  port(name: string): number {
    const found = this.container.ports?.find(port => port.name === name)
    if (found === undefined) throw new Error(`${this.name} has no port ${name}`)
    return found.containerPort
  }

  start(): void {
    rmSync(this.directory, { recursive: true, force: true })
    mkdirSync(this.directory, { recursive: true })
    mkdirSync(this.dataDirectory, { recursive: true })
    this.mount()
    this.run()
  }

  /**
   * Kills the container's process as in a power cut; the kubelet restarts it when `back` resolves. If it
   * restarts at once, the sentinels may not have noticed.
   */
  kill9(back: Promise<void> = Promise.resolve()): void {
    this.back = back
    this.child?.kill('SIGKILL')
  }

  freeze(): void {
    this.child?.kill('SIGSTOP')
  }

  /** Stops both the container and the kubelet, without any notification. */
  loseNode(): void {
    this.over = true
    clearTimeout(this.timer)
    this.freeze()
  }

  thaw(): void {
    this.child?.kill('SIGCONT')
  }

  /** Deletes the pod: SIGTERM, and SIGKILL after the grace period. */
  async remove(graceSeconds = this.spec.terminationGracePeriodSeconds ?? 30): Promise<void> {
    this.terminating = true
    this.over = true
    clearTimeout(this.timer)
    const { child } = this
    if (child !== null && child.exitCode === null && child.signalCode === null) {
      const ended = once(child, 'exit')
      if (graceSeconds === 0) child.kill('SIGKILL')
      else child.kill('SIGTERM')
      const late = setTimeout(() => child.kill('SIGKILL'), graceSeconds * 1000)
      await ended
      clearTimeout(late)
    }
    this.ready = false
    const handover = /Handed over to .*|Nobody took over.*/.exec(this.output)
    if (handover !== null) this.around.log(`${this.name}: ${handover[0]}`)
    rmSync(this.directory, { recursive: true, force: true })
  }

  /** Resolves with the exit code of a pod that ends by itself. */
  async ended(): Promise<number | null> {
    if (this.child !== null && this.child.exitCode === null) await once(this.child, 'exit')
    return this.child?.exitCode ?? null
  }

  // Mounts --------------------------------------------------------------------------------------------------

  private mountDirectory(volume: string): string {
    return volume === 'data' && !this.spec.volumes?.some(({ name }) => name === 'data')
      ? this.dataDirectory
      : join(this.directory, volume)
  }

  private mount(): void {
    for (const volume of this.spec.volumes ?? []) {
      const directory = join(this.directory, volume.name)
      mkdirSync(directory)
      for (const [name, content] of this.filesOf(volume)) writeFileSync(join(directory, name), content)
      const { readOnly } = this.container.volumeMounts?.find(({ name }) => name === volume.name) ?? {}
      if (readOnly) chmodSync(directory, 0o555)
    }
  }

  /** The kubelet renews the files of Secrets that have changed. */
  renewSecrets(): void {
    for (const volume of this.over ? [] : (this.spec.volumes ?? []).filter(({ secret }) => secret)) {
      for (const [name, content] of this.filesOf(volume)) {
        const path = join(this.directory, volume.name, name)
        if (!readFileSync(path).equals(Buffer.from(content))) writeFileSync(path, content)
      }
    }
  }

  private filesOf({ configMap, projected, secret }: Volume): [string, string | Buffer][] {
    const { api, object, has } = this.around
    if (configMap?.optional && !has('ConfigMap', configMap.name)) return []
    if (configMap) return Object.entries(object('ConfigMap', configMap.name).data as Record<string, string>)
    if (secret) {
      const data = object('Secret', secret.secretName).data as Record<string, string>
      const items = secret.items ?? Object.keys(data).map(key => ({ key, path: key }))
      return items.map(({ key, path }) => [path, Buffer.from(data[key]!, 'base64')])
    }
    return (projected?.sources ?? []).flatMap(({ serviceAccountToken, configMap: certificates }) => {
      const files: [string, string | Buffer][] = []
      if (serviceAccountToken)
        files.push([serviceAccountToken.path, api.token(this.spec.serviceAccountName!)])
      for (const { path } of certificates?.items ?? []) files.push([path, api.certificate])
      return files
    })
  }

  /** The local path for a path inside the container. */
  private translate(text: string): string {
    for (const { name, mountPath } of this.container.volumeMounts ?? []) {
      if (text === mountPath || text.startsWith(`${mountPath}/`)) {
        return this.mountDirectory(name) + text.slice(mountPath.length)
      }
    }
    return text
  }

  // The process ---------------------------------------------------------------------------------------------

  private environment(): Record<string, string> {
    const { api, hostsPath, namespace } = this.around
    const fields: Record<string, string> = {
      'metadata.name': this.name,
      'metadata.namespace': namespace,
      'status.podIP': this.ip,
    }
    const env: Record<string, string> = {
      PATH: process.env.PATH ?? '',
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: String(api.port),
      ...dnsEnvironment(hostsPath),
    }
    for (const { name, value, valueFrom } of this.container.env ?? []) {
      const text = valueFrom ? fields[valueFrom.fieldRef.fieldPath] : value
      if (text === undefined) throw new Error(`${name} of ${this.name} has no value`)
      env[name] = this.translate(text.replace(/\$\(([A-Z_]+)\)/g, (all, other: string) => env[other] ?? all))
    }
    return env
  }

  /** Like `kubectl exec -i`; returns the output. */
  exec(words: string[], input: string): string {
    const [program, ...args] = here(words)
    const options = { env: this.environment(), input, encoding: 'utf8', timeout: 30_000 } as const
    const { stdout, stderr } = spawnSync(program!, args, options)
    return stdout + stderr
  }

  private run(): void {
    const { command, args = [], securityContext } = this.container
    const words = here([...command, ...args])
    // Root may do everything, a container of the chart may not.
    const strict = process.getuid?.() === 0 && securityContext.capabilities.drop.includes('ALL')
    const before = strict ? ['setpriv', '--bounding-set=-all', '--inh-caps=-all', '--no-new-privs'] : []
    const [program, ...rest] = [...before, ...words]
    const child = spawn(program!, rest, {
      cwd: root,
      env: this.environment(),
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.child = child
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', chunk => {
        this.output = (this.output + String(chunk)).slice(-200_000)
      })
    }
    child.once('error', error => {
      this.output += error.message
    })
    child.once('exit', code => {
      this.ready = false
      clearTimeout(this.timer)
      this.exitCode = code
      if (this.over || this.container.startupProbe === undefined) return
      this.around.log(`${this.name} ended and is started again`)
      this.restarts++
      void this.back.then(() => {
        if (!this.over) this.timer = setTimeout(() => this.run(), 100)
      })
    })
    if (this.container.startupProbe) this.probe(child)
  }

  // Probes --------------------------------------------------------------------------------------------------

  /** The startup probe until it succeeds; then the readiness and liveness probes. */
  private probe(child: ChildProcess): void {
    const { startupProbe, livenessProbe, readinessProbe } = this.container as Required<Container>
    let started = false
    const failures = { startup: 0, liveness: 0, readiness: 0 }
    let livenessAt = 0
    const round = async () => {
      if (this.child !== child || this.over) return
      if (!started) {
        started = await this.succeeds(startupProbe)
        failures.startup += started ? 0 : 1
        if (failures.startup >= startupProbe.failureThreshold) child.kill('SIGTERM')
        this.later(round, started ? 0 : startupProbe.periodSeconds)
        return
      }
      const ready = await this.succeeds(readinessProbe)
      this.probes++
      failures.readiness = ready ? 0 : failures.readiness + 1
      if (this.child !== child || this.over) return
      if (ready !== this.ready && (ready || failures.readiness >= readinessProbe.failureThreshold)) {
        this.ready = ready
        this.around.log(`${this.name} is ${ready ? 'ready' : 'not ready'}`)
      }
      if (Date.now() >= livenessAt) {
        livenessAt = Date.now() + livenessProbe.periodSeconds * 1000
        failures.liveness = (await this.succeeds(livenessProbe)) ? 0 : failures.liveness + 1
        if (failures.liveness >= livenessProbe.failureThreshold) child.kill('SIGTERM')
      }
      this.later(round, readinessProbe.periodSeconds)
    }
    void round()
  }

  private later(work: () => Promise<void>, seconds: number): void {
    if (!this.over) this.timer = setTimeout(() => void work(), seconds * 1000)
  }

  private succeeds({ httpGet, timeoutSeconds }: Probe): Promise<boolean> {
    const options = { host: this.ip, port: this.port(httpGet.port), path: httpGet.path, agent: false }
    // The kubelet neither checks certificates nor sends one.
    const send = httpGet.scheme === 'HTTPS' ? getSecurely : get
    const all = { ...options, timeout: timeoutSeconds * 1000, rejectUnauthorized: false }
    return new Promise(resolve => {
      const request = send(all, response => {
        response.resume()
        resolve(response.statusCode! >= 200 && response.statusCode! < 400)
      })
      request.on('timeout', () => request.destroy(new Error('late')))
      request.on('error', () => resolve(false))
    })
  }
}
