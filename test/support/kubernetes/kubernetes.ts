/*
 * Kubernetes on one machine for the objects that the chart renders: StatefulSets and Deployments as
 * processes (pod-process.ts), Services as proxies that select their pods by label and readiness, host names,
 * volumes that are kept when pods are deleted, an API. Each pod has its own address, and a new one each time
 * it is created.
 */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { ApiServer } from './api-server.ts'
import { useHosts } from './cluster-dns.ts'
import { find, type KubernetesObject, type Manifest } from './manifest.ts'
import { PodProcess, type PodSpec, type Surroundings } from './pod-process.ts'

const namespace = 'default'
/** kube-proxy changes its rules at most this often. */
const PROXY_SYNC_MS = 1000
/** A look at the cluster may open a connection to every pod. */
const POLL_MS = 100
const clusters = new Set<Kubernetes>()

/** Also a Deployment, whose pods have no name in DNS but are numbered all the same. */
interface StatefulSet {
  serviceName?: string
  replicas: number
  template: { spec: PodSpec; metadata: { labels: Record<string, string> } }
}

interface ServiceSpec {
  clusterIP?: string
  publishNotReadyAddresses?: boolean
  selector: Record<string, string>
  ports: { name: string; port: number; targetPort: string }[]
}

export class Kubernetes {
  readonly pods: Map<string, PodProcess>
  readonly api: ApiServer
  readonly hostsPath: string
  /** A log of events, with times in ms since the start, for a test that failed. */
  readonly events: string[]
  manifest: Manifest
  private readonly directory: string
  private readonly startedAt: number
  /** The first three octets of all addresses; other runs on this machine use others. */
  private readonly net: string
  private nextAddress: number
  private readonly addresses: Map<string, string>
  private namesCached = false
  private readonly proxies: Server[]
  /** Called before a rolling update deletes a pod. */
  onUpdate: (pod: PodProcess) => Promise<void>

  constructor(manifest: Manifest) {
    this.pods = new Map()
    this.directory = mkdtempSync(join(tmpdir(), 'holdfast-cluster-'))
    this.hostsPath = join(this.directory, 'hosts.json')
    this.events = []
    this.manifest = manifest
    this.startedAt = performance.now()
    const octet = () => 1 + Math.floor(Math.random() * 254)
    this.net = `127.${octet()}.${octet()}`
    this.nextAddress = 1
    this.addresses = new Map()
    this.proxies = []
    this.onUpdate = async () => {}
    this.api = new ApiServer(() => this.manifest, namespace)
    this.api.onDelete = name => void this.delete(name)
    clusters.add(this)
    this.writeHosts()
    useHosts(this.hostsPath)
  }

  log(text: string): void {
    this.events.push(`${Math.round(performance.now() - this.startedAt)} ${text}`)
  }

  /** Like `helm install`: creates everything at once. */
  async install(): Promise<void> {
    await this.api.start()
    for (const object of this.manifest) {
      if (object.kind === 'Service') this.serve(object)
    }
    for (const set of this.sets()) {
      for (let at = 0; at < set.spec.replicas; at++) this.create(set.object, at)
    }
  }

  private sets(): { object: KubernetesObject; spec: StatefulSet }[] {
    return this.manifest
      .filter(({ kind }) => kind === 'StatefulSet' || kind === 'Deployment')
      .map(object => ({ object, spec: object.spec as StatefulSet }))
  }

  /** Pods of a StatefulSet, by ordinal. */
  podsOf(set: string): PodProcess[] {
    const ordinal = ({ name }: PodProcess) => Number(name.slice(set.length + 1))
    const own = [...this.pods.values()].filter(({ name }) => new RegExp(`^${set}-\\d+$`).test(name))
    return own.sort((a, b) => ordinal(a) - ordinal(b))
  }

  pod(name: string): PodProcess {
    const pod = this.pods.get(name)
    if (pod === undefined) throw new Error(`there is no pod ${name}`)
    return pod
  }

  create(object: KubernetesObject, ordinal: number): PodProcess {
    const { serviceName, template } = object.spec as StatefulSet
    const name = `${object.metadata.name}-${ordinal}`
    const directories = { own: join(this.directory, 'pods', name), data: this.volume(name) }
    const pod = new PodProcess(
      name,
      `${this.net}.${this.nextAddress++}`,
      template,
      directories,
      this.around(),
    )
    this.pods.set(name, pod)
    this.api.labels.set(name, {})
    if (serviceName) this.addresses.set(`${name}.${serviceName}.${namespace}.svc.cluster.local`, pod.ip)
    this.writeHosts()
    pod.start()
    return pod
  }

  volume(pod: string): string {
    return join(this.directory, 'volumes', `data-${pod}`)
  }

  private around(): Surroundings {
    return {
      namespace,
      hostsPath: this.hostsPath,
      api: this.api,
      object: (kind, name) => find(this.manifest, kind, name),
      has: (kind, name) => this.manifest.some(each => each.kind === kind && each.metadata.name === name),
      log: text => this.log(text),
    }
  }

  /**
   * Until the returned function is called, names keep their addresses, as in the cache of a cluster's DNS.
   */
  cacheNames(): () => void {
    this.namesCached = true
    return () => {
      this.namesCached = false
      this.writeHosts()
    }
  }

  private writeHosts(): void {
    if (this.namesCached) return
    mkdirSync(this.directory, { recursive: true })
    writeFileSync(`${this.hostsPath}.new`, JSON.stringify(Object.fromEntries(this.addresses)))
    renameSync(`${this.hostsPath}.new`, this.hostsPath)
  }

  /** Deletes a pod and creates it again with another address. */
  async replace(name: string, graceSeconds?: number): Promise<PodProcess> {
    const [object, ordinal] = this.ownerOf(name)
    await this.pod(name).remove(graceSeconds)
    return this.create(object, ordinal)
  }

  private ownerOf(name: string): [KubernetesObject, number] {
    const ordinal = Number(/\d+$/.exec(name)![0])
    const owner = name.slice(0, -1 - String(ordinal).length)
    return [this.sets().find(({ object }) => object.metadata.name === owner)!.object, ordinal]
  }

  /**
   * Like `helm upgrade`: runs the hooks, then updates StatefulSets whose pods differ, beginning with the last
   * pod; each waits until the one before is ready. As in Kubernetes before 1.34, minReadySeconds is ignored.
   */
  async upgrade(manifest: Manifest): Promise<void> {
    for (const hook of manifest) {
      if (!hook.metadata.annotations?.['helm.sh/hook']?.includes('pre-upgrade')) continue
      const { code, output } = await this.runOnce(hook)
      this.log(output)
      if (code !== 0) throw new Error(`the hook ${hook.metadata.name} failed: ${output}`)
    }
    const before = this.manifest
    this.manifest = manifest
    for (const { object } of this.sets()) await this.update(object, before)
  }

  /**
   * Applies a manifest without hooks, and updates all its workloads side by side. `helm` deletes the
   * StatefulSets that it lacks, unless their live object has the resource policy `keep`; `kubectl` deletes none.
   */
  async apply(manifest: Manifest, by: 'helm' | 'kubectl'): Promise<void> {
    const before = this.manifest
    const lacking = before.filter(
      ({ kind, metadata }) =>
        kind === 'StatefulSet' &&
        !manifest.some(each => each.kind === kind && each.metadata.name === metadata.name),
    )
    this.manifest = [...manifest, ...lacking]
    for (const pod of this.pods.values()) pod.renewSecrets()
    const pruned = lacking.filter(
      ({ metadata }) =>
        by === 'helm' && this.api.annotations.get(metadata.name)?.['helm.sh/resource-policy'] !== 'keep',
    )
    const rendered = this.sets().filter(({ object }) => manifest.includes(object))
    await Promise.all([
      ...pruned.map(({ metadata }) => this.delete(metadata.name)),
      ...rendered.map(({ object }) => this.update(object, before)),
    ])
  }

  private async update(object: KubernetesObject, before: Manifest): Promise<void> {
    const { name } = object.metadata
    const spec = object.spec as StatefulSet
    const found = before.find(({ kind, metadata }) => kind === object.kind && metadata.name === name)
    const old = (found?.spec ?? { ...spec, replicas: 0 }) as StatefulSet
    const isChanged = JSON.stringify(old.template) !== JSON.stringify(spec.template)
    if (object.kind === 'Deployment') {
      if (isChanged) await this.replace(`${name}-0`)
      return
    }
    for (let at = old.replicas; at < spec.replicas; at++) this.create(object, at)
    for (let at = old.replicas - 1; at >= spec.replicas; at--) await this.remove(this.pod(`${name}-${at}`))
    await this.untilReady(name)
    for (let at = Math.min(old.replicas, spec.replicas) - 1; isChanged && at >= 0; at--) {
      this.log(`${name}-${at} is updated`)
      await this.onUpdate(this.pod(`${name}-${at}`))
      await this.replace(`${name}-${at}`)
      await this.untilReady(name)
    }
  }

  private async remove(pod: PodProcess): Promise<void> {
    await pod.remove()
    this.pods.delete(pod.name)
    this.api.labels.delete(pod.name)
    this.log(`${pod.name} is removed`)
  }

  /** Deletes a StatefulSet and its pods; their volumes stay. */
  async delete(set: string): Promise<void> {
    this.manifest = this.manifest.filter(
      ({ kind, metadata }) => kind !== 'StatefulSet' || metadata.name !== set,
    )
    this.api.annotations.delete(set)
    await Promise.all(this.podsOf(set).map(pod => this.remove(pod)))
  }

  async untilReady(set: string, patienceMs = 60_000): Promise<void> {
    await this.until(
      `all of ${set} are ready`,
      () =>
        this.podsOf(set)
          .filter(pod => !pod.ready)
          .map(pod => pod.name),
      names => names.length === 0,
      patienceMs,
    )
  }

  async until<T>(
    what: string,
    read: () => T | Promise<T>,
    accept: (value: T) => boolean,
    patienceMs = 60_000,
  ): Promise<T> {
    const deadline = performance.now() + patienceMs
    for (;;) {
      const value = await read()
      if (accept(value)) return value
      if (performance.now() > deadline) {
        throw new Error(`${what}: in the end ${inspect(value, { depth: 0 })}\n${this.report()}`)
      }
      await sleep(POLL_MS)
    }
  }

  report(): string {
    const said = [...this.pods.values()].map(pod => `--- ${pod.name} ${pod.ip}\n${pod.output.slice(-3000)}`)
    return [...this.events, ...said].join('\n')
  }

  // Services ------------------------------------------------------------------------------------------------

  labelsOf(pod: PodProcess): Record<string, string> {
    return { ...pod.labels, ...this.api.labels.get(pod.name) }
  }

  /** The pods that a Service selects now; terminating ones only if there is no other. */
  endpoints(service: string): PodProcess[] {
    const { selector, publishNotReadyAddresses } = find(this.manifest, 'Service', service)
      .spec as unknown as ServiceSpec
    const serving = [...this.pods.values()].filter(pod => {
      const labels = this.labelsOf(pod)
      const chosen = Object.entries(selector).every(([name, value]) => labels[name] === value)
      return chosen && (publishNotReadyAddresses || pod.ready)
    })
    const staying = serving.filter(pod => !pod.terminating)
    return staying.length > 0 ? staying : serving
  }

  /** Opens a Service's address, whose connections are forwarded to its pods; open ones keep their pod. */
  private serve(object: KubernetesObject): void {
    const { metadata } = object
    const spec = object.spec as ServiceSpec
    if (spec.clusterIP === 'None') return
    const ip = `${this.net}.${this.nextAddress++}`
    this.addresses.set(`${metadata.name}.${namespace}.svc.cluster.local`, ip)
    for (const { port, targetPort } of spec.ports) {
      let pods: PodProcess[] = []
      const sync = setInterval(() => (pods = this.endpoints(metadata.name)), PROXY_SYNC_MS).unref()
      const proxy = createServer(client => this.pass(client, pods, targetPort))
      proxy.on('close', () => clearInterval(sync))
      proxy.listen(port, ip)
      this.proxies.push(proxy)
    }
    this.writeHosts()
  }

  private pass(client: Socket, pods: readonly PodProcess[], port: string): void {
    const pod = pods[Math.floor(Math.random() * pods.length)]
    client.on('error', () => {})
    if (pod === undefined) {
      client.resetAndDestroy()
      return
    }
    const server = connect(pod.port(port), pod.ip)
    for (const socket of [client, server]) socket.setNoDelay(true)
    server.on('error', () => client.resetAndDestroy())
    server.on('close', () => client.destroy())
    client.on('close', () => server.destroy())
    client.pipe(server)
    server.pipe(client)
  }

  /** Runs a pod of the chart that ends by itself; returns its exit code and output. */
  async runOnce(object: KubernetesObject): Promise<{ code: number | null; output: string }> {
    const template = { spec: object.spec as PodSpec, metadata: { labels: object.metadata.labels ?? {} } }
    const { name } = object.metadata
    const directories = { own: join(this.directory, 'pods', name), data: join(this.directory, 'none') }
    const pod = new PodProcess(
      name,
      `${this.net}.${this.nextAddress++}`,
      template,
      directories,
      this.around(),
    )
    pod.start()
    const code = await pod.ended()
    return { code, output: pod.output }
  }

  async close(): Promise<void> {
    clusters.delete(this)
    await Promise.all([...this.pods.values()].map(pod => pod.remove(0)))
    for (const proxy of this.proxies) proxy.close()
    await this.api.stop()
    rmSync(this.directory, { recursive: true, force: true })
  }

  /** Called when this process ends and nothing can be awaited any more. */
  destroy(): void {
    for (const pod of this.pods.values()) {
      pod.thaw()
      void pod.remove(0)
    }
    rmSync(this.directory, { recursive: true, force: true })
  }
}

process.once('exit', () => {
  for (const cluster of clusters) cluster.destroy()
})
