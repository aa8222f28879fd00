/** Where a survey begins: whether a target names servers or sentinels, and of which primaries. */
import { type Fields, parsePairs, parseRows } from '../../../shared/health/fields.ts'
import { Declined, type Questioner } from '../connect/questioner.ts'
import { isGuess, type Target } from '../connect/target.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText, SENTINEL_PORT } from '../io/address.ts'
import type { Connections } from './connections.ts'

const FOR_CLUSTERS = 'see "holdfast cluster --help"'

export interface Seed {
  readonly address: Address
  /** A sentinel's rows of SENTINEL MASTERS; none if there is a failure. */
  readonly primaries: readonly Fields[]
  readonly failure?: Mistake
}

/** The process is a server. */
export class NotASentinel extends Mistake {}

function notASentinel(where: string, isCluster: boolean): NotASentinel {
  return new NotASentinel(
    isCluster
      ? `${where} is a node of a cluster, not a sentinel; ${FOR_CLUSTERS}.`
      : `${where} is a server or a proxy, not a sentinel; sentinels usually have port ${SENTINEL_PORT}.`,
  )
}

/** Asks all processes of the target at once. */
export function askSeeds(connections: Connections): Promise<Seed[]> {
  const { target } = connections
  return Promise.all(
    (target.addresses.length > 0 ? target.addresses : localSentinels(target)).map(async address => {
      const rows = await attempt(identify(connections, address))
      return rows instanceof Mistake
        ? { address, primaries: [], failure: rows }
        : { address, primaries: rows }
    }),
  )
}

function localSentinels({ appliance }: Target): Address[] {
  if (appliance === undefined) return [0, 1, 2].map(at => ({ host: '127.0.0.1', port: SENTINEL_PORT + at }))
  if (appliance.isCluster)
    throw new Mistake(`The appliance here is a cluster, which has no sentinels; ${FOR_CLUSTERS}.`)
  appliance.expectRunning()
  return appliance.entries
}

/** INFO comes first, because a server counts an unknown command as an error. Not every user may run it. */
async function identify(connections: Connections, address: Address): Promise<Fields[]> {
  const { sentinels, addresses } = connections.target
  const kind = sentinels || addresses.length !== 1 ? 'sentinel' : 'either'
  const session = await connections.session({ kind, address })
  const info = await attempt(session.info('server'))
  if (info instanceof Mistake) return primariesAt(session)
  if (info.isSentinel) return primariesAt(await connections.session({ kind: 'sentinel', address }))
  throw notASentinel(session.where, info.isCluster === true)
}

export async function primariesAt(session: Questioner): Promise<Fields[]> {
  const { where } = session
  const reply = await session.request(['SENTINEL', 'MASTERS'])
  if (!(reply instanceof Declined)) return parseRows(reply)
  if (!reply.text.startsWith('ERR unknown command'))
    throw new Mistake(`${where} refused SENTINEL MASTERS: ${reply.text}.`)
  throw notASentinel(where, parsePairs(await attempt(session.request(['HELLO']))).mode === 'cluster')
}

/** The names of the primaries that the target means: the one that it names, or all. */
export function namesOf(seeds: readonly Seed[], target: Target): string[] {
  const first = seeds.find(({ failure }) => failure === undefined)
  if (first === undefined) throw whyNoSentinel(seeds, target)
  const { name } = target
  const names = [...new Set(seeds.flatMap(({ primaries }) => primaries.map(row => row.name ?? '')))].sort()
  const where = addressText(first.address)
  if (names.length === 0) throw new Mistake(`The sentinel at ${where} monitors no primary.`)
  if (name === undefined) return names
  if (names.includes(name)) return [name]
  throw new Mistake(`The sentinel at ${where} knows no primary named ${name}, only ${names.join(', ')}.`)
}

export function onlyName(seeds: readonly Seed[], target: Target): string {
  const names = namesOf(seeds, target)
  if (names.length === 1) return names[0]!
  throw new Mistake(`The sentinels monitor ${names.join(', ')}; choose one with --name.`)
}

function whyNoSentinel(seeds: readonly Seed[], target: Target): Mistake {
  const failures = seeds.map(({ failure }) => failure!)
  const telling =
    failures.find(why => why instanceof NotASentinel) ??
    failures.find(({ message }) => !/^Cannot connect|did not answer within/.test(message))
  if (telling !== undefined || seeds.length === 1) return telling ?? failures[0]!
  if (!isGuess(target)) {
    const reasons = failures.map(({ message }) => message).join(' ')
    return new Mistake(`${reasons} Start a sentinel, or let this machine reach one.`)
  }
  const ways = 'name one, or an appliance with --data, or run "holdfast up"'
  return new Mistake(`No sentinel answers at ${addressText(seeds[0]!.address)}; ${ways}.`)
}
