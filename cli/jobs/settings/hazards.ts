/**
 * The changes of directives that destroy data or lock somebody out, which the tools make only with --force.
 * A server of a deployment also refuses the first kind itself (server/config/losses.ts).
 */

import {
  type Change as ChangeIn,
  type Data,
  fallsBelow,
  type Hazard,
  harmsOf,
  LOSSES,
} from '../../../server/config/losses.ts'
import { misfit } from '../../../server/config/memory-fit.ts'
import { Setup } from '../../../server/config/setup.ts'
import { capacityFor } from '../../../server/memory/granule.ts'
import type { MemoryLimit } from '../../../shared/ports/process.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { CACHE_LINES } from '../../core/local/cache.ts'
import { count, size, warn } from '../../core/output/output.ts'

export interface Situation extends Data {
  /** Of the primary with the fewest. */
  readonly replicas: number
  /** Of the server with the most. */
  readonly connections: number
  /** Of the server with the least memory, if any knows its own. */
  readonly memoryLimit?: MemoryLimit | undefined
}

type Change = ChangeIn<Situation>

const MIB = 2 ** 20
/** For replicas, sentinels, the bus and an administrator. */
const NODE_CONNECTIONS = 16
/** Without one of these a deployment does not start, or does not fail over. */
const OF_NODES = /^(auth|ping|info|psync|replconf|slaveof|multi|exec|publish|subscribe|cluster|quorum)$/i

const HAZARDS: readonly Hazard<Situation>[] = [
  ...LOSSES,
  [
    /^maxmemory(-policy)?$/,
    c => isCache(c) && ['0', 'noeviction'].includes(c.after.text(c.name)) && 'keep this cache from evicting',
  ],
  [
    /^(appendonly|save|backup-to)$/,
    c =>
      isCache(c) &&
      !['', 'no'].includes(c.after.text(c.name)) &&
      'not make a store of this cache, which still gives up its data after a loss',
  ],
  [/^maxmemory$/, beyondCapacity],
  [/./, beyondMemory],
  [
    /^maxmemory(-clients)?$/,
    c => fallsBelow(c, MIB, clientsLimit) && 'close the connections of ordinary clients',
  ],
  [
    /^maxclients$/,
    c =>
      fallsBelow(c, Math.max(c.connections + 1, NODE_CONNECTIONS)) &&
      'leave too few connections for clients, the other nodes and you',
  ],
  [/^client-output-buffer-limit$/, tinyBuffer],
  [/^timeout$/, c => fallsBelow(c, 5) && 'close connections after a few idle seconds'],
  [
    /^min-replicas-(to-write|max-lag)$/,
    c =>
      demandedReplicas(c.after) > Math.max(c.replicas, demandedReplicas(c.before)) &&
      `refuse all writes, because a primary has ${count(c.replicas, 'replica')}`,
  ],
  [
    /^repl-(timeout|ping-replica-period)$/,
    c =>
      fallsBelow(c, 1, setup => setup.number('repl-timeout') - setup.number('repl-ping-replica-period')) &&
      'cut off idle replicas, because repl-timeout must be above repl-ping-replica-period',
  ],
  [
    /^cluster-node-timeout$/,
    c =>
      fallsBelow(c, 500, setup => setup.number(c.name)) &&
      'take healthy nodes for dead: it counts milliseconds',
  ],
  [/^replica-priority$/, c => c.after.number(c.name) === 0 && 'leave no replica that may be promoted'],
  [
    /^(shared-config(-state-file)?|aclfile)$/,
    c =>
      c.state === 'stopped' &&
      !['', 'no'].includes(c.before.text(c.name)) &&
      'take back changes of users and settings',
  ],
  [/^quorum-state-file$/, c => c.state === 'stopped' && 'make the servers forget their sync set'],
  [
    /^((tls-)?port|bind-source-addr|masteruser|tls-(replication|cluster)|.*-announce-(ip|.*port))$/,
    c => c.state === 'running' && 'change how the nodes reach each other',
  ],
  [/^bind$/, lostAddress],
  [
    /^tls-auth-clients$/,
    c => isSwitchedOn(c) && c.after.number('tls-port') > 0 && 'lock out clients without a certificate',
  ],
  [
    /^protected-mode$/,
    c => isSwitchedOn(c) && c.after.text('requirepass') === '' && 'lock out clients without a password',
  ],
]

/** `LOSSES` has any other limit that the data exceeds. */
function beyondCapacity({ before, after, contents }: Change): string | false {
  const room = capacityFor(0)
  return (
    after.number('maxmemory') === 0 &&
    before.number('maxmemory') > room &&
    contents().bytes > room &&
    `keep the servers from starting, because without a limit they have room for ${size(room)}`
  )
}

function beyondMemory({ name, before, after, memoryLimit }: Change): string | false {
  return (memoryLimit && misfit(name, before.text(name), after.text(name), memoryLimit)) ?? false
}

function isCache({ after }: Change): boolean {
  return after.text('cache-mode') === 'yes'
}

function isSwitchedOn({ name, after, state }: Change): boolean {
  return state === 'running' && after.text(name) === 'yes'
}

function clientsLimit(setup: Setup): number {
  const limit = setup.limit('maxmemory-clients')
  return limit < 0 ? (setup.limit('maxmemory') * -limit) / 100 : limit
}

function tinyBuffer(change: Change): string | false {
  const classes = Object.entries({ clients: MIB / 16, replicas: MIB, subscribers: MIB / 16 })
  const word = (at: number) => (setup: Setup) =>
    Number(setup.text(change.name).split(' ')[at]) || Number.POSITIVE_INFINITY
  const hit = classes.find(([, least], at) => [1, 2].some(n => fallsBelow(change, least, word(4 * at + n))))
  return hit !== undefined && `disconnect ${hit[0]} under an ordinary load`
}

function demandedReplicas(setup: Setup): number {
  return setup.number('min-replicas-max-lag') === 0 ? 0 : setup.number('min-replicas-to-write')
}

function lostAddress({ before, after, state }: Change): string | false {
  const addresses = (setup: Setup) =>
    setup
      .text('bind')
      .split(' ')
      .map(address => address.replace(/^-/, ''))
  const covers = (old: string) => (old.includes(':') ? [old, '::*', '::'] : [old, '*', '0.0.0.0'])
  const lost = addresses(before).find(old => !covers(old).some(address => addresses(after).includes(address)))
  return state !== 'new' && lost !== undefined && `lock out whoever connects to ${lost}`
}

export function hazardsOf(before: Setup, after: Setup, situation: Situation): string[] {
  return harmsOf(HAZARDS, before, after, situation)
}

export function renamingHazards(lines: readonly (readonly string[])[]): string[] {
  return lines
    .filter(([name, from = '']) => name === 'rename-command' && OF_NODES.test(from))
    .map(([, from]) => `rename-command would take ${from} from the nodes, which need it`)
}

export function withoutData(state: Situation['state'], replicas: number): Situation {
  return { state, replicas, connections: 0, contents: () => ({ bytes: 0, databases: 0 }) }
}

/** Of the lines for a new deployment. */
export function firstHazards(
  lines: readonly (readonly string[])[],
  replicas: number,
  ofCache = false,
): string[] {
  const usual = new Setup().with(ofCache ? CACHE_LINES : [['appendonly', 'yes']])
  return [...hazardsOf(usual, usual.with(lines), withoutData('new', replicas)), ...renamingHazards(lines)]
}

/** @throws Mistake if there are any, unless the change is forced */
export function refuseHazards(hazards: readonly string[], isForced = false): void {
  if (hazards.length === 0) return
  const all = [...new Set(hazards)].join('; ')
  if (!isForced) throw new Mistake(`Nothing was changed, because ${all}. Add --force if you mean it.`)
  warn(`Going on with --force, although ${all}.`)
}
