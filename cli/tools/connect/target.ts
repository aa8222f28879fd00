/** What a tool talks to, and how: from its flags, its argument and the environment. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { type ConnectionOptions, checkServerIdentity, createSecureContext } from 'node:tls'
import { failureOf } from '../../../shared/io/dial.ts'
import { Mistake } from '../../mistake.ts'
import { orCannot } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import {
  type Address,
  type Login,
  type Named,
  parseNamed,
  parsePort,
  SENTINEL_PORT,
  SERVER_PORT,
} from './address.ts'

export interface Target {
  /** Empty if the user named none. */
  readonly addresses: readonly Address[]
  /** The user said that they are sentinels. */
  readonly sentinels: boolean
  /** The primary's name among the sentinels. */
  readonly name: string | undefined
  readonly db: number
  /** For the processes that a URL names, for servers, and for sentinels. */
  readonly logins: Readonly<Record<'url' | 'server' | 'sentinel', Login | undefined>>
  readonly tls: ConnectionOptions | null
  /** The deadline for connecting, and for the answer to a question. */
  readonly timeoutMs: number
  /** How long a server may be silent in a transfer. */
  readonly patienceMs: number
}

const TIMEOUT_S = 5
const PATIENCE_S = 60

/** @param expects what an address without a port is taken for */
export function readTarget(
  argument: string | undefined,
  flags: TargetFlags,
  expects: 'server' | 'sentinel',
): Target {
  const { env } = process
  const name = flags.name ?? (env.HOLDFAST_NAME || undefined)
  const wantsSentinels = expects === 'sentinel' || flags.sentinel !== undefined || flags.name !== undefined
  const named = readNamed(argument, flags, wantsSentinels ? SENTINEL_PORT : SERVER_PORT)
  const db = flags.db ?? named.db ?? '0'
  if (!/^\d{1,9}$/.test(db)) throw new Mistake('The database must be a number, as in redis://host:6379/0.')
  const password = flags.password ?? flags.pass ?? (env.HOLDFAST_PASSWORD || env.REDISCLI_AUTH)
  const user = flags.user ?? env.HOLDFAST_USER
  const inUrl = named.login
  return {
    addresses: named.addresses,
    sentinels: wantsSentinels || named.sentinels === true,
    name: flags.name ?? named.name ?? name,
    db: Number(db),
    logins: {
      url: inUrl && login(inUrl.user || user, inUrl.password || password),
      server: login(user, password),
      sentinel: login(
        flags.sentinelUser ?? env.HOLDFAST_SENTINEL_USER,
        flags.sentinelPassword ?? env.HOLDFAST_SENTINEL_PASSWORD,
      ),
    },
    tls: readTls(flags, named.tls === true),
    timeoutMs: (flags.timeout ?? TIMEOUT_S) * 1000,
    patienceMs: (flags.timeout ?? PATIENCE_S) * 1000,
  }
}

function login(user = '', password = ''): Login | undefined {
  return user === '' && password === '' ? undefined : { user, password }
}

function readNamed(argument: string | undefined, flags: TargetFlags, defaultPort: number): Named {
  const { host, port, socket, url, sentinel } = flags
  const ways = [argument, url, sentinel, socket, host ?? port].filter(way => way !== undefined)
  if (ways.length > 1) {
    throw new Mistake(
      'Name the target once: by its address, --url, --sentinel, --socket or --host and --port.',
    )
  }
  if (socket !== undefined) return { addresses: [{ path: socket }] }
  if ((host ?? port) !== undefined) {
    if (host !== undefined && !/^[\w.:%-]+$/.test(host))
      throw new Mistake('--host takes a name or an address.')
    return { addresses: [{ host: host ?? '127.0.0.1', port: parsePort(port ?? String(defaultPort)) }] }
  }
  const text = argument ?? url ?? sentinel?.join(',') ?? (process.env.HOLDFAST_URL || undefined)
  return text === undefined ? { addresses: [] } : parseNamed(text, defaultPort)
}

/**
 * With a CA of its own a deployment is checked as its servers check each other: by the signature, because
 * sentinels announce addresses that certificates seldom name. `--sni` adds a check of that name.
 */
function readTls(flags: TargetFlags, byScheme: boolean): ConnectionOptions | null {
  const { tls, cacert, cert, key, sni, insecure } = flags
  if (!(byScheme || tls || cacert || cert || key || sni || insecure)) return null
  if (key !== undefined && cert === undefined) throw new Mistake('--key needs --cert.')
  const read = (path: string | undefined) =>
    path === undefined ? undefined : orCannot(`read ${path}`, () => readFileSync(path))
  const files = { ca: read(cacert), cert: read(cert), key: read(key ?? cert) }
  if (files.ca !== undefined) usable(`${cacert} as a CA certificate`, () => new X509Certificate(files.ca!))
  return {
    secureContext: usable(`${cert} with the key in ${key ?? cert}`, () => createSecureContext(files)),
    rejectUnauthorized: insecure !== true,
    ...(sni === undefined ? {} : { servername: sni }),
    checkServerIdentity: cacert !== undefined && sni === undefined ? () => undefined : checkServerIdentity,
  }
}

function usable<T>(what: string, make: () => T): T {
  try {
    return make()
  } catch (error) {
    throw new Mistake(`Cannot use ${what}: ${failureOf(error as Error)}.`)
  }
}
