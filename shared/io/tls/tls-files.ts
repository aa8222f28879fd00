/**
 * Reads and checks the files of TLS. Node takes junk for an empty list of CAs or for no DH parameters, and
 * does not say which file it dislikes; so each is parsed here first. Errors begin with Redis's words.
 */
import type { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Certificate } from '../../ports/process.ts'
import { systemReason } from '../disk/config-files.ts'
import { failureOf } from '../net/dial.ts'
import { elementsOf, subjectHash } from './subject-hash.ts'

const CHAIN_MAX = 10
const FILE_MAX_BYTES = 16 * 1024 * 1024
const CERTIFICATE = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(?:-----END [A-Z0-9 ]+-----)?/g
const DH_PARAMETERS = /-----BEGIN (?:X9\.42 )?DH PARAMETERS-----([^-]*)-----END /
const DER_INTEGER = 2

const crypto = (): typeof import('node:crypto') => process.getBuiltinModule('node:crypto')

/** A certificate with its private key, as `node:tls` takes them. */
interface CertifiedKey {
  readonly cert: Buffer
  readonly key: Buffer
  readonly passphrase: string
}

export class TlsFiles {
  /** What works, but probably not as intended. */
  readonly warnings: string[]
  private readonly starting: boolean

  /** @param starting whether no client waits yet, so that a pipe may be read */
  constructor(starting: boolean) {
    this.warnings = []
    this.starting = starting
  }

  certifiedKey(certPath: string, keyPath: string, passphrase: string): CertifiedKey {
    const [cert, leaf] = explained(`Failed to load certificate: ${certPath}`, () => {
      const bytes = this.read(certPath)
      return [bytes, certificatesIn(bytes)[0]!.parsed] as const
    })
    const key = explained(`Failed to load private key: ${keyPath}`, () => {
      const bytes = this.read(keyPath)
      if (!bytes.includes('PRIVATE KEY-----')) throw new Error('it contains no private key in PEM format')
      if (passphrase === '' && bytes.includes('ENCRYPTED')) throw new Error('it needs a passphrase')
      const parsed = crypto().createPrivateKey({ key: bytes, passphrase })
      if (!leaf.checkPrivateKey(parsed)) throw new Error(`it is not the key of ${certPath}`)
      return bytes
    })
    const now = Date.now()
    if (now < leaf.validFromDate.getTime() || now > leaf.validToDate.getTime()) {
      this.warnings.push(
        `The certificate ${certPath} is valid only from ${leaf.validFrom} to ${leaf.validTo}`,
      )
    }
    return { cert, key, passphrase }
  }

  /** The certificates of a file, in PEM format. */
  caFile(path: string): string[] {
    return explained(`Failed to configure CA certificate(s) file/directory: ${path}`, () => {
      return certificatesIn(this.read(path)).map(({ pem }) => pem)
    })
  }

  /**
   * The certificates that OpenSSL would find in a directory: those in files named `<subject's hash>.<n>`,
   * with n counting from 0. As in Redis the directory may be missing or empty, and be filled later.
   */
  caDirectory(path: string): string[] {
    const found: string[] = []
    try {
      const names = new Set(readdirSync(path))
      for (const first of [...names].filter(name => /^[0-9a-f]{8}\.0$/.test(name))) {
        const hash = first.slice(0, 8)
        for (let n = 0; names.has(`${hash}.${n}`); n++)
          found.push(...this.linked(join(path, `${hash}.${n}`), hash))
      }
    } catch (error) {
      this.warnings.push(`tls-ca-cert-dir ${path} cannot be read: ${systemReason(error)}`)
      return []
    }
    if (found.length === 0) {
      this.warnings.push(`tls-ca-cert-dir ${path} has no CA certificate with a hash link; run openssl rehash`)
    }
    return found
  }

  private linked(path: string, hash: string): string[] {
    try {
      const own = certificatesIn(this.read(path)).filter(({ parsed }) => subjectHash(parsed.raw) === hash)
      if (own.length === 0) throw new Error('its name is not the hash of its subject')
      return own.map(({ pem }) => pem)
    } catch (error) {
      this.warnings.push(`The CA certificate ${path} is ignored: ${failureOf(error as Error)}`)
      return []
    }
  }

  dhParameters(path: string): Buffer {
    return explained(`Failed to load DH params file: ${path}`, () => {
      const bytes = this.read(path)
      const [sequence] = elementsOf(
        Buffer.from(DH_PARAMETERS.exec(bytes.toString('latin1'))?.[1] ?? '', 'base64'),
      )
      const [prime, generator] = sequence === undefined ? [] : elementsOf(sequence.content)
      if (prime?.tag === DER_INTEGER && generator?.tag === DER_INTEGER) return bytes
      throw new Error('it contains no DH parameters in PEM format')
    })
  }

  private read(path: string): Buffer {
    const found = statSync(path)
    if (!found.isFile() && !(this.starting && found.isFIFO())) throw new Error('it is not a regular file')
    if (found.size > FILE_MAX_BYTES) throw new Error(`it is larger than ${FILE_MAX_BYTES} bytes`)
    return readFileSync(path)
  }
}

/** Of the first certificate of a text in PEM format. */
export function summaryOf(pem: Buffer | string): Certificate {
  const { serialNumber, validFromDate, validToDate } = certificatesIn(Buffer.from(pem))[0]!.parsed
  const expiresAt = validToDate.getTime()
  return { serial: serialNumber, expiresAt, lifeMs: expiresAt - validFromDate.getTime() }
}

/**
 * The first to expire of a chain's intermediates and of its CA. A bundle may hold CAs that have expired and
 * vouch for nobody, or one CA twice after its renewal; those do not count.
 */
export function issuerOf(chain: Buffer | string, authorities: readonly string[]): Certificate | null {
  const [own, ...intermediates] = certificatesIn(Buffer.from(chain))
  const trusted = authorities.map(pem => certificatesIn(Buffer.from(pem))[0]!)
  const path: Certificate[] = []
  for (let last = own!; path.length < CHAIN_MAX;) {
    const { parsed } = last
    const [issuer] = [...trusted, ...intermediates]
      .filter(each => parsed.checkIssued(each.parsed))
      .sort((a, b) => b.parsed.validToDate.getTime() - a.parsed.validToDate.getTime())
    if (issuer === undefined || issuer.pem === last.pem) break
    path.push(summaryOf(issuer.pem))
    last = issuer
  }
  return path.sort((a, b) => a.expiresAt - b.expiresAt)[0] ?? null
}

/** @throws unless there is a certificate, and all are intact */
function certificatesIn(bytes: Buffer): { pem: string; parsed: X509Certificate }[] {
  const blocks = bytes.toString('latin1').match(CERTIFICATE)
  if (blocks === null) throw new Error('it contains no certificate in PEM format')
  return blocks.map((pem, i) => {
    return explained(`certificate ${i + 1} is damaged`, () => ({
      pem,
      parsed: new (crypto().X509Certificate)(pem),
    }))
  })
}

/** Runs `work`, and puts `context` before the reason of its failure. */
export function explained<T>(context: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw new Error(`${context}: ${failureOf(error as Error)}`)
  }
}
