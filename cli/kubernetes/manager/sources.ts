/**
 * Reads the logins and the certificate that the Secrets ask for. What one of the chart's own Secrets lacks is
 * put back from what the release has, and made anew only if it has never had it.
 */
import { hash, randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { isIP } from 'node:net'
import { duplexPair } from 'node:stream'
import { connect, createServer } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { TLS_FILES } from '../pod.ts'
import type { Secrets } from '../secrets.ts'
import type { Certificate, Found, State } from '../state/state.ts'
import type { Source, Wish } from './wish.ts'

/** What cannot be read is missing, and `problems` says why. */
export interface Wanted {
  readonly password?: string | undefined
  readonly controlToken?: string | undefined
  readonly busSecret?: string | undefined
  /** For a new release. */
  readonly nodeSeed?: string | undefined
  /** The seed in the Secret, which a release without one takes. */
  readonly givenSeed?: string | undefined
  readonly certificate?: Certificate | undefined
  /** As in the state; '' if a Secret is missing. */
  readonly inputs: string
  readonly problems: readonly string[]
}

const BUS_SECRET_MIN = 16
/** In the Secret with the password. A standby needs the seed of the active site. */
const SEED_KEY = 'node-seed'
const FILES = Object.values(TLS_FILES).join(', ')
/** Of the users' Secret and the webhook's, which may have further keys for others. */
const INPUT_KEYS = ['server.acl', 'sentinel.acl', 'url']

export class Sources {
  private readonly secrets: Pick<Secrets, 'read' | 'patch'>
  private readonly name: string
  /** The name of the release's own authority. */
  private readonly authority: string

  constructor(secrets: Pick<Secrets, 'read' | 'patch'>, fullname: string, namespace: string) {
    this.secrets = secrets
    this.name = fullname
    this.authority = `${fullname} of ${namespace}`.slice(0, 64)
  }

  /** @param known null for a new release */
  async read({ auth, bus, tls, inputs, isStandby }: Wish, known: Found | null): Promise<Wanted> {
    const problems: string[] = []
    const keysOf = async (source: Source, keys: string[], filling: () => Promise<string[]>) => {
      const secret = await this.secrets.read(source.secret)
      let texts = keys.map(key => secret?.data[key] ?? '')
      if (texts.includes('') && secret !== null && source.isOwn) {
        const made = await filling()
        texts = keys.map((key, at) => texts[at] || (made[keys.indexOf(key)] ?? ''))
        await this.secrets.patch(secret, Object.fromEntries(keys.map((key, at) => [key, texts[at] || null])))
      }
      const lack = secret === null ? 'does not exist' : `has nothing under the key ${keys[texts.indexOf('')]}`
      if (texts.includes('')) problems.push(`The Secret ${source.secret} ${lack}.`)
      return texts
    }
    const logins = async (source: Source | null, keys: string[], ...fillings: string[]) => {
      if (source === null) return keys.map(() => '')
      // An editor adds a final newline.
      return (await keysOf(source, keys, async () => fillings)).map(
        text => text.replace(/\r?\n$/, '') || undefined,
      )
    }
    const latest = (known as State | null)?.rotation?.passwords.at(-1) ?? known?.password
    const [password, controlToken] = await logins(
      auth,
      [auth?.passwordKey ?? '', auth?.tokenKey ?? ''],
      latest || newLogin(),
      known?.controlToken || newLogin(),
    )
    const givenSeed = auth && (await this.secrets.read(auth.secret))?.data[SEED_KEY]?.replace(/\r?\n$/, '')
    const nodeSeed = givenSeed || (auth === null || isStandby ? undefined : (known?.nodeSeed ?? newLogin()))
    let [busSecret] = await logins(bus, ['secret'], known?.busSecret || newLogin())
    if (busSecret && busSecret.length < BUS_SECRET_MIN) {
      problems.push(`The key secret of the Secret ${bus!.secret} needs ${BUS_SECRET_MIN} characters or more.`)
      busSecret = undefined
    }
    // A volume without a copy of the state lacks the certificate, and clients would not trust a new one.
    const isOnlyThere = known?.hasTls === true && known.certificate === null
    const filling = async (): Promise<string[]> => (isOnlyThere ? [] : this.own(tls, known))
    const [ca, cert, key] =
      tls.isOn || isOnlyThere ? await keysOf(tls, Object.values(TLS_FILES), filling) : []
    const certificate = ca && cert && key ? { ca, cert, key } : undefined
    const isNew = certificate && !isOnlyThere && !isDeepStrictEqual(certificate, known?.certificate)
    const fault = isNew ? await faultOf(certificate) : null
    if (fault) problems.push(`The Secret ${tls.secret} cannot be used: ${fault}. Check ${FILES}.`)
    const read = await Promise.all(inputs.map(async name => (await this.secrets.read(name))?.data))
    for (const name of inputs.filter((_, at) => !read[at]))
      problems.push(`The Secret ${name} does not exist.`)
    const texts = read.map(data => INPUT_KEYS.map(each => data?.[each]))
    return {
      password,
      controlToken,
      busSecret,
      nodeSeed,
      givenSeed: givenSeed || undefined,
      certificate: fault ? undefined : certificate,
      inputs: read.includes(undefined) ? '' : hash('sha256', JSON.stringify(texts)),
      problems,
    }
  }

  async standIn(): Promise<Certificate> {
    const { newCertificate } = await import('./certificate.ts')
    return newCertificate('stand-in', this.name, { names: ['localhost'], addresses: [] })
  }

  /** In the order of `TLS_FILES`. One from elsewhere is not kept, since nobody would renew it. */
  private async own(tls: Wish['tls'], had: Found | null): Promise<string[]> {
    const kept = had?.certificate
    const isOwn =
      kept &&
      new X509Certificate(kept.cert).issuer.startsWith(`CN=${this.authority}`) &&
      lackOfNames(tls, kept) === null
    const { ca, cert, key } = isOwn
      ? kept
      : await (await import('./certificate.ts')).newCertificate(this.authority, this.name, tls)
    return [ca, cert, key]
  }
}

/** A new certificate needs a new CA, which locks out the clients that trust the old. So the user decides. */
export function lackOfNames({ isOwn, extras, secret }: Wish['tls'], { cert }: Certificate): string | null {
  const shown = new X509Certificate(cert)
  const missing = extras.filter(
    each => !(isIP(each) ? shown.checkIP(each) : shown.checkHost(each.replace('*', 'any'))),
  )
  if (!isOwn || missing.length === 0) return null
  const emptied = JSON.stringify({ data: Object.fromEntries(Object.values(TLS_FILES).map(key => [key, ''])) })
  return (
    `The certificate lacks ${missing.join(', ')}, and cannot be extended. For a new one, ` +
    `with a new CA that all clients need: kubectl patch secret ${secret} -p '${emptied}'`
  )
}

function newLogin(): string {
  return randomBytes(16).toString('hex')
}

/** All pods would take it at once, so one with which they cannot reach each other must not reach them. */
async function faultOf(certificate: Certificate): Promise<string | null> {
  const [near, far] = duplexPair()
  try {
    const server = createServer({ ...certificate, requestCert: true, rejectUnauthorized: false })
    const client = connect({ ...certificate, socket: near, checkServerIdentity: () => undefined })
    const accepted = once(server, 'secureConnection')
    server.emit('connection', far)
    const [[peer]] = await Promise.all([accepted, once(client, 'secureConnect')])
    return peer.authorized ? null : `the pods could not show it as clients (${peer.authorizationError})`
  } catch (error) {
    return (error as Error).message.replace(/^error:.*::|;.*/g, '')
  } finally {
    for (const end of [near, far]) end.destroy()
  }
}
