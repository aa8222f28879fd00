/**
 * Requests that end when they make no progress. They use HTTP/1.1, where each has a connection to itself;
 * `fetch` would put them all on one of HTTP/2, and stay on it when it is silent. Redirects are not followed,
 * because they would take a token elsewhere.
 *
 * After timeouts a request gets long, in case the store is slow. In case it was away and is back, the request
 * is hedged meanwhile by one short-lived copy after the other. All our requests may be repeated.
 */
import http from 'node:http'
import https from 'node:https'
import { StoreError } from '../../../backup/store.ts'
import { TransientError } from '../object-store.ts'
import { Patience, type Watch } from '../patience.ts'

const SILENCE_MS_MAX = 20_000
const PIECE_BYTES = 64 * 1024
/** Less of an answer is no progress, or a trickle would hold a request for ever. */
const PROGRESS_BYTES = 1024
const ANSWER_BYTES_MAX = 16 * 2 ** 20
const UNREACHABLE = /^E(CONNREFUSED|NOTFOUND|AI_AGAIN|ADDRNOTAVAIL|(HOST|NET)(UNREACH|DOWN))$/
const BROKEN = /^E(CONNRESET|CONNABORTED|PIPE|TIMEDOUT|RR_PROXY_TUNNEL)$/

type Protocol = typeof http | typeof https

export interface HttpRequest {
  readonly method: string
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body?: Uint8Array
  readonly answerBytesMax?: number
  /** It goes to this machine's own agent, so never through a proxy. */
  readonly isLocal?: boolean
}

export interface HttpAnswer {
  readonly status: number
  readonly body: Buffer
}

export function isTransient(status: number): boolean {
  return status === 408 || status === 429 || (status >= 500 && status !== 501)
}

export class HttpClient {
  private readonly patience = new Patience(SILENCE_MS_MAX)
  /** So that connections are used again. */
  private readonly agents = new Map<Protocol, http.Agent>()
  private readonly signal: AbortSignal | undefined

  /** @param signal ends all requests */
  constructor(signal?: AbortSignal) {
    this.signal = signal
  }

  /**
   * @param peer whom errors name
   * @throws StoreError
   */
  async send(peer: string, asked: HttpRequest): Promise<HttpAnswer> {
    const { method, url, body, answerBytesMax = ANSWER_BYTES_MAX } = asked
    const protocol = url.protocol === 'https:' ? https : http
    const headers = { ...asked.headers, ...(body && { 'content-length': body.length }) }
    const { promise, resolve, reject } = Promise.withResolvers<HttpAnswer>()
    const agent = asked.isLocal ? protocol.globalAgent : this.agentFor(protocol, peer)
    const request = protocol.request(url, { method, headers, agent, signal: this.signal })
    const over = new AbortController()
    let copy: Promise<unknown> | null = null
    let success: 'answered' | 'overtaken' = 'answered'
    const overtake = (answer: HttpAnswer): void => {
      if (isTransient(answer.status)) return
      success = 'overtaken'
      resolve(answer)
      request.destroy()
    }
    const hedge = (): void => {
      copy ??= new HttpClient(over.signal)
        .send(peer, asked)
        .then(overtake, () => {})
        .finally(() => (copy = null))
    }
    const giveUp = (why: string): void => reject(new TransientError(`Cannot reach ${peer}: ${why}`, 'silent'))
    const watch = this.patience.watch(method, url.href, body?.length ?? 0, giveUp, hedge)
    request.on('error', reject)
    request.on('response', response => download(response, answerBytesMax, watch).then(resolve, reject))
    upload(request, body ?? Buffer.alloc(0), watch)
    try {
      const answer = await promise
      watch.end(isTransient(answer.status) ? 'failed' : success)
      // A refusal may come before the end of the upload.
      if (!request.writableFinished) request.destroy()
      return answer
    } catch (error) {
      watch.end('failed')
      request.destroy()
      // The idle connections have probably met the same fate.
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy()
      throw explain(peer, error as Error)
    } finally {
      over.abort()
    }
  }

  private agentFor(protocol: Protocol, peer: string): http.Agent {
    const options = { keepAlive: true, timeout: SILENCE_MS_MAX, proxyEnv: process.env }
    try {
      return this.agents.getOrInsertComputed(protocol, () => new protocol.Agent(options))
    } catch {
      // Node's message would quote the URL, which may have a password.
      throw new StoreError(`Cannot reach ${peer}: http_proxy or https_proxy is not the URL of a proxy`)
    }
  }
}

/** In pieces, because only the end of a write shows progress. */
function upload(request: http.ClientRequest, rest: Uint8Array, watch: Watch): void {
  watch.advance()
  if (rest.length <= PIECE_BYTES) request.end(rest, watch.advance)
  else
    request.write(rest.subarray(0, PIECE_BYTES), error => {
      if (!error) upload(request, rest.subarray(PIECE_BYTES), watch)
    })
}

async function download(response: http.IncomingMessage, bytesMax: number, watch: Watch): Promise<HttpAnswer> {
  const pieces: Buffer[] = []
  let [bytes, counted] = [0, 0]
  watch.advance()
  for await (const piece of response) {
    pieces.push(piece)
    bytes += piece.length
    if (bytes > bytesMax) throw new Error(`its answer is longer than ${bytesMax} bytes`)
    if (bytes - counted < PROGRESS_BYTES) continue
    counted = bytes
    watch.advance()
  }
  return { status: response.statusCode!, body: Buffer.concat(pieces) }
}

function explain(peer: string, error: NodeJS.ErrnoException): StoreError {
  if (error instanceof StoreError) return error
  const why = error.code ?? error.message
  const message = `Cannot reach ${peer}: ${why}`
  if (UNREACHABLE.test(why)) return new TransientError(message, 'unreachable')
  return BROKEN.test(why) ? new TransientError(message) : new StoreError(message)
}
