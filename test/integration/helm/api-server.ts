/* A Kubernetes API that only stores objects. That is enough for helm to install, upgrade and roll back. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { buffer, json } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { onTestFinished } from 'vitest'
import {
  chartDirectory,
  type KubernetesObject,
  type Manifest,
  parseManifest,
  tool,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'

const KINDS: Record<string, string[]> = {
  v1: ['ConfigMap', 'PersistentVolumeClaim', 'Pod', 'Secret', 'Service', 'ServiceAccount'],
  'apps/v1': ['Deployment', 'StatefulSet'],
  'batch/v1': ['Job'],
  'networking.k8s.io/v1': ['NetworkPolicy'],
  'policy/v1': ['PodDisruptionBudget'],
  'rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding'],
}

const pluralOf = (kind: string): string => `${kind.toLowerCase()}s`

function discovery(path: string): object | undefined {
  if (path === '/version') return { major: '1', minor: '34', gitVersion: 'v1.34.3' }
  if (path === '/api') return { kind: 'APIVersions', versions: ['v1'] }
  if (path === '/apis') {
    const groups = Object.keys(KINDS).flatMap(groupVersion => {
      const [name, version] = groupVersion.split('/')
      return version ? [{ name, versions: [{ groupVersion, version }] }] : []
    })
    return { kind: 'APIGroupList', apiVersion: 'v1', groups }
  }
  const groupVersion = path.replace(/^\/apis?\//, '')
  const resources = KINDS[groupVersion]?.map(kind => ({
    name: pluralOf(kind),
    namespaced: true,
    kind,
    verbs: ['get', 'list'],
  }))
  return resources && { kind: 'APIResourceList', groupVersion, resources }
}

/** The values of one field of a protobuf message that has only numbers and byte strings. */
function field(message: Buffer, number: number): Buffer[] {
  const values: Buffer[] = []
  let at = 0
  const varint = (byte = message[at++]!): number => (byte < 128 ? byte : byte - 128 + 128 * varint())
  while (at < message.length) {
    const [tag, length] = [varint(), varint()]
    if (tag % 8 === 0) continue
    if (tag >> 3 === number) values.push(message.subarray(at, at + length))
    at += length
  }
  return values
}

/** Helm sends the Secrets with its own history as protobuf, in an envelope after four magic bytes. */
function secretIn(body: Buffer): KubernetesObject {
  const mapOf = (entries: Buffer[], encoding: BufferEncoding) =>
    Object.fromEntries(
      entries.map(entry => [String(field(entry, 1)), field(entry, 2)[0]!.toString(encoding)]),
    )
  const secret = field(body.subarray(4), 2)[0]!
  const about = field(secret, 1)[0]!
  const metadata = { name: String(field(about, 1)), labels: mapOf(field(about, 11), 'utf8') }
  return { apiVersion: 'v1', kind: 'Secret', metadata, data: mapOf(field(secret, 2), 'base64') }
}

/** It has one namespace, and ends with the test. */
export class ApiServer {
  objects: KubernetesObject[] = []
  /** The kinds on which the user has no rights. */
  forbidden: string[] = []
  /** The keys that helm has applied to each Secret. */
  private readonly applied = new Map<string, string[]>()
  private readonly server = createServer(async (request, response) => {
    if (this.forbidden.some(kind => request.url!.includes(`/${pluralOf(kind)}`)))
      return void response.writeHead(403).end()
    const answer = await this.answer(request).catch(console.error)
    const missing = { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'NotFound', code: 404 }
    response.writeHead(answer ? 200 : 404, { 'content-type': 'application/json' })
    response.end(JSON.stringify(answer ?? missing))
  })
  private readonly listening = once(this.server.listen(0, '127.0.0.1'), 'listening')

  constructor() {
    onTestFinished(() => void this.server.close())
  }

  /** Resolves with helm's output; rejects with its error. */
  async helm(...args: string[]): Promise<string> {
    await this.listening
    const { port } = this.server.address() as { port: number }
    const where = ['--kube-apiserver', `http://127.0.0.1:${port}`, '--namespace', 'default', '--qps=1000']
    const options = {
      env: { ...process.env, KUBECONFIG: '/dev/null', GOGC: '400' },
      maxBuffer: 1 << 26,
      timeout: 120_000,
    }
    return (await promisify(execFile)(tool('helm'), [...args, ...where], options)).stdout
  }

  /** Renders like `helm install` and `helm upgrade`, with the hooks, and changes nothing. */
  async render(values: Values = {}, chart = chartDirectory): Promise<Manifest> {
    const flags = ['--dry-run=server', '--disable-openapi-validation', '--take-ownership']
    return parseManifest(await this.helm('template', 'holdfast', chart, ...flags, ...valueArgs(values)))
  }

  put(object: KubernetesObject): KubernetesObject {
    const others = this.objects.filter(
      each => each.kind !== object.kind || each.metadata.name !== object.metadata.name,
    )
    this.objects = [...others, object]
    return object
  }

  /** A Secret loses the keys that the last manifest had and this one lacks, and keeps those of others. */
  apply(object: KubernetesObject): KubernetesObject {
    const { kind, metadata, data } = object
    if (kind !== 'Secret') return this.put(object)
    const live = this.objects.find(each => each.kind === kind && each.metadata.name === metadata.name)
    const before = this.applied.get(metadata.name) ?? []
    const others = Object.entries(live?.data ?? {}).filter(([key]) => !before.includes(key))
    this.applied.set(metadata.name, Object.keys(data ?? {}))
    return this.put({ type: 'Opaque', ...object, data: { ...Object.fromEntries(others), ...data } })
  }

  private async answer(request: IncomingMessage): Promise<object | undefined> {
    const { pathname, searchParams } = new URL(request.url!, 'http://localhost')
    const [, plural, name] = /\/namespaces\/default\/(\w+)(?:\/(.+))?/.exec(pathname) ?? []
    if (plural === undefined) return discovery(pathname)
    if (/^P(OST|UT)/.test(request.method!) && request.headers['content-type']?.includes('protobuf'))
      return this.put(secretIn(await buffer(request)))
    // Helm applies on the server's side, so a patch is the whole object too.
    if (request.method!.startsWith('P')) return this.apply((await json(request)) as KubernetesObject)
    const all = this.objects.filter(({ kind }) => pluralOf(kind) === plural)
    if (name === undefined) {
      const wanted = [...(searchParams.get('labelSelector') ?? '').matchAll(/([^,]+)=([^,]+)/g)]
      const items = all.filter(({ metadata }) =>
        wanted.every(([, key, value]) => metadata.labels?.[key!] === value),
      )
      return { kind: 'SecretList', apiVersion: 'v1', metadata: {}, items }
    }
    const found = all.find(({ metadata }) => metadata.name === name)
    if (request.method === 'DELETE') this.objects = this.objects.filter(each => each !== found)
    return found
  }
}
