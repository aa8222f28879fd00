/*
 * A CA for one deployment, and a certificate for each host. Node makes keys but signs no certificates, so the
 * program openssl does. Files that exist are checked and kept: they may be those of the user's own CA.
 */
import { spawnSync } from 'node:child_process'
import { createPrivateKey, generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemReason } from '../../shared/io/disk/config-files.ts'
import { Mistake } from '../mistake.ts'
import { sentence } from '../tools/failure.ts'
import type { Output } from './output.ts'
import { TLS_FILES } from './plan.ts'
import { SECRETS } from './secrets.ts'

export const CA_FILE = 'ca.crt'
const CA_KEY_FILE = `${SECRETS}/ca.key`
const CA_DAYS = 7300
/** Some clients refuse a certificate that lasts longer. */
const HOST_DAYS = 825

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
  const ca = output.keep(CA_FILE, () => sign('Holdfast CA', output.keep(CA_KEY_FILE, newKey), CA_EXTENSIONS))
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
      const extensions = [...HOST_EXTENSIONS, `subjectAltName=${isIP(host) ? 'IP' : 'DNS'}:${host}`]
      return sign(host.slice(0, 64), output.keep(keyFile, newKey), extensions, { ca, caKey })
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

/** The certificates in a file. The first must not have expired, and must belong to the key. */
function chainIn(output: Output, file: string, keyFile: string | undefined): X509Certificate[] {
  const parsed = <T>(name: string, what: string, parse: (text: string) => T): T => {
    const text = output.read(name) ?? ''
    try {
      return parse(text)
    } catch {
      throw new Mistake(`${output.path(name)} must hold ${what} in PEM format.`)
    }
  }
  const chain = parsed(file, 'a certificate', text =>
    (text.match(/-+BEGIN CERTIFICATE-.*?-END CERTIFICATE-+/gs) ?? [text]).map(
      pem => new X509Certificate(pem),
    ),
  )
  if (chain[0]!.validToDate < new Date())
    throw new Mistake(`${output.path(file)} has expired; remove it to get a new one.`)
  if (
    keyFile !== undefined &&
    !chain[0]!.checkPrivateKey(parsed(keyFile, 'an unencrypted key', createPrivateKey))
  ) {
    throw new Mistake(`${output.path(keyFile)} is not the key of ${output.path(file)}.`)
  }
  return chain
}

function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return String(privateKey.export({ type: 'pkcs8', format: 'pem' }))
}

/** Without an issuer the key signs its own certificate. */
function sign(
  name: string,
  key: string,
  extensions: readonly string[],
  issuer?: { ca: string; caKey: string },
): string {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-init-'))
  // The machine's openssl.cnf would add extensions of its own.
  const request = ['[req]', 'prompt=no', 'distinguished_name=name', '[name]', `CN=${name}`]
  const config = [...request, '[own]', 'subjectKeyIdentifier=hash', ...extensions, ''].join('\n')
  try {
    for (const [file, text] of Object.entries({ config, key, ...issuer })) {
      writeFileSync(join(directory, file), text, { mode: 0o600 })
    }
    const signer = issuer ? `-CA ca -CAkey caKey -days ${HOST_DAYS}` : `-signkey key -days ${CA_DAYS}`
    const serial = `-set_serial 0x${randomBytes(16).toString('hex')}`
    openssl(directory, 'req -new -config config -key key -out request')
    return openssl(
      directory,
      `x509 -req -in request -sha256 -extfile config -extensions own ${signer} ${serial}`,
    )
  } finally {
    rmSync(directory, { recursive: true })
  }
}

function openssl(cwd: string, args: string): string {
  const { error, status, stdout, stderr } = spawnSync('openssl', args.split(' '), { cwd, encoding: 'utf8' })
  if (error)
    throw new Mistake(`--tls needs the program openssl, which cannot be run: ${systemReason(error)}.`)
  if (status !== 0)
    throw new Mistake(sentence(`openssl could not make a certificate: ${stderr.replaceAll('\n', ' ')}`))
  return stdout
}
