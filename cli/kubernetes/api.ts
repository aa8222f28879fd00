/** Requests to the Kubernetes API. The chart's Roles allow only those that the pods need. */

import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { trim } from '../../shared/bytes/ascii.ts'
import { anyString, parsed, record } from '../../shared/replication/schema.ts'
import { required, requiredNumber } from './pod.ts'

/** A server that takes no connection is given up soon, because the next attempt may reach another. */
const CONNECT_WITHIN_MS = 3000
/** A slow one is not: it cancels a request whose client has left, and the next would be as slow. */
const ANSWER_WITHIN_MS = 30_000
/** How long one watch lasts, and so about how long a connection that has died silently goes unnoticed. */
const WATCH_SECONDS = 30
const SHOWN_MAX = 300
const PATCHES: Readonly<Record<string, string>> = { PATCH: 'merge-patch+json', APPLY: 'apply-patch+yaml' }

/** For `catch`, after a request for an object that may not exist. */
export function nullIfMissing(error: Error): null {
  if (error.message.startsWith('404')) return null
  throw error
}

/** Its methods reject with an error that begins with the status (`404 ...`) if there was one. */
export class Api {
  readonly host: string
  readonly port: number
  private readonly directory: string

  constructor(env: NodeJS.ProcessEnv) {
    this.directory = required(env, 'HOLDFAST_SERVICE_ACCOUNT')
    this.host = required(env, 'KUBERNETES_SERVICE_HOST')
    this.port = requiredNumber(env, 'KUBERNETES_SERVICE_PORT')
  }

  /** Resolves with the text of the reply. The body of a PATCH is a merge patch; APPLY is server-side. */
  async ask(
    method: string,
    path: string,
    body?: object,
    withinMs: number = ANSWER_WITHIN_MS,
  ): Promise<string> {
    return text(await this.send(method, path, body, withinMs))
  }

  /**
   * Tells the changes of a list since that version, until the server ends the watch. It keeps no process
   * alive.
   * @param path with a query
   */
  async watch(path: string, version: string, hear: (event: unknown) => void): Promise<void> {
    const query = `&watch=true&resourceVersion=${version}&timeoutSeconds=${WATCH_SECONDS}`
    const input = await this.send('GET', path + query, undefined, WATCH_SECONDS * 1000 + CONNECT_WITHIN_MS)
    input.socket.unref()
    for await (const line of createInterface({ input })) hear(JSON.parse(line))
  }

  /** Sets a label of a pod, or with null removes it. Returns null, or the text of an error. */
  label(namespace: string, pod: string, name: string, value: string | null): Promise<string | null> {
    const patch = { metadata: { labels: { [name]: value } } }
    return this.ask('PATCH', `/api/v1/namespaces/${namespace}/pods/${pod}`, patch).then(
      () => null,
      (error: Error) => error.message,
    )
  }

  /** Rejects with 429 if a disruption budget forbids it. */
  async evict(namespace: string, name: string): Promise<void> {
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
    await this.ask('POST', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, eviction)
  }

  /** Reads token and certificate each time, because the kubelet renews them. */
  private async send(
    verb: string,
    path: string,
    body: object | undefined,
    withinMs: number,
  ): Promise<IncomingMessage> {
    const { directory, host, port } = this
    const method = verb in PATCHES ? 'PATCH' : verb
    const json = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      authorization: `Bearer ${trim(readFileSync(join(directory, 'token'), 'utf8'))}`,
      'content-type': `application/${PATCHES[verb] ?? 'json'}`,
      'content-length': Buffer.byteLength(json),
      accept: 'application/json',
    }
    const ca = readFileSync(join(directory, 'ca.crt'))
    const signal = AbortSignal.timeout(withinMs)
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request({ host, port, path, method, headers, ca, signal, agent: false }, resolve)
      setTimeout(() => {
        if (sent.socket?.connecting) sent.destroy(new Error(`${host}:${port} takes no connection`))
      }, CONNECT_WITHIN_MS).unref()
      sent.on('error', reject).end(json)
    })
    const { statusCode = 0 } = response
    if (statusCode >= 200 && statusCode < 300) return response
    const said = await text(response)
    const reason = parsed(said, record({ message: anyString }))?.message ?? said
    throw new Error(`${statusCode} ${reason.slice(0, SHOWN_MAX)}`)
  }
}
