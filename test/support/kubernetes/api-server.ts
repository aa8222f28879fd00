/*
 * The part of the Kubernetes API that the pods use, with strict checks: TLS, a token per service account, the
 * Roles that the chart created, merge patches of pods' labels, and listing, annotating and deleting
 * StatefulSets. It refuses and records all other requests, like the real one.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Manifest } from './manifest.ts'

const OWN_POD = /^PATCH .*\/pods\/[^/]+$/

export interface ApiRequest {
  /** performance.now() */
  at: number
  user: string
  line: string
  body: string
  status: number
}

const certificate = readFileSync(join(import.meta.dirname, 'api-cert.pem'))
const key = readFileSync(join(import.meta.dirname, 'api-key.pem'))

export class ApiServer {
  /** Labels that were patched, by pod, in addition to those of its template. */
  readonly labels: Map<string, Record<string, string>>
  /** The same for the annotations of StatefulSets. */
  readonly annotations = new Map<string, Record<string, string>>()
  /** Called with the name of a StatefulSet that is deleted. */
  onDelete: (name: string) => void = () => {}
  readonly requests: ApiRequest[]
  /** The delay of each reply, ms. */
  delayMs: number
  port: number
  private readonly manifest: () => Manifest
  private readonly namespace: string
  private server: Server | null

  constructor(manifest: () => Manifest, namespace: string) {
    this.labels = new Map()
    this.requests = []
    this.delayMs = 0
    this.port = 0
    this.manifest = manifest
    this.namespace = namespace
    this.server = null
  }

  get certificate(): Buffer {
    return certificate
  }

  token(account: string): string {
    return `token-of-${this.namespace}-${account}`
  }

  async start(): Promise<void> {
    const server = createServer({ cert: certificate, key }, (request, response) => {
      void this.answer(request, response)
    })
    server.listen(this.port, '127.0.0.1')
    await once(server, 'listening')
    this.port = (server.address() as AddressInfo).port
    this.server = server
  }

  /** Stops accepting connections until `start` is called. */
  async stop(): Promise<void> {
    const { server } = this
    if (server === null) return
    this.server = null
    server.closeAllConnections()
    server.close()
    await once(server, 'close')
  }

  /** Requests that were refused. A pod may set its label until it ends, when the API no longer knows it. */
  refused(): ApiRequest[] {
    return this.requests.filter(
      ({ status, line }) => status >= 300 && !(status === 404 && OWN_POD.test(line)),
    )
  }

  private async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = ''
    for await (const chunk of request) body += chunk
    if (this.delayMs > 0) await sleep(this.delayMs)
    const line = `${request.method} ${request.url}`
    const user = this.userOf(request.headers.authorization ?? '')
    const [status, answer] = this.decide(request, user, body)
    this.requests.push({ at: performance.now(), user, line, body, status })
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer))
  }

  private userOf(authorization: string): string {
    const accounts = this.manifest().flatMap(({ kind, metadata }) =>
      kind === 'ServiceAccount' ? [metadata.name] : [],
    )
    return accounts.find(name => authorization === `Bearer ${this.token(name)}`) ?? ''
  }

  private decide(request: IncomingMessage, user: string, body: string): [number, unknown] {
    if (user === '') return no(401, 'Unauthorized')
    const url = new URL(request.url ?? '', 'https://api')
    const path = /^\/(?:api|apis\/(\w+))\/v1\/namespaces\/([^/]+)\/(\w+)(?:\/([^/]+))?$/.exec(url.pathname)
    if (path === null) return no(404, 'the server could not find the requested resource')
    const [, group = '', namespace, resource = '', name = ''] = path
    const verbs = { PATCH: 'patch', GET: name === '' ? 'list' : 'get', PUT: 'update', DELETE: 'delete' }
    const verb = verbs[request.method as keyof typeof verbs] ?? 'create'
    if (namespace !== this.namespace || !this.allowed(user, verb, group, resource, name)) {
      return no(403, `${user} cannot ${verb} resource "${resource}" ${namespace}/${name}`)
    }
    if (verb === 'patch' && request.headers['content-type'] !== 'application/merge-patch+json')
      return no(415, 'unsupported media type')
    if (`${verb} ${resource}` === 'patch pods') return this.label(name, body)
    if (resource !== 'statefulsets') return no(405, 'method not allowed')
    if (verb === 'list') return [200, { items: this.statefulSets(url.searchParams.get('labelSelector')) }]
    if (!this.statefulSets(null).some(({ metadata }) => metadata.name === name)) {
      return no(404, `statefulsets "${name}" not found`)
    }
    if (verb === 'delete') {
      this.onDelete(name)
      return [200, { kind: 'Status', status: 'Success' }]
    }
    const annotations = only('annotations', body)
    if (annotations === null) return no(422, 'this server takes annotations only')
    this.annotations.set(name, { ...this.annotations.get(name), ...annotations })
    return [200, { kind: 'StatefulSet' }]
  }

  private label(pod: string, body: string): [number, unknown] {
    const labels = only('labels', body)
    if (labels === null) return no(422, 'this server takes labels only')
    const known = this.labels.get(pod)
    if (known === undefined) return no(404, `pods "${pod}" not found`)
    this.labels.set(pod, { ...known, ...labels })
    const metadata = { name: pod, namespace: this.namespace, labels: this.labels.get(pod) }
    return [200, { kind: 'Pod', metadata }]
  }

  /** @param selector one `name=value` */
  private statefulSets(selector: string | null): Manifest {
    const [label = '', value] = selector?.split('=') ?? []
    return this.manifest()
      .filter(({ kind, metadata }) => kind === 'StatefulSet' && metadata.labels?.[label] === value)
      .map(({ metadata, ...rest }) => {
        const annotations = { ...metadata.annotations, ...this.annotations.get(metadata.name) }
        return { ...rest, metadata: { ...metadata, annotations } } as Manifest[number]
      })
  }

  /** Checks the Roles that are bound to the account. */
  private allowed(user: string, verb: string, group: string, resource: string, name: string): boolean {
    const bound = this.manifest().flatMap(object => {
      if (object.kind !== 'RoleBinding') return []
      const subjects = object.subjects as { kind: string; name: string }[]
      const named = subjects.some(({ kind, name }) => kind === 'ServiceAccount' && name === user)
      return named ? [(object.roleRef as { name: string }).name] : []
    })
    const rules = this.manifest().flatMap(object =>
      object.kind === 'Role' && bound.includes(object.metadata.name) ? (object.rules as Rule[]) : [],
    )
    return rules.some(
      ({ apiGroups, resources, verbs, resourceNames }) =>
        apiGroups.includes(group) &&
        resources.includes(resource) &&
        verbs.includes(verb) &&
        (resourceNames?.includes(name) ?? true),
    )
  }
}

interface Rule {
  apiGroups: string[]
  resources: string[]
  verbs: string[]
  resourceNames?: string[]
}

function no(code: number, message: string): [number, unknown] {
  return [code, { kind: 'Status', code, message }]
}

/** Null unless the patch has this field of the metadata and nothing else. */
function only(field: 'labels' | 'annotations', body: string): Record<string, string> | null {
  try {
    const { metadata, ...rest } = JSON.parse(body) as { metadata?: Record<string, Record<string, string>> }
    const { [field]: texts, ...others } = metadata ?? {}
    const whole = texts !== undefined && Object.keys({ ...rest, ...others }).length === 0
    return whole && Object.values(texts).every(value => typeof value === 'string') ? texts : null
  } catch {
    return null
  }
}
