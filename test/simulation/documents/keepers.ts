/*
 * Joins the documents to each family of runs. A change of a shelf is one transaction with a write of the kind
 * that the run's own judge follows, its *witness*. That judge decides whether a witness may be lost, and the
 * witnesses that a server has tell what its shelves must hold.
 */
import type { Node } from '../../../server/node/create-node.ts'
import { listAt, stringAt } from '../checkers/data.ts'
import type { Append, Operation } from '../checkers/operation.ts'
import type { PromiseChecker } from '../checkers/promises.ts'
import type { Judge } from '../cluster/judge.ts'
import { owns } from '../cluster/observer.ts'
import { type Shards, slotOf } from '../cluster/shards.ts'
import type { Appliance } from '../scenarios/appliance.ts'
import { newWrite } from '../scenarios/application.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

export interface Witness {
  readonly id: string
  readonly line: string
  /** `length` is the reply to its line. */
  end(outcome: Append['outcome'], length: number): void
  /** At the end: whether some owner of its slot may have lacked it for a while. */
  isExcused?(): boolean
}

export interface Site {
  readonly world: World
  readonly servers: readonly Machine[]
  readonly isCluster: boolean
  /** Those of the shelves. */
  readonly tags: readonly string[]
  /** The running servers that take themselves for the primary of a shelf. */
  primariesOf(tag: string): Machine[]
}

export interface Keeper extends Site {
  /** A change is about to be sent. */
  witness(tag: string, server: Machine): Witness
  /** The witnesses in a server's data, in their order. */
  idsAt(node: Node, tag: string): string[]
  /** Whether no write that is acknowledged now can be lost, or missed by a primary. */
  isPromised(): boolean
  /** Whether an accident may have mixed keys of the shelf from two shards, or kept only some that moved. */
  isTorn?(tag: string): boolean
}

export function applianceSite(appliance: Appliance): Site {
  const { world, servers } = appliance
  return { world, servers, isCluster: false, tags: ['shelf'], primariesOf: () => appliance.primaries }
}

export function clusterSite({ world, servers }: Shards, tags: readonly string[]): Site {
  const primariesOf = (tag: string) => servers.filter(server => server.isReady && owns(server, slotOf(tag)))
  return { world, servers, isCluster: true, tags, primariesOf }
}

export function witnessKeyOf(tag: string): string {
  return `{${tag}}witness`
}

export function journalKeeper(appliance: Appliance, promises: PromiseChecker): Keeper {
  return {
    ...applianceSite(appliance),
    witness(_, server) {
      const write = newWrite(`d${promises.writes.length};`, server)
      promises.sending(write)
      const end: Witness['end'] = outcome => promises.ended(Object.assign(write, { outcome }))
      return { id: write.id, line: `APPEND journal ${write.id}`, end }
    },
    idsAt: node => stringAt(node, 'journal').match(/d\d+;/g) ?? [],
    isPromised: () => appliance.world.time.now < promises.successions.accidentAt,
  }
}

export function ledgerKeeper(shards: Shards, judge: Judge): Keeper {
  return {
    ...clusterSite(shards, shards.keys),
    witness(tag, server) {
      const [write, acknowledged] = judge.sending(witnessKeyOf(tag), server, false)
      return {
        id: write.id,
        line: `APPEND ${write.key} ${write.id},`,
        end: outcome => (outcome === 'acknowledged' ? acknowledged() : (write.outcome = outcome)),
        isExcused: () => write.excuses.size + write.revoked.size > 0,
      }
    },
    idsAt: (node, tag) => stringAt(node, witnessKeyOf(tag)).split(',').slice(0, -1),
    isPromised: () => !judge.reigns.hasAccident,
    isTorn(tag) {
      const { tornKeys, reopened, cutShort } = judge.moves
      return tornKeys.has(witnessKeyOf(tag)) || reopened.has(slotOf(tag)) || cutShort.has(slotOf(tag))
    },
  }
}

/** For runs with quorum writes. `isOn`: whether all servers have the mode. */
export function listKeeper(
  site: Site,
  operations: Operation[],
  losses: { readonly isAccepted: boolean },
  isOn = () => true,
): Keeper {
  const { time } = site.world
  let count = 0
  return {
    ...site,
    witness(tag, { host }) {
      const [list, element] = [witnessKeyOf(tag), `w${count++}`]
      const append = {
        client: 'documents',
        server: host,
        list,
        element,
        invokedAt: time.now,
        promised: isOn(),
      }
      const end: Witness['end'] = (outcome, length) =>
        operations.push({ ...append, kind: 'append', completedAt: time.now, outcome, length, term: null })
      return { id: element, line: `RPUSH ${list} ${element}`, end }
    },
    idsAt: (node, tag) => listAt(node, witnessKeyOf(tag)),
    isPromised: () => isOn() && !losses.isAccepted,
  }
}
