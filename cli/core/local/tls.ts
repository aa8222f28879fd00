/* `holdfast up --tls`: all nodes have one certificate, in the folder `tls` of the data directory. */
import { createPrivateKey } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'
import { orCannot } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import type { TargetFlags } from '../flags/flags.ts'
import { certificatesIn, HOST_DAYS, newKey, sign } from '../io/certificates.ts'
import { Access, type Line } from './access.ts'
import { PRIVATE, writeLines } from './edit-config.ts'
import { host, type Layout, type Node } from './layout.ts'

export type TlsFlags = Pick<TargetFlags, 'tls' | 'cert' | 'key' | 'cacert'>
export type Pems = Readonly<Record<keyof typeof FILES, string>>

const FILES = { ca: 'tls/ca.crt', cert: 'tls/tls.crt', key: 'tls/tls.key' } as const

const read = (path: string) => orCannot(`read ${path}`, () => readFileSync(path, 'utf8'))

function usesTls(nodes: readonly Node[]): boolean {
  return nodes.some(node => existsSync(node.configPath) && new Access(node).value('port') === '0')
}

/** The file that clients must trust; undefined without TLS. */
export function authorityOf({ nodes, dataDirectory }: Layout): string | undefined {
  return usesTls(nodes) ? join(dataDirectory, FILES.ca) : undefined
}

/** For connections to the nodes, which are checked as they check each other: by the signature. */
export function clientTls({ nodes, dataDirectory }: Layout): ConnectionOptions | null {
  return usesTls(nodes) ? { ...keptPems(dataDirectory), checkServerIdentity: () => undefined } : null
}

function keptPems(directory: string): Pems {
  const kept = (name: keyof Pems) => read(join(directory, FILES[name]))
  return { ca: kept('ca'), cert: kept('cert'), key: kept('key') }
}

/**
 * The files that the appliance shall have; null without TLS. Nothing is written.
 * @throws Mistake
 */
export function wishedTls(
  { tls, cert, key, cacert }: TlsFlags,
  { nodes, dataDirectory }: Layout,
): Pems | null {
  if (cert === undefined && (key ?? cacert) !== undefined)
    throw new Mistake('--key and --cacert need --cert.')
  if (!usesTls(nodes)) {
    if (!tls && cert === undefined) return null
    if (nodes.some(node => existsSync(node.configPath)))
      throw new Mistake('This appliance was made without TLS; choose a new directory with --data.')
  }
  if (cert !== undefined)
    return checked({ ca: read(cacert ?? cert), cert: read(cert), key: read(key ?? cert) }, cert)
  const kept = join(dataDirectory, FILES.cert)
  return existsSync(kept) ? checked(keptPems(dataDirectory), kept) : selfSigned()
}

function checked(pems: Pems, name: string): Pems {
  const parsed = <T>(what: string, parse: () => T): T => {
    try {
      return parse()
    } catch {
      throw new Mistake(`${what} in PEM format.`)
    }
  }
  const chain = parsed(`${name} must hold a certificate`, () => certificatesIn(pems.cert))
  const authorities = parsed('--cacert must name a certificate', () => certificatesIn(pems.ca))
  const key = parsed('--key must name an unencrypted key', () => createPrivateKey(pems.key))
  if (!chain[0]!.checkPrivateKey(key)) throw new Mistake(`The key is not that of ${name}.`)
  if (chain[0]!.validToDate < new Date()) throw new Mistake(`${name} has expired; replace or remove it.`)
  if (!authorities.some(({ publicKey }) => chain.at(-1)!.verify(publicKey)))
    throw new Mistake(`Name the CA that has signed ${name} with --cacert.`)
  // One file may have held the key too, and clients get a copy of this one.
  return { ...pems, ca: authorities.join('') }
}

function selfSigned(): Pems {
  const key = newKey()
  const extensions = [`subjectAltName=IP:${host},DNS:localhost`, 'extendedKeyUsage=serverAuth,clientAuth']
  const cert = sign('holdfast up', key, extensions, HOST_DAYS)
  return { ca: cert, cert, key }
}

/** @param fresh the nodes whose files have just been written */
export function applyTls({ dataDirectory, shards }: Layout, fresh: readonly Node[], pems: Pems): void {
  mkdirSync(join(dataDirectory, 'tls'), { recursive: true, mode: PRIVATE })
  for (const name of ['key', 'ca', 'cert'] as const) {
    const path = join(dataDirectory, FILES[name])
    if (!existsSync(path) || read(path) !== pems[name]) writeFileSync(path, pems[name], { mode: 0o600 })
  }
  for (const node of fresh) {
    writeLines(node, [...tlsLines(node.port, 'no'), ...(shards > 0 ? [['tls-cluster', 'yes']] : [])])
  }
}

export function tlsLines(port: number, authClients: string): Line[] {
  return [
    ['port', '0'],
    ['tls-port', `${port}`],
    ['tls-cert-file', `../${FILES.cert}`],
    ['tls-key-file', `../${FILES.key}`],
    ['tls-ca-cert-file', `../${FILES.ca}`],
    ['tls-auth-clients', authClients],
    ['tls-replication', 'yes'],
  ]
}
