/** Translates the `tls-` directives into Node's options. Errors begin with Redis's words. */
import { resolve } from 'node:path'
import type { SecureContext, SecureContextOptions } from 'node:tls'
import { lowerCase, trim, wordsOf } from '../../bytes/ascii.ts'
import type { ConfigStore } from '../../config/store.ts'
import type { Certificates } from '../../ports/process.ts'
import { explained, issuerOf, summaryOf, TlsFiles } from './tls-files.ts'

const VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const
const SWITCHES = ['SSL_OP_NO_TLSv1', 'SSL_OP_NO_TLSv1_1', 'SSL_OP_NO_TLSv1_2', 'SSL_OP_NO_TLSv1_3'] as const
const DEFAULT_VERSIONS = 'TLSv1.2 TLSv1.3'

const tls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls')
const crypto = (): typeof import('node:crypto') => process.getBuiltinModule('node:crypto')

/** Absolute paths, so that they mean the same files after a change of `dir`; '' for none. */
export interface TlsPaths {
  readonly cert: string
  readonly key: string
  readonly clientCert: string
  readonly clientKey: string
  readonly dhParameters: string
  readonly caFile: string
  readonly caDirectories: readonly string[]
}

/** Certificates, keys and other settings, read and validated once and used for every connection. */
export interface Material {
  /** What `server` and `client` were made of. */
  readonly options: SecureContextOptions
  readonly clientOptions: SecureContextOptions
  readonly server: SecureContext
  readonly client: SecureContext
  readonly certificates: Certificates
  readonly warnings: readonly string[]
  /** The same with the current content of the CA directories. */
  withDirectoriesReread(): Material
}

export function pathsOf(store: ConfigStore): TlsPaths {
  const path = (name: string): string => store.path(name) && resolve(store.path(name))
  // OpenSSL takes a list of directories.
  const directories = store.path('tls-ca-cert-dir').split(':').filter(Boolean)
  return {
    cert: path('tls-cert-file'),
    key: path('tls-key-file'),
    clientCert: path('tls-client-cert-file'),
    clientKey: path('tls-client-key-file'),
    dhParameters: path('tls-dh-params-file'),
    caFile: path('tls-ca-cert-file'),
    caDirectories: directories.map(each => resolve(each)),
  }
}

/** @throws if a directive that is needed is not set */
export function checkComplete(store: ConfigStore): void {
  for (const name of ['tls-cert-file', 'tls-key-file']) {
    if (store.text(name) === '') throw new Error(`No ${name} configured!`)
  }
  // Without a TLS port there are no clients to authenticate.
  const ofClients = store.number('tls-port') > 0 && store.text('tls-auth-clients') !== 'no'
  const verifies = ofClients || store.bool('tls-replication') || store.bool('tls-cluster')
  if (!verifies || store.text('tls-ca-cert-file') !== '' || store.text('tls-ca-cert-dir') !== '') return
  throw new Error(
    'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or ' +
      'tls-auth-clients are enabled!',
  )
}

/** @throws if a file or a value is unusable */
export function readMaterial(store: ConfigStore, paths: TlsPaths, starting: boolean): Material {
  const files = new TlsFiles(starting)
  const protocols = versions(store.text('tls-protocols'))
  const common = {
    ...protocols,
    ciphers: [
      suites(store.text('tls-ciphersuites'), files.warnings),
      ciphers(store.text('tls-ciphers')),
    ].join(':'),
    ecdhCurve: groups(store.text('tls-groups')),
    ...files.certifiedKey(paths.cert, paths.key, store.path('tls-key-file-pass')),
    ca: paths.caFile === '' ? [] : files.caFile(paths.caFile),
  }
  const tickets = store.bool('tls-session-caching') ? 0 : crypto().constants.SSL_OP_NO_TICKET
  const options = {
    ...common,
    secureOptions: protocols.secureOptions | tickets,
    honorCipherOrder: store.bool('tls-prefer-server-ciphers'),
    sessionIdContext: 'holdfast',
    sessionTimeout: store.number('tls-session-cache-timeout'),
    dhparam: paths.dhParameters === '' ? 'auto' : files.dhParameters(paths.dhParameters),
  }
  const { clientCert, clientKey } = paths
  if ((clientCert === '') !== (clientKey === '')) {
    files.warnings.push('tls-client-cert-file and tls-client-key-file have no effect until both are set')
  }
  const asClient =
    clientCert === '' || clientKey === ''
      ? common
      : { ...common, ...files.certifiedKey(clientCert, clientKey, store.path('tls-client-key-file-pass')) }
  const make = (files: TlsFiles): Material => {
    // Even an empty list keeps Node from trusting the public CAs.
    const ca = [...common.ca, ...paths.caDirectories.flatMap(path => files.caDirectory(path))]
    return explained('Failed to configure TLS', () => ({
      options: { ...options, ca },
      clientOptions: { ...asClient, ca },
      server: tls().createSecureContext({ ...options, ca }),
      client: tls().createSecureContext({ ...asClient, ca }),
      certificates: {
        server: summaryOf(common.cert),
        client: asClient === common ? null : summaryOf(asClient.cert),
        ca: ca.map(summaryOf).sort((a, b) => a.expiresAt - b.expiresAt)[0] ?? null,
        issuer: issuerOf(common.cert, ca),
      },
      warnings: files.warnings,
      withDirectoriesReread: () => make(new TlsFiles(false)),
    }))
  }
  return make(files)
}

/** Node takes a range of versions; those in it that are not named are switched off one by one. */
function versions(text: string): SecureContextOptions & { secureOptions: number } {
  const words = wordsOf(lowerCase(text || DEFAULT_VERSIONS))
  const chosen = VERSIONS.filter(version => words.includes(lowerCase(version)))
  if (chosen.length === 0 || chosen.length < new Set(words).size) {
    throw new Error(
      "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.",
    )
  }
  const bits = crypto().constants as unknown as Record<string, number>
  const off = SWITCHES.filter((_, i) => !chosen.includes(VERSIONS[i]!))
  const secureOptions = off.reduce((all, name) => all | bits[name]!, 0)
  return { minVersion: chosen[0]!, maxVersion: chosen.at(-1)!, secureOptions }
}

/*
 * Node takes the ciphers of all versions in one list, splits it at colons, and counts the parts that begin
 * with TLS_ as those of TLS 1.3. The two functions below keep each directive within its half.
 */

/** The suites of TLS 1.3. As in OpenSSL, unknown names are skipped if a known one remains. */
function suites(text: string, warnings: string[]): string {
  if (text === '') return defaultCiphers(true)
  const names = text.split(':').map(trim).filter(Boolean)
  const known = names.filter(name => /^TLS_(?!.*_WITH_)/.test(name) && isUsable({ ciphers: name }))
  if (known.length === 0) throw new Error(`Failed to configure ciphersuites: ${text}`)
  const unknown = names.filter(name => !known.includes(name))
  if (unknown.length > 0) warnings.push(`Unknown names in tls-ciphersuites are ignored: ${unknown.join(':')}`)
  return known.join(':')
}

/** The ciphers up to TLS 1.2, as one part: OpenSSL also takes commas between them. */
function ciphers(text: string): string {
  if (text === '') return defaultCiphers(false)
  const list = text.replaceAll(':', ',').replace(/^(?=!?TLS_)/, ',')
  if (!isUsable({ ciphers: list })) throw new Error(`Failed to configure ciphers: ${text}`)
  return list
}

function groups(text: string): string {
  if (text === '') return tls().DEFAULT_ECDH_CURVE
  if (!isUsable({ ecdhCurve: text })) throw new Error(`Failed to configure TLS groups: ${text}`)
  return text
}

function defaultCiphers(ofVersion13: boolean): string {
  const all = tls().DEFAULT_CIPHERS.split(':')
  return all.filter(name => name.startsWith('TLS_') === ofVersion13).join(':')
}

function isUsable(options: SecureContextOptions): boolean {
  try {
    tls().createSecureContext({ ...options, ca: [] })
    return true
  } catch {
    return false
  }
}
