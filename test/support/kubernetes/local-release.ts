/*
 * A release as processes, each with its rendered environment and a loopback address of its own.
 * A stand-in for the Kubernetes API has the rendered objects, and tells the pods each other's addresses.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { endTogether } from '../end-together.ts'
import { node } from '../programs.ts'
import { find, type KubernetesObject, type Manifest, render, type Values } from './manifest.ts'
import { DIST } from './pods.ts'

const CERTIFICATE = join(import.meta.dirname, 'api-cert.pem')
const SERVICES = { server: 'holdfast-data', sentinel: 'holdfast-sentinels' }

const pluralOf = ({ kind }: KubernetesObject): string => `${kind.toLowerCase().replace(/y$/, 'ie')}s`

export class LocalRelease {
  objects: Manifest = []
  /** Whether the API shows the pods as ready. */
  isReady = false
  readonly logs: Record<string, string> = {}
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-release-'))
  private readonly running = new Map<string, ChildProcess>()
  private readonly watches = new Map<ServerResponse, KubernetesObject | undefined>()
  private readonly server = createServer(
    { cert: readFileSync(CERTIFICATE), key: readFileSync(CERTIFICATE.replace(/cert\.pem$/, 'key.pem')) },
    (request, response) => this.answer(request, response).catch(() => response.destroy()),
  )
  private readonly listening = once(this.server.listen(0, '127.0.0.1'), 'listening')
  private version = 0

  get pods() {
    const workloads = this.objects.filter(({ spec }) => spec?.template)
    return workloads
      .flatMap(({ metadata, spec }) =>
        Array.from({ length: spec.replicas }, (_, at) => ({
          name: `${metadata.name}-${at}`,
          ...spec.template,
        })),
      )
      .map((pod, at) => ({ ...pod, address: `127.0.0.${10 + at}`, component: pod.spec.containers[0].name }))
  }

  addressOf(pod: string): string {
    return this.pods.find(({ name }) => name === pod)!.address
  }

  /** As `helm template | kubectl apply` does it, but it replaces no pod. */
  apply(values: Values): void {
    for (const object of render(values)) {
      const { kind, metadata, data } = object
      const live = this.objects.find(each => each.kind === kind && each.metadata.name === metadata.name)
      if (live === undefined) this.objects.push(object)
      else Object.assign(live, object, { metadata: live.metadata, data: { ...live.data, ...data } })
      this.changed(live ?? object)
    }
  }

  /** A merge patch of the data and the annotations. */
  patch(object: KubernetesObject, { metadata, data }: { metadata?: object; data?: object }): void {
    const entries = Object.entries({ ...object.data, ...data })
    object.data = Object.fromEntries(entries.filter(([, text]) => text !== null))
    object.metadata.annotations = { ...object.metadata.annotations, ...metadata?.annotations }
    this.changed(object)
  }

  async start(name: string): Promise<void> {
    await this.listening
    const { address, spec } = this.pods.find(pod => pod.name === name)!
    const root = join(this.directory, name)
    const [{ command, args = [], env, volumeMounts }] = spec.containers
    for (const mount of volumeMounts) {
      mkdirSync(join(root, mount.mountPath), { recursive: true })
      const { configMap, projected } = spec.volumes.find(volume => volume.name === mount.name) ?? {}
      const texts = configMap ? find(this.objects, 'ConfigMap', configMap.name).data : {}
      if (projected) Object.assign(texts, { token: 'token', 'ca.crt': readFileSync(CERTIFICATE) })
      for (const [key, text] of Object.entries(texts)) writeFileSync(join(root, mount.mountPath, key), text)
    }
    const local = (text: string): string => (text === '* -::*' ? address : text.replace(/^\//, `${root}/`))
    const given = Object.fromEntries(env.map(each => [each.name, local(each.value ?? '')]))
    // Only the names of pods are resolved without DNS.
    given.HOLDFAST_CLUSTER_SERVICE &&= `${this.addressOf('holdfast-shard-0-0')}:${given.HOLDFAST_PORT}`
    const api = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: this.server.address().port }
    const child = spawn(node, [join(DIST, 'kubernetes/main.js'), command.at(-1), ...args.map(local)], {
      env: { ...given, ...api, POD_NAME: name, POD_NAMESPACE: 'default', POD_IP: address },
    })
    this.logs[name] ??= ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (this.logs[name] += chunk))
    this.running.set(name, child)
  }

  end(name: string, signal: NodeJS.Signals): Promise<void> {
    return endTogether([this.running.get(name)!], signal)
  }

  /** Its successor has the same volume, and new shared memory. */
  async replace(name: string): Promise<void> {
    await this.end(name, 'SIGKILL')
    rmSync(join(this.directory, name, 'dev'), { recursive: true, force: true })
    await this.start(name)
  }

  async remove(): Promise<void> {
    await endTogether([...this.running.values()], 'SIGKILL')
    this.server.close().closeAllConnections()
    rmSync(this.directory, { recursive: true })
  }

  private create(object: KubernetesObject): void {
    this.objects.push(object)
    for (const [response, watched] of this.watches)
      if (watched?.metadata.name === object.metadata.name) this.watches.set(response, object)
    this.changed(object)
  }

  private changed(object: KubernetesObject): void {
    Object.assign(object.metadata, { resourceVersion: `${++this.version}` })
    for (const [response, watched] of this.watches) if (watched === object) this.tell(response, object)
  }

  private tell(watch: ServerResponse, object: KubernetesObject): void {
    this.watches.delete(watch)
    watch.end(`${JSON.stringify({ type: 'MODIFIED', object })}\n`)
  }

  private async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams: query } = new URL(request.url!, 'https://localhost')
    const [, plural, inPath] = /\/namespaces\/default\/(\w+)(?:\/(.+))?/.exec(pathname)!
    const name = inPath ?? query.get('fieldSelector')?.replace('metadata.name=', '')
    const body = request.method!.startsWith('P') ? await json(request) : null
    const object = this.objects.find(each => pluralOf(each) === plural && each.metadata.name === name)
    const version = object?.metadata.resourceVersion ?? '0'
    const reply = (status: number, text: object): void =>
      void response.writeHead(status).end(JSON.stringify(text))
    if (query.has('watch')) {
      response.writeHead(200).flushHeaders()
      if (query.get('resourceVersion') === version) this.watches.set(response, object)
      else this.tell(response, object!)
    } else if (body !== null) {
      if ((body.metadata?.resourceVersion ?? version) !== version) return reply(409, {})
      if (object !== undefined) this.patch(object, body)
      else if (body.kind === 'Secret') this.create(body)
      reply(200, object ?? body)
    } else if (inPath !== undefined) reply(object ? 200 : 404, object ?? {})
    else
      reply(200, {
        metadata: { resourceVersion: version },
        items: object ? [object] : this.listOf(plural!, query),
      })
  }

  private listOf(plural: string, query: URLSearchParams): object[] {
    if (plural === 'endpointslices') {
      return Object.entries(SERVICES).map(([component, name]) => ({
        metadata: { name, labels: { 'kubernetes.io/service-name': name } },
        endpoints: this.pods
          .filter(pod => pod.component === component)
          .map(({ name, address }) => ({ addresses: [address], targetRef: { name } })),
      }))
    }
    if (plural !== 'pods') {
      return this.objects
        .filter(each => pluralOf(each) === plural && !query.get('fieldSelector'))
        .filter(
          ({ metadata }) =>
            !metadata.name.endsWith('-manager') || !query.get('labelSelector')?.includes(' in '),
        )
        .map(each => ({
          ...each,
          status: { replicas: each.spec?.replicas, updatedReplicas: each.spec?.replicas },
        }))
    }
    const status = { conditions: [{ type: 'Ready', status: this.isReady ? 'True' : 'False' }] }
    return this.pods
      .filter(({ component }) => component !== 'manager')
      .map(({ name, metadata, spec }) => ({ metadata: { ...metadata, name, uid: name }, spec, status }))
  }
}
