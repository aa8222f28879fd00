/* Makes and reads certificates. Node makes keys but signs no certificates, so the program openssl does. */
import { spawnSync } from 'node:child_process'
import { generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import { sentence } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'

/** Some clients refuse a host's certificate that lasts longer. */
export const HOST_DAYS = 825

/** @throws unless the text has certificates in PEM format */
export function certificatesIn(text: string): X509Certificate[] {
  const pems = text.match(/-+BEGIN CERTIFICATE-.*?-END CERTIFICATE-+/gs) ?? [text]
  return pems.map(pem => new X509Certificate(pem))
}

export function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return String(privateKey.export({ type: 'pkcs8', format: 'pem' }))
}

/** Without an issuer the key signs its own certificate. */
export function sign(
  name: string,
  key: string,
  extensions: readonly string[],
  days: number,
  issuer?: { ca: string; caKey: string },
): string {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-tls-'))
  // The machine's openssl.cnf would add extensions of its own.
  const request = ['[req]', 'prompt=no', 'distinguished_name=name', '[name]', `CN=${name}`]
  const config = [...request, '[own]', 'subjectKeyIdentifier=hash', ...extensions, ''].join('\n')
  try {
    for (const [file, text] of Object.entries({ config, key, ...issuer })) {
      writeFileSync(join(directory, file), text, { mode: 0o600 })
    }
    const signer = issuer ? '-CA ca -CAkey caKey' : '-signkey key'
    const serial = `-set_serial 0x${randomBytes(16).toString('hex')}`
    openssl(directory, 'req -new -config config -key key -out request')
    return openssl(
      directory,
      `x509 -req -in request -sha256 -extfile config -extensions own -days ${days} ${signer} ${serial}`,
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
