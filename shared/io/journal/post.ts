/**
 * The webhook's request, with the headers, signatures and statuses of Standard Webhooks. Its URL is a secret,
 * so no failure repeats an error's text.
 */
import type { IncomingMessage } from 'node:http'
import type { Post, PostRequest } from '../../journal/keeper/ports.ts'

const ANSWER_MS = 15_000
const GONE = 410

export const post: Post = (url, request, done) => {
  void send(url, request).then(
    ({ statusCode = 0, headers }) => {
      if (statusCode >= 200 && statusCode < 300) return done('')
      done(`status ${statusCode}`, statusCode === GONE ? Infinity : pauseIn(headers['retry-after']))
    },
    ({ code, name }: NodeJS.ErrnoException) =>
      done(code === 'ABORT_ERR' ? 'no answer in time' : (code ?? name)),
  )
}

/** Retry-After has seconds or a date. */
function pauseIn(retryAfter = ''): number {
  return (/^[\d.]+$/.test(retryAfter) ? 1000 * Number(retryAfter) : Date.parse(retryAfter) - Date.now()) || 0
}

function headersOf({ id, body, secrets }: PostRequest): Record<string, string> {
  const timestamp = String(Math.floor(Date.now() / 1000))
  const signatures = secrets.map(secret => {
    const key = Buffer.from(secret.slice('whsec_'.length), 'base64')
    const hmac = process.getBuiltinModule('node:crypto').createHmac('sha256', key)
    return `v1,${hmac.update(`${id}.${timestamp}.${body}`).digest('base64')}`
  })
  return {
    'content-type': 'application/json',
    'user-agent': 'holdfast',
    'idempotency-key': id,
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    ...(signatures.length > 0 && { 'webhook-signature': signatures.join(' ') }),
  }
}

/** It follows no redirect, reads no body, and does not keep the process alive. */
function send(url: URL, given: PostRequest): Promise<IncomingMessage> {
  const { Agent, request } = process.getBuiltinModule(url.protocol === 'https:' ? 'node:https' : 'node:http')
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(ANSWER_MS)
    // A request that waits for a proxy's tunnel has no socket yet, and may not notice the signal.
    signal.addEventListener('abort', () => reject({ code: 'ABORT_ERR' }))
    const agent = new Agent({ proxyEnv: process.env, timeout: ANSWER_MS })
    request(url, { method: 'POST', headers: headersOf(given), agent, signal })
      .on('socket', socket => socket.unref())
      .on('error', reject)
      .on('close', () => reject({ code: 'ECONNRESET' }))
      .on('response', response => {
        resolve(response)
        response.destroy()
      })
      .end(given.body)
  })
}
