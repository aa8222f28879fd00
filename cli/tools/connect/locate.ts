/** Finds the processes behind a target: the sentinels that answer, and the primary that they name. */
import type { LocalAppliance } from '../../appliance/local.ts'
import { Mistake } from '../../mistake.ts'
import { attempt } from '../failure.ts'
import { type Address, addressText, SENTINEL_PORT, SERVER_PORT } from './address.ts'
import { addressIn, type Fields, hasFlag, isSentinel, parseInfo, parsePairs, parseRows } from './fields.ts'
import { Declined } from './questioner.ts'
import { Session } from './session.ts'
import { isGuess, type Target } from './target.ts'

const LOOPBACK = '127.0.0.1'
const FOR_CLUSTERS = 'see "holdfast cluster --help"'

/** A sentinel, and its rows of SENTINEL MASTERS. */
interface Watcher {
  readonly address: Address
  readonly primaries: readonly Fields[]
}

/** A server, and who named it: null if the user did. */
export interface Located {
  readonly address: Address
  readonly through: { readonly sentinel: Address; readonly name: string; readonly row: Fields } | null
}

/** The process is a server. */
export class NotASentinel extends Mistake {}

export async function askSentinel(session: Session): Promise<Watcher> {
  const reply = await session.request(['SENTINEL', 'MASTERS'])
  if (!(reply instanceof Declined)) return { address: session.address, primaries: parseRows(reply) }
  if (!reply.text.startsWith('ERR unknown command')) {
    throw new Mistake(`${session.where} refused SENTINEL MASTERS: ${reply.text}.`)
  }
  if (parsePairs(await attempt(session.request(['HELLO']))).mode === 'cluster') {
    throw new NotASentinel(`${session.where} is a node of a cluster, not a sentinel; ${FOR_CLUSTERS}.`)
  }
  throw new NotASentinel(
    `${session.where} is a server or a proxy, not a sentinel; sentinels usually have port ${SENTINEL_PORT}.`,
  )
}

/** Asks all sentinels of the target at once; at least one has answered. */
export async function findSentinels(target: Target): Promise<{ found: Watcher[]; missing: Address[] }> {
  const addresses = target.addresses.length > 0 ? target.addresses : localSentinels(target)
  const answers = await Promise.all(
    addresses.map(address => attempt(Session.with(address, 'sentinel', target, askSentinel))),
  )
  const found = answers.filter((answer): answer is Watcher => !(answer instanceof Mistake))
  if (found.length > 0) {
    return { found, missing: target.addresses.filter((_, at) => answers[at] instanceof Mistake) }
  }
  const failures = answers as Mistake[]
  const telling = failures.find(({ message }) => !message.startsWith('Cannot connect'))
  if (telling !== undefined || addresses.length === 1) throw telling ?? failures[0]
  if (target.addresses.length > 0) throw new Mistake(failures.map(({ message }) => message).join(' '))
  if (!isGuess(target)) throw failures[0]
  const ways = 'name one, or an appliance with --data, or run "holdfast up"'
  throw new Mistake(`No sentinel answers at ${addressText(addresses[0]!)}; ${ways}.`)
}

function localSentinels({ appliance }: Target): Address[] {
  if (appliance === undefined) return [0, 1, 2].map(at => ({ host: LOOPBACK, port: SENTINEL_PORT + at }))
  if (appliance.isCluster)
    throw new Mistake(`The appliance here is a cluster, which has no sentinels; ${FOR_CLUSTERS}.`)
  appliance.expectRunning()
  return appliance.entries
}

/** The names of the primaries that the target means: the one that it names, or all. */
export function namesOf(watchers: readonly Watcher[], { name }: Target): string[] {
  const names = [...new Set(watchers.flatMap(({ primaries }) => primaries.map(row => row.name ?? '')))].sort()
  const where = addressText(watchers[0]!.address)
  if (names.length === 0) throw new Mistake(`The sentinel at ${where} monitors no primary.`)
  if (name === undefined) return names
  if (names.includes(name)) return [name]
  throw new Mistake(`The sentinel at ${where} knows no primary named ${name}, only ${names.join(', ')}.`)
}

/** The one primary that the target means, according to the sentinel with the newest configuration. */
export function choosePrimary(watchers: readonly Watcher[], target: Target) {
  const [name = '', ...others] = namesOf(watchers, target)
  if (others.length > 0) {
    throw new Mistake(`The sentinels monitor ${[name, ...others].join(', ')}; choose one with --name.`)
  }
  const views = watchers.flatMap(({ address, primaries }) =>
    primaries.filter(row => row.name === name).map(row => ({ name, sentinel: address, row })),
  )
  return views.toSorted((a, b) => Number(b.row['config-epoch']) - Number(a.row['config-epoch']))[0]!
}

async function askForPrimary(target: Target): Promise<Located> {
  const { name, sentinel, row } = choosePrimary((await findSentinels(target)).found, target)
  return { address: addressIn(row), through: { sentinel, name, row } }
}

/**
 * The server that the target means. A sentinel stands for its primary, unless `direct`. Without an address it
 * is a primary of the appliance; without that, the primary that sentinels on the usual ports name on this
 * machine, or else the usual port.
 */
export async function locate(target: Target, direct = false): Promise<Located> {
  const [first, ...others] = target.addresses
  if (target.sentinels || others.length > 0) return askForPrimary(target)
  if (first === undefined) {
    if (target.appliance?.isCluster)
      return { address: await localMember(target.appliance, target), through: null }
    if (target.appliance !== undefined) return askForPrimary(target)
    const local = await attempt(askForPrimary(target))
    const isLocal = !(local instanceof Mistake) && addressText(local.address).startsWith(`${LOOPBACK}:`)
    return isLocal ? local : { address: { host: LOOPBACK, port: SERVER_PORT }, through: null }
  }
  const watcher = direct ? null : await Session.with(first, 'either', target, askIfSentinel)
  if (watcher === null) return { address: first, through: null }
  const { name, sentinel, row } = choosePrimary([watcher], target)
  return { address: addressIn(row), through: { sentinel, name, row } }
}

/** A primary of the appliance's cluster, if there is one. Some nodes may be down, or removed from it. */
async function localMember(appliance: LocalAppliance, target: Target): Promise<Address> {
  appliance.expectRunning()
  const rank = async (session: Session) => {
    const isMember = Number(parseInfo(await session.textOf('CLUSTER', 'INFO')).cluster_slots_assigned) > 0
    return isMember ? 1 + Number(parseInfo(await session.textOf('INFO', 'replication')).role === 'master') : 0
  }
  let member: Address | undefined
  for (const node of appliance.running) {
    const found = await attempt(Session.with(node, 'server', target, rank))
    if (found === 2) return node
    if (found === 1) member ??= node
  }
  return member ?? appliance.running[0] ?? appliance.entries[0]!
}

/** A user who may only replicate cannot run INFO, and is on a server. */
async function askIfSentinel(session: Session): Promise<Watcher | null> {
  const info = await attempt(session.info('server'))
  return info instanceof Mistake || !isSentinel(info) ? null : askSentinel(session)
}

/** The replicas that a sentinel sees up and linked, the most advanced first. */
export async function linkedReplicas(session: Session, name: string): Promise<Fields[]> {
  const rows = parseRows(await session.ask('SENTINEL', 'SLAVES', name))
  return rows
    .filter(
      row => row['master-link-status'] === 'ok' && !hasFlag(row, 's_down') && !hasFlag(row, 'disconnected'),
    )
    .toSorted((a, b) => Number(b['slave-repl-offset']) - Number(a['slave-repl-offset']))
}
