/*
 * A CA for one deployment, and a certificate for each host. Files that exist are checked and kept: they may
 * be those of the user's own CA.
 */
import { createPrivateKey, type X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { Mistake } from '../core/errors/mistake.ts'
import { certificatesIn, HOST_DAYS, newKey, sign } from '../core/io/certificates.ts'
import { randomHex } from '../core/io/ports.ts'
import type { Output } from './output.ts'
import { type InitFlags, TLS_FILES } from './plan.ts'
import { SECRETS } from './secrets.ts'

export const CA_FILE = 'ca.crt'
export const CA_KEY_FILE: string = `${SECRETS}/ca.key`
/** While the CA changes: the new one, signed by the old. So whoever trusts either accepts a host. */
export const BRIDGE_FILE: string = `${SECRETS}/ca-bridge.crt`
const CA_NAME = 'Holdfast CA'
const CA_DAYS = 7300

const CA_EXTENSIONS = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign']
/** A host is the client of the others, too. */
const HOST_EXTENSIONS = [
  'basicConstraints=critical,CA:FALSE',
  'keyUsage=critical,digitalSignature',
  'extendedKeyUsage=serverAuth,clientAuth',
  'authorityKeyIdentifier=keyid',
]

/** @returns when the first of the hosts' certificates expires */
export function addCertificates(output: Output, hosts: readonly string[]): Date {
  const ca = output.keep(CA_FILE, () =>
    sign(CA_NAME, output.keep(CA_KEY_FILE, newKey), CA_EXTENSIONS, CA_DAYS),
  )
  const caKey = output.read(CA_KEY_FILE)
  const authorities = chainIn(output, CA_FILE, caKey === undefined ? undefined : CA_KEY_FILE)
  const ends = hosts.map(host => {
    const [file, keyFile] = [`${host}/${TLS_FILES.cert}`, `${host}/${TLS_FILES.key}`]
    output.keep(file, () => {
      if (caKey === undefined) {
        throw new Mistake(
          `${output.path(file)} is missing, and cannot be made without ${output.path(CA_KEY_FILE)}.`,
        )
      }
      return signHost(output, host, output.keep(keyFile, newKey))
    })
    const chain = chainIn(output, file, keyFile)
    if (!authorities.some(({ publicKey }) => chain.some(each => each.verify(publicKey)))) {
      throw new Mistake(`${output.path(file)} is not signed by ${output.path(CA_FILE)}.`)
    }
    output.put(`${host}/${TLS_FILES.ca}`, ca)
    return chain[0]!.validToDate.getTime()
  })
  return new Date(Math.min(...ends))
}

function issuerIn(output: Output): { ca: string; caKey: string } {
  return { ca: output.read(CA_FILE)!, caKey: output.read(CA_KEY_FILE)! }
}

function signHost(output: Output, host: string, key: string): string {
  const extensions = [...HOST_EXTENSIONS, `subjectAltName=${isIP(host) ? 'IP' : 'DNS'}:${host}`]
  return (
    sign(host.slice(0, 64), key, extensions, HOST_DAYS, issuerIn(output)) + (output.read(BRIDGE_FILE) ?? '')
  )
}

/** Old and new files work together while they are handed out. Returns the same as `addCertificates`. */
export function renewCertificates(output: Output, hosts: readonly string[], flags: InitFlags): Date {
  const needed = (name: string, why: string): string => {
    const text = output.read(name)
    if (text === undefined)
      throw new Mistake(`${output.path(name)} is missing, so nothing was renewed; ${why}.`)
    return text
  }
  const earlier = '--hosts and --output must be those of an earlier "holdfast init --tls"'
  needed(CA_FILE, earlier)
  const caKey = needed(CA_KEY_FILE, 'certificates of your own CA are renewed there')
  const ca = chainIn(output, CA_FILE, CA_KEY_FILE, true)[0]!
  // An interrupted run may have left a bridge to a CA that it has not written.
  const isBridged =
    output.read(BRIDGE_FILE) && chainIn(output, BRIDGE_FILE, undefined)[0]!.publicKey.equals(ca.publicKey)
  const endsSoon = ca.validToDate.getTime() < Date.now() + HOST_DAYS * 86_400_000
  if (flags.finish) {
    needed(BRIDGE_FILE, '--finish ends what --new-ca has begun')
    output.put(CA_FILE, ca.toString())
    output.put(BRIDGE_FILE, '')
  } else if (flags.newCa && !isBridged) {
    const [name, key, old] = [`${CA_NAME} ${randomHex(4)}`, newKey(), issuerIn(output)]
    output.put(BRIDGE_FILE, sign(name, key, [...CA_EXTENSIONS, 'authorityKeyIdentifier=keyid'], CA_DAYS, old))
    output.put(CA_FILE, sign(name, key, CA_EXTENSIONS, CA_DAYS) + old.ca)
    output.put(CA_KEY_FILE, key)
  } else if (endsSoon && ca.subject.startsWith(`CN=${CA_NAME}`))
    output.put(CA_FILE, sign(ca.subject.slice(3), caKey, CA_EXTENSIONS, CA_DAYS))
  for (const host of hosts) {
    needed(`${host}/${TLS_FILES.key}`, earlier)
    const key = newKey()
    output.put(`${host}/${TLS_FILES.key}`, key)
    output.put(`${host}/${TLS_FILES.cert}`, signHost(output, host, key))
  }
  return addCertificates(output, hosts)
}

/** The certificates in a file. The first must belong to the key. */
function chainIn(
  output: Output,
  file: string,
  keyFile: string | undefined,
  mayBeExpired = false,
): X509Certificate[] {
  const parsed = <T>(name: string, what: string, parse: (text: string) => T): T => {
    const text = output.read(name) ?? ''
    try {
      return parse(text)
    } catch {
      throw new Mistake(`${output.path(name)} must hold ${what} in PEM format.`)
    }
  }
  const chain = parsed(file, 'a certificate', certificatesIn)
  if (!mayBeExpired && chain[0]!.validToDate < new Date())
    throw new Mistake(`${output.path(file)} has expired; remove it to get a new one, or add --renew.`)
  if (
    keyFile !== undefined &&
    !chain[0]!.checkPrivateKey(parsed(keyFile, 'an unencrypted key', createPrivateKey))
  ) {
    throw new Mistake(`${output.path(keyFile)} is not the key of ${output.path(file)}.`)
  }
  return chain
}
