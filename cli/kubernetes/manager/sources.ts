/**
 * Reads the logins and the certificate that the Secrets ask for. What one of the chart's own Secrets lacks is
 * put back from what the release has, and made anew only if it has never had it.
 */
import { createPrivateKey, hash, randomBytes, X509Certificate } from 'node:crypto'
import { TLS_FILES } from '../pod.ts'
import type { Secrets } from '../secrets.ts'
import type { Certificate, Found } from '../state/state.ts'
import type { Source, Wish } from './wish.ts'

/** What cannot be read is missing, and `problems` says why. */
export interface Wanted {
  readonly password?: string | undefined
  readonly controlToken?: string | undefined
  readonly busSecret?: string | undefined
  readonly certificate?: Certificate | undefined
  /** As in the state; '' if a Secret is missing. */
  readonly inputs: string
  readonly problems: readonly string[]
}

const BUS_SECRET_MIN = 16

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

  /** @param had null for a new release; `unknown` while that is not known, so that nothing is filled in */
  async read({ auth, bus, tls, inputs }: Wish, had: Found | null | 'unknown'): Promise<Wanted> {
    const problems: string[] = []
    const known = had === 'unknown' ? null : had
    const keysOf = async (source: Source, keys: string[], filling: (() => Promise<string[]>) | null) => {
      const secret = await this.secrets.read(source.secret)
      const texts = keys.map(key => secret?.data[key] ?? '')
      if (!texts.includes('')) return texts
      if (secret !== null && source.isOwn && had !== 'unknown' && filling !== null) {
        const made = await filling()
        const whole = keys.map((key, at) => texts[at] || made[keys.indexOf(key)]!)
        await this.secrets.patch(secret, Object.fromEntries(keys.map((key, at) => [key, whole[at]!])))
        return whole
      }
      const lack = secret === null ? 'does not exist' : `has nothing under the key ${keys[texts.indexOf('')]}`
      problems.push(`The Secret ${source.secret} ${lack}.`)
      return []
    }
    const logins = async (source: Source | null, keys: string[], ...kept: (string | undefined)[]) => {
      if (source === null) return keys.map(() => '')
      const texts = await keysOf(source, keys, async () => kept.map(text => text || newLogin()))
      // An editor adds a final newline.
      return texts.map(text => text.replace(/\r?\n$/, '') || undefined)
    }
    const authKeys = [auth?.passwordKey ?? '', auth?.tokenKey ?? '']
    const [password, controlToken] = await logins(auth, authKeys, known?.password, known?.controlToken)
    let [busSecret] = await logins(bus, ['secret'], known?.busSecret)
    if (busSecret && busSecret.length < BUS_SECRET_MIN) {
      problems.push(`The key secret of the Secret ${bus!.secret} needs ${BUS_SECRET_MIN} characters or more.`)
      busSecret = undefined
    }
    // Servers that run with a certificate which only their Secret has would not trust a new one.
    const isOnlyThere = known?.hasTls === true && known.certificate === null
    const filling = isOnlyThere ? null : () => this.own(tls, known)
    const [ca, cert, key] =
      tls.isOn || isOnlyThere ? await keysOf(tls, Object.values(TLS_FILES), filling) : []
    const fault = ca && faultOf({ ca, cert: cert!, key: key! })
    if (fault) problems.push(`The Secret ${tls.secret} cannot be used: ${fault}.`)
    const read = await Promise.all(inputs.map(async name => (await this.secrets.read(name))?.data))
    for (const name of inputs.filter((_, at) => !read[at]))
      problems.push(`The Secret ${name} does not exist.`)
    return {
      password,
      controlToken,
      busSecret,
      certificate: ca && !fault ? { ca, cert: cert!, key: key! } : undefined,
      inputs: read.includes(undefined) ? '' : hash('sha256', JSON.stringify(read)),
      problems,
    }
  }

  /** In the order of `TLS_FILES`. A certificate from elsewhere is not kept, because nobody would renew it. */
  private async own(tls: Wish['tls'], had: Found | null): Promise<string[]> {
    const kept = had?.certificate
    const isOwn = kept && new X509Certificate(kept.cert).issuer.startsWith(`CN=${this.authority}`)
    const { ca, cert, key } = isOwn
      ? kept
      : await (await import('./certificate.ts')).newCertificate(this.authority, this.name, tls)
    return [ca, cert, key]
  }
}

function newLogin(): string {
  return randomBytes(16).toString('hex')
}

/** All pods would take it at once, so a broken one must not reach them. */
function faultOf({ ca, cert, key }: Certificate): string | null {
  try {
    new X509Certificate(ca)
    const fits = new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))
    return fits ? null : `${TLS_FILES.key} is not the key of ${TLS_FILES.cert}`
  } catch {
    return `${Object.values(TLS_FILES).join(', ')} must be in PEM format`
  }
}
