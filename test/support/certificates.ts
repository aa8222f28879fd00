/* Certificates, keys and damaged files for tests of TLS, made by openssl in a temporary directory. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const EC = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256']

export class Certificates {
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-certificates-'))

  /** Has the CAs `ca` and `other-ca`; `server` and `client` of the first, and `stranger` of the second. */
  constructor() {
    this.make('ca', null)
    this.make('other-ca', null)
    this.make('server', 'ca')
    this.make('client', 'ca')
    this.make('stranger', 'other-ca')
  }

  path(file: string): string {
    return join(this.directory, file)
  }

  read(file: string): string {
    return readFileSync(this.path(file), 'latin1')
  }

  write(file: string, text: string): void {
    writeFileSync(this.path(file), text, 'latin1')
  }

  openssl(...args: string[]): string {
    return execFileSync('openssl', args, { cwd: this.directory, encoding: 'utf8', stdio: 'pipe' }).trim()
  }

  /** Makes `name.crt` and `name.key`; without an issuer it signs itself. */
  make(
    name: string,
    issuer: string | null,
    { subject = `/CN=${name}`, key = EC, more = [] as string[] } = {},
  ) {
    const signer = issuer === null ? [] : ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`]
    const files = ['-keyout', `${name}.key`, '-out', `${name}.crt`]
    this.openssl(
      'req',
      '-x509',
      '-noenc',
      '-utf8',
      '-days',
      '90',
      '-subj',
      subject,
      ...key,
      ...signer,
      ...files,
      ...more,
    )
  }

  /** Makes `name.crt` and `name.key` like those of `original`, from `ca`, but for a day in the past. */
  makeExpired(name: string, original: string): void {
    this.write(`${name}.key`, this.read(`${original}.key`))
    this.write('index', '')
    this.write('ca.cnf', '[ca]\ndatabase=index\nserial=serial\npolicy=names\n[names]\ncommonName=supplied\n')
    const commands = [
      `req -new -key ${name}.key -subj /CN=${original} -out request`,
      'ca -batch -config ca.cnf -name ca -cert ca.crt -keyfile ca.key -md sha256 -rand_serial -outdir . ' +
        `-startdate 200101000000Z -enddate 200102000000Z -in request -out ${name}.crt`,
    ]
    for (const command of commands) this.openssl(...command.split(' '))
  }

  /**
   * Makes `name.crt` and `name.key` from `ca`, for a common name with a zero byte, which `req` cannot write.
   */
  makeWithZero(name: string, commonName: string): void {
    const standIn = commonName.replace('\0', '_')
    this.make(name, null, { subject: `/CN=${standIn}` })
    this.openssl(...`x509 -in ${name}.crt -outform DER -out der`.split(' '))
    this.write('der', this.read('der').replaceAll(standIn, commonName))
    this.openssl(...`x509 -inform DER -in der -key ${name}.key -out self`.split(' '))
    this.openssl(...`x509 -in self -CA ca.crt -CAkey ca.key -clrext -out ${name}.crt`.split(' '))
  }

  hash(name: string): string {
    return this.openssl('x509', '-noout', '-hash', '-in', `${name}.crt`)
  }

  /** Makes or extends a directory with links, each given by its name and its target. */
  link(directory: string, links: Record<string, string>): void {
    mkdirSync(this.path(directory), { recursive: true })
    for (const [name, file] of Object.entries(links))
      symlinkSync(this.path(file), this.path(`${directory}/${name}`))
  }

  /** The directives of a process that shows `server` and trusts `ca`. */
  get directives(): Record<string, string> {
    return {
      'tls-cert-file': this.path('server.crt'),
      'tls-key-file': this.path('server.key'),
      'tls-ca-cert-file': this.path('ca.crt'),
    }
  }

  /** Options of node:tls for a peer that shows this certificate, or none, and accepts any. */
  shown(name: string | null) {
    const own = name === null ? {} : { cert: this.read(`${name}.crt`), key: this.read(`${name}.key`) }
    return { ...own, rejectUnauthorized: false }
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}

/** Directives as arguments of the command line. */
export function asArguments(directives: Record<string, string | number>): string[] {
  return Object.entries(directives).flatMap(([name, value]) => [`--${name}`, String(value)])
}
