/** What a tool talks to, and how: from its flags, its argument and the environment. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { type ConnectionOptions, checkServerIdentity, createSecureContext } from 'node:tls'
import { failureOf } from '../../../shared/io/net/dial.ts'
import { orCannot } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import type { Loan, TargetFlags } from '../flags/flags.ts'
import {
  type Address,
  addressText,
  type Login,
  type Named,
  parseNamed,
  parsePort,
  SENTINEL_PORT,
  SERVER_PORT,
} from '../io/address.ts'
import { shell } from '../io/ports.ts'
import { LocalAppliance } from '../local/local.ts'
import { USUAL } from '../local/wording.ts'
import { aimHintsAt } from '../output/hints.ts'
import { ownRelease } from '../pod/release.ts'

export interface Target {
  /** Empty if the user named none. */
  readonly addresses: readonly Address[]
  /** The appliance that the user means: by `--data`, or by naming nothing in its parent directory. */
  readonly appliance?: LocalAppliance | undefined
  /** In a pod: whether it is the pod's release, because the user has named that or nothing, or another. */
  readonly inPod?: 'implied' | 'named' | 'outside' | undefined
  /** The user said that they are sentinels. */
  readonly sentinels: boolean
  /** The primary's name among the sentinels. */
  readonly name: string | undefined
  readonly db: number
  /** For the processes that a URL names, for servers, and for sentinels. */
  readonly logins: Readonly<Record<'url' | 'server' | 'sentinel', Login | undefined>>
  /** The login for a process for which the user has given none. */
  readonly loginAt?: (address: Address) => Login | undefined
  /** Tried last, on a process that has refused the others. */
  readonly spareLogins?: readonly Login[]
  readonly tls: ConnectionOptions | null
  /** Its servers and sentinels are known to have `encrypt-links`. */
  readonly isEncrypted?: boolean | undefined
  /** The deadline for connecting, and for the answer to a question. */
  readonly timeoutMs: number
  /** How long a server may be silent in a transfer. */
  readonly patienceMs: number
}

const TIMEOUT_S = 5
const PATIENCE_S = 60

/** Without logins or TLS, whatever the environment says. */
export function bareTarget(addresses: readonly Address[]): Target {
  return {
    addresses,
    sentinels: false,
    name: undefined,
    db: 0,
    logins: { url: undefined, server: undefined, sentinel: undefined },
    tls: null,
    timeoutMs: TIMEOUT_S * 1000,
    patienceMs: PATIENCE_S * 1000,
  }
}

/** The user has named no target and has no appliance here, so only the usual ports are left to try. */
export function isGuess({ addresses, appliance }: Target): boolean {
  return addresses.length === 0 && appliance === undefined
}

/** Like `readTarget`, for a tool that may destroy data. */
export function readCertainTarget(...given: Parameters<typeof readTarget>): Target {
  const target = readTarget(...given)
  if (isGuess(target)) throw noTarget(given[2])
  return target
}

export function noTarget(expected: 'server' | 'sentinel'): Mistake {
  const ways = `name a ${expected} with -h and -p, or the directory of an appliance with --data`
  return new Mistake(`Nothing was changed, because there is no target and no appliance in ./data; ${ways}.`)
}

/**
 * Hints name this target from now on.
 * @param expects what an address without a port is taken for
 */
export function readTarget(
  argument: string | undefined,
  flags: TargetFlags,
  expects: 'server' | 'sentinel',
): Target {
  const given = readGiven(argument, flags, expects)
  const { loan } = flags
  const isCovered = (address: Address): boolean => 'path' in address || loan!.covers(address.host)
  const isOwn = given.appliance === undefined && loan !== undefined && given.addresses.every(isCovered)
  const inPod = loan && (!isOwn ? 'outside' : given.addresses.length === 0 ? 'implied' : 'named')
  aimHints({ ...given, inPod }, flags)
  if (isOwn) return { ...withLoan(given, flags, loan), inPod }
  const namesFiles = flags.cacert ?? flags.cert ?? flags.insecure
  return { ...given, inPod, tls: (namesFiles ? null : given.appliance?.tls) ?? given.tls }
}

/** The pod's release fills in whatever the user has left out. */
function withLoan(given: Target, flags: TargetFlags, loan: Loan): Target {
  loan.check()
  const lent = loan.flags()
  const { addresses } = given.addresses.length > 0 ? given : readNamed(undefined, lent, SENTINEL_PORT)
  const { url, server, sentinel } = given.logins
  const isFor = (address: Address): boolean => 'path' in address || loan.mayGoTo(address.host)
  const filled = (own: Login | undefined, user = '', password = ''): Login | undefined =>
    own?.password || password === '' ? own : { user: own?.user || user, password, isFor }
  // A named server that refuses the user's own login would be offered that of the sentinels.
  const own = url ?? server
  const mayStandIn = given.addresses.length > 0 && own && (own.password !== '' || own.user !== lent.user)
  const { cacert = lent.cacert, cert = lent.cert, key = flags.cert ? undefined : lent.key } = flags
  return {
    ...given,
    addresses,
    sentinels: given.addresses.length > 0 ? given.sentinels : lent.sentinel !== undefined,
    logins: {
      url,
      server: url?.password ? server : filled(server, lent.user, lent.password),
      sentinel: mayStandIn ? sentinel : filled(sentinel, lent.sentinelUser, lent.sentinelPassword),
    },
    tls: readTls({ ...flags, cacert, cert, key } as TargetFlags, given.tls !== null),
  }
}

function readGiven(argument: string | undefined, flags: TargetFlags, expects: 'server' | 'sentinel'): Target {
  const { env } = shell()
  const name = flags.name ?? (env.HOLDFAST_NAME || undefined)
  const wantsSentinels = expects === 'sentinel' || flags.sentinel !== undefined || flags.name !== undefined
  const named = readNamed(argument, flags, wantsSentinels ? SENTINEL_PORT : SERVER_PORT)
  const db = flags.db ?? named.db ?? '0'
  if (!/^\d{1,9}$/.test(db)) throw new Mistake('The database must be a number, as in redis://host:6379/0.')
  const password =
    flags.password ?? flags.pass ?? (env.HOLDFAST_PASSWORD || env.REDISCLI_AUTH || filedPassword())
  const user = flags.user ?? env.HOLDFAST_USER
  const inUrl = named.login
  const appliance = findAppliance(named, flags)
  // A proxy has only the clients' port. A pod's variable is about its release, whatever else is named there.
  const mayBeProxy = flags.loan ? named.addresses.length > 0 : named.sentinels === false
  return {
    addresses: named.addresses,
    appliance,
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
    loginAt: address => appliance?.nodeLoginAt(address),
    tls: readTls(flags, named.tls === true),
    isEncrypted: env.HOLDFAST_ENCRYPT_LINKS === 'yes' && !mayBeProxy,
    timeoutMs: (flags.timeout ?? TIMEOUT_S) * 1000,
    patienceMs: (flags.timeout ?? PATIENCE_S) * 1000,
  }
}

/** As in the containers of Compose. A pod lends its password only for its own release. */
function filedPassword(): string | undefined {
  const path = shell().env.HOLDFAST_PASSWORD_FILE
  if (!path || ownRelease() !== null) return undefined
  return orCannot(`read ${path}`, () => readFileSync(path, 'utf8')).replace(/\r?\n$/, '')
}

function findAppliance({ addresses }: Named, { data }: TargetFlags): LocalAppliance | undefined {
  if (data === undefined) return addresses.length === 0 ? LocalAppliance.in(USUAL.data) : undefined
  const appliance = LocalAppliance.in(data)
  if (appliance === undefined) throw new Mistake(`${data} is not the directory of an appliance.`)
  if (addresses.length === 0 || addresses.some(address => appliance.nodeAt(address))) return appliance
  const where = addressText(addresses[0]!)
  throw new Mistake(`${where} is no node of the appliance in ${data}; leave out one of them.`)
}

function aimHints({ addresses, appliance, name, logins, tls, inPod }: Target, flags: TargetFlags): void {
  const { cacert, cert, key, sni, sentinelUser, insecure } = flags
  const user = logins.url?.user || flags.user
  const valued = Object.entries({ user, 'sentinel-user': sentinelUser, cacert, cert, key, sni })
  const list = (some: readonly Address[] = []) => some.map(addressText).join() || undefined
  aimHintsAt({
    addresses: list(addresses),
    node: list(addresses) ?? list(appliance?.isCluster ? appliance.running.slice(0, 1) : []),
    name,
    data: appliance?.data,
    isOutside: inPod === 'outside',
    flags: [
      ...(tls === null ? [] : [insecure ? '--insecure' : '--tls']),
      ...valued.flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}`, value])),
    ],
  })
}

export function login(user = '', password = ''): Login | undefined {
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
    if (host !== undefined && !/^[\w.:][\w.:%-]*$/.test(host))
      throw new Mistake('--host takes a name or an address.')
    if (port === undefined) refuseUsualPort(host!, defaultPort, flags)
    return { addresses: [{ host: host ?? '127.0.0.1', port: parsePort(port ?? String(defaultPort)) }] }
  }
  const inEnvironment = flags.data === undefined ? shell().env.HOLDFAST_URL || undefined : undefined
  const text = argument ?? url ?? sentinel?.join(',') ?? inEnvironment
  if (text !== undefined && ways.length > 0) refuseUsualPort(text, defaultPort, flags)
  return text === undefined ? { addresses: [] } : parseNamed(text, defaultPort)
}

/** Whoever names this machine without a port may mean the appliance here, and would get another server. */
function refuseUsualPort(host: string, port: number, { data = USUAL.data }: TargetFlags): void {
  if (!/^(localhost|127\.0\.0\.1|::1)$/.test(host)) return
  const appliance = LocalAppliance.in(data)
  if (appliance === undefined || appliance.nodeAt({ host: '127.0.0.1', port }) !== undefined) return
  throw new Mistake(`The appliance in ${data} is not on port ${port}; name a port, or leave out the host.`)
}

/**
 * With a CA of its own a deployment is checked as its servers check each other: by the signature, because
 * sentinels announce addresses that certificates seldom name. `--sni` adds a check of that name.
 */
export function readTls(flags: TargetFlags, byScheme: boolean): ConnectionOptions | null {
  const { tls, cacert, cert, key, sni, insecure } = flags
  if (!(byScheme || tls || cacert || cert || key || sni || insecure)) return null
  if (key !== undefined && cert === undefined) throw new Mistake('--key needs --cert.')
  if (isIP(sni ?? '') !== 0) throw new Mistake('--sni takes a host name, not an address.')
  const read = (path: string | undefined) =>
    path === undefined ? undefined : orCannot(`read ${path}`, () => readFileSync(path))
  const files = { ca: read(cacert), cert: read(cert), key: read(key ?? cert) }
  if (files.ca !== undefined)
    usable(`${cacert} as a CA certificate (--cacert)`, () => new X509Certificate(files.ca!))
  return {
    secureContext: usable(`${cert} with the key in ${key ?? cert} (--cert and --key)`, () =>
      createSecureContext(files),
    ),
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
