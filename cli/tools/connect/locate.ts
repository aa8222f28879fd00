/** Finds the processes behind a target: the sentinels that answer, and the primary that they name. */
import { localClusterNodes, localSentinelPorts } from '../../appliance/directory.ts'
import { Mistake } from '../../mistake.ts'
import { attempt } from '../failure.ts'
import { type Address, addressText, SENTINEL_PORT, SERVER_PORT } from './address.ts'
import { addressIn, type Fields, hasFlag, isSentinel, parseInfo, parsePairs, parseRows } from './fields.ts'
import { Declined, Session } from './session.ts'
import type { Target } from './target.ts'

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
  readonly through: { readonly sentinel: Address; readonly name: string } | null
}

/** The process is a server. */
export class NotASentinel extends Mistake {}

async function askSentinel(session: Session): Promise<Watcher> {
  const reply = await session.request(['SENTINEL', 'MASTERS'])
  if (!(reply instanceof Declined)) return { address: session.address, primaries: parseRows(reply) }
  if (!reply.text.startsWith('ERR unknown command')) {
    throw new Mistake(`${session.where} refused SENTINEL MASTERS: ${reply.text}.`)
  }
  if (parsePairs(await attempt(session.request(['HELLO']))).mode === 'cluster') {
    throw new NotASentinel(`${session.where} is a node of a cluster, not a sentinel; ${FOR_CLUSTERS}.`)
  }
  throw new NotASentinel(
    `${session.where} is a server, not a sentinel; sentinels usually have port ${SENTINEL_PORT}.`,
  )
}

/** Asks all sentinels of the target at once; at least one has answered. */
export async function findSentinels(target: Target): Promise<{ found: Watcher[]; missing: Address[] }> {
  const addresses =
    target.addresses.length > 0
      ? target.addresses
      : localSentinelPorts().map(port => ({ host: LOOPBACK, port }))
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
  if (localClusterNodes().length > 0) {
    throw new Mistake(`The appliance here is a cluster, which has no sentinels; ${FOR_CLUSTERS}.`)
  }
  throw new Mistake(`No sentinel answers at ${addressText(addresses[0]!)}; name one, or run "holdfast up".`)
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
  return { address: addressIn(row), through: { sentinel, name } }
}

/**
 * The server that the target means. A sentinel stands for its primary, unless `direct`. Without an address it
 * is the primary of an appliance on this machine, or a node of its cluster, or else the usual port.
 */
export async function locate(target: Target, direct = false): Promise<Located> {
  const [first, ...others] = target.addresses
  if (target.sentinels || others.length > 0) return askForPrimary(target)
  if (first === undefined) {
    const node = await localMember(target)
    if (node !== undefined) return { address: node, through: null }
    const local = await attempt(askForPrimary(target))
    const isLocal = !(local instanceof Mistake) && addressText(local.address).startsWith(`${LOOPBACK}:`)
    return isLocal ? local : { address: { host: LOOPBACK, port: SERVER_PORT }, through: null }
  }
  const watcher = direct ? null : await Session.with(first, 'either', target, askIfSentinel)
  if (watcher === null) return { address: first, through: null }
  const { name, sentinel, row } = choosePrimary([watcher], target)
  return { address: addressIn(row), through: { sentinel, name } }
}

/** A node of the cluster on this machine. Some may be down, or removed from it. */
async function localMember(target: Target): Promise<Address | undefined> {
  const nodes = localClusterNodes()
  for (const node of nodes) {
    const info = await attempt(
      Session.with(node, 'server', target, session => session.ask('CLUSTER', 'INFO')),
    )
    if (!(info instanceof Mistake) && Number(parseInfo(String(info)).cluster_slots_assigned) > 0) return node
  }
  return nodes[0]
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
