/** Opens a socket within the deadline, and says in one sentence why a connection failed. */
import { connect, isIP, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { EXPIRED } from '../../../shared/health/certificates.ts'
import { CONDITIONS } from '../../../shared/health/conditions.ts'
import { failureOf } from '../../../shared/io/net/dial.ts'
import { lookUp } from '../../../shared/io/net/look-up.ts'
import { keyedBy, LINK_ANSWER, LINK_QUESTION, type LinkLogin } from '../../../shared/io/tls/link-key.ts'
import { Refused, sentence } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText } from './address.ts'

export interface SocketOptions {
  readonly tls: ConnectionOptions | null
  /** In place of `tls`: the login whose key encrypts the link. */
  readonly key?: LinkLogin
  readonly timeoutMs: number
}

/** What has arrived meanwhile is read before `late` is called: this process may have stood still. */
export function deadline(ms: number, late: () => void): () => void {
  if (ms === Infinity) return () => {}
  let last: NodeJS.Immediate | undefined
  const timer = setTimeout(() => {
    last = setImmediate(late)
  }, ms)
  return () => {
    clearTimeout(timer)
    clearImmediate(last)
  }
}

export function addressesOf(host: string, timeoutMs: number): Promise<string[]> {
  return new Promise(resolve => {
    const cancel = deadline(timeoutMs, () => resolve([]))
    lookUp(host, { all: true }, (error, found) => {
      cancel()
      resolve(error === null && Array.isArray(found) ? found.map(({ address }) => address) : [])
    })
  })
}

/** The settings with which a handshake has succeeded. A process that is silent to them hangs. */
const proven = new WeakSet<object>()

/** A unix socket never has TLS. The caller listens for errors of the socket that it gets. */
export async function openSocket(address: Address, options: SocketOptions): Promise<Socket> {
  const { key, timeoutMs } = options
  const tls = key ? keyedBy(key) : options.tls
  const where = addressText(address)
  const secure = tls !== null && 'host' in address
  const sni = secure && isIP(address.host) === 0 ? { servername: address.host } : {}
  const to = { ...address, lookup: lookUp }
  const socket = secure ? connectTls({ ...sni, ...tls, ...to }) : connect(to)
  return new Promise((resolve, reject) => {
    let connected = false
    const fail = (text: string, Failure = Mistake) => {
      cancel()
      socket.destroy()
      reject(new Failure(text))
    }
    const noTls = (why: string) =>
      key
        ? `${where} has not taken an encrypted link (${why}). Name a proxy by its URL, and unset ` +
          'HOLDFAST_ENCRYPT_LINKS for a server without encrypt-links.'
        : `${where} does not seem to speak TLS (${why}); ` +
          'use redis://, and none of --tls, --cacert, --cert, --sni and --insecure.'
    const cancel = deadline(timeoutMs, () => {
      const late = `no answer within ${timeoutMs / 1000} s`
      fail(connected && !key && !proven.has(tls!) ? noTls(late) : `Cannot connect to ${where}: ${late}.`)
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const unknownHost = error.syscall === 'getaddrinfo'
      const why = unknownHost ? 'the host name cannot be resolved' : failureOf(error)
      if (!connected) fail(`Cannot connect to ${where}: ${why}.`)
      else if (key && error.code?.includes('ALERT'))
        fail(`${where} refused the password; check -a or HOLDFAST_PASSWORD.`, Refused)
      else if (key) fail(noTls(why))
      else if (EXPIRED.test(error.message)) fail(expired(where, error))
      else if (/WRONG_VERSION|PACKET_LENGTH/.test(error.code ?? '')) fail(noTls(why))
      else if (error.code === 'ECONNRESET') fail(`${noTls(why)} If it does, it may want --sni or --cert.`)
      else if (error.code?.startsWith('ERR_SSL')) fail(lost(where, true, false, error).message)
      else fail(`The certificate of ${where} is not trusted (${why}); ${trustAdvice(error.code ?? '')}.`)
    })
    socket.once('connect', () => {
      connected = true
    })
    socket.once(secure ? 'secureConnect' : 'connect', () => {
      cancel()
      if (secure) proven.add(tls)
      resolve(socket.setNoDelay(true).setKeepAlive(true, 15_000))
    })
  })
}

/** On a connection of its own. Silence is no answer, so it does not lead to plain text. */
export async function encrypts(address: Address, options: SocketOptions): Promise<boolean> {
  const socket = await openSocket(address, options)
  const { promise, resolve, reject } = Promise.withResolvers<boolean>()
  const late = `${addressText(address)} gave no answer within ${options.timeoutMs / 1000} s.`
  const cancel = deadline(options.timeoutMs, () => reject(new Mistake(late)))
  socket.once('data', bytes => resolve(String(bytes) === LINK_ANSWER)).once('close', () => resolve(false))
  socket.write(LINK_QUESTION)
  return promise.finally(() => {
    cancel()
    socket.destroy()
  })
}

function trustAdvice(code: string): string {
  if (code.includes('ALTNAME')) return 'give a name that it has with --sni'
  if (/SELF_SIGNED|ISSUER|SIGNATURE/.test(code)) return 'give the certificate of its CA with --cacert'
  return 'only --insecure accepts it'
}

/** An alert is the other side's word about our certificate. */
function expired(where: string, { message }: Error): string {
  const whose = message.includes('alert')
    ? `that of --cert, which ${where} refuses`
    : `that of ${where}, or of its CA, which only --insecure accepts`
  return `A certificate has expired: ${whose}. ${CONDITIONS['certificate-expired'].remedy}`
}

/** Why a connection ended. One that ends before the first answer usually disagrees about TLS. */
export function lost(where: string, secure: boolean, answered: boolean, error: Error | null): Mistake {
  const why = error === null ? '' : ` (${failureOf(error)})`
  if (error !== null && EXPIRED.test(error.message)) return new Mistake(expired(where, error))
  if (answered) return new Mistake(`The connection to ${where} was lost${why}.`)
  const wants = [
    ...(/unrecognized name/.test(why) ? [] : ['a client certificate that it trusts (--cert and --key)']),
    ...(/certificate|unknown ca/.test(why) ? [] : ['to be asked for by its name (--sni)']),
  ]
  const hint = secure ? `it may want ${wants.join(', or ')}` : 'if it expects TLS, use rediss:// or --tls'
  return new Mistake(sentence(`${where} closed the connection without an answer${why}; ${hint}`))
}

export function silent(where: string, ms: number): Mistake {
  return new Mistake(`${where} did not answer within ${ms / 1000} s.`)
}

export function notResp(where: string): Mistake {
  return new Mistake(
    `${where} does not speak the Redis protocol; check the port, and whether it expects TLS (rediss://).`,
  )
}
