/**
 * Which requests of a connection the URL of shards would refuse, by the routes of the command table and the
 * tests of the proxy and the nodes. MONITOR shows a transaction's commands when EXEC runs them, and a
 * script's commands after the request that runs it. No argument but a key leaves this file.
 */

import { SortPattern } from '../../../../server/commands/keys/sort-pattern.ts'
import { routedArguments } from '../../../../server/engine/request-slot.ts'
import { deletesDocuments } from '../../../../server/search/cluster/changes.ts'
import { textsOf } from '../../../../server/search/words.ts'
import { upperCase, wordsOf } from '../../../../shared/bytes/ascii.ts'
import { slotOfDatabase } from '../../../../shared/bytes/key-slot.ts'
import { slotOfArgument, usesDatabase } from '../../../../shared/command/argument-slot.ts'
import { type CommandEntry, flagBit } from '../../../../shared/command/entry.ts'
import { fitsScript, nestingOf } from '../../../../shared/command/nesting.ts'
import type { Args } from '../../../../shared/resp/args.ts'

const DATABASE = 'Use a database other than 0 (/1 in the URL), which lives on one shard, as suits a job queue'
const WAYS = `${DATABASE}. Or give the keys one hash tag, as in {user:1}:name and {user:1}:cart`

/** What is wrong, and the remedy. */
export const REASONS = {
  slots: ['has keys of several slots', `${WAYS}.`],
  spans: [
    'has keys of several slots',
    `${WAYS}. If it need not be atomic, give the proxy 'cross-shard-writes yes'.`,
  ],
  undeclared: [
    'uses a key outside the slot of the keys that it declares',
    `${WAYS}, and declare at least one of them.`,
  ],
  pattern: ['has a BY or GET pattern that may leave the slot of its key', `${WAYS}, also in the pattern.`],
  inScript: ['in a script would cover only one shard', 'Send it by itself.'],
  noCluster: ['has a script with the flag no-cluster', 'Rewrite the script for one slot.'],
  inTransaction: ['cannot be part of a transaction', 'Send it by itself.'],
  node: ['is about one node', 'Send it to each node instead of the URL.'],
  order: [
    'seems to be in one pipeline, with keys of two slots',
    "With 'pipeline-order release', others may see the second write first. If that matters, await the first.",
  ],
  databases: ['uses two databases, which may be on different shards', 'Keep those keys in one database.'],
  select: ['changes the database of a transaction or script', 'Select the database before it begins.'],
} as const

export interface Objection {
  readonly reason: keyof typeof REASONS
  /** Begins a sentence. */
  readonly subject: string
  readonly keys: readonly string[]
}

interface Place {
  readonly slot: number
  readonly key: string
}

/** The members and `holdfast doctor` send these. Those of cluster mode fail on one server too. */
const OF_DEPLOYMENT = new Set(
  wordsOf(`cluster asking replconf sync psync proxy quorum deployment site replicaof slaveof failover hotkeys
    latency|clients memory|scan`),
)
const NO_CLUSTER = /^#!.*[=,]no-cluster\b/

export function spelling({ name }: CommandEntry): string {
  return upperCase(name.replace('|', ' '))
}

export function isAboutOneNode({ name, parent, route }: CommandEntry): boolean {
  return route === 'node' && !OF_DEPLOYMENT.has(name) && !OF_DEPLOYMENT.has(parent?.name ?? '')
}

/** Whether some request of this command is refused, outside a transaction. */
export function mayBeRefused(entry: CommandEntry): boolean {
  const { keys, name, route } = entry
  const hasSeveralKeys = keys.any && keys.only === 0 && !route?.startsWith('split:')
  const others = /^(exec|swapdb|move|client\|tracking)$/
  return hasSeveralKeys || isAboutOneNode(entry) || others.test(name)
}

export class Judge {
  private watched: Place | undefined
  /** The first key of the open transaction, and the first of another slot. */
  private transaction: Place[] | null = null
  /** The last script that it has run. Each run is objected to once. */
  private script: { readonly subject: string; readonly place: Place | undefined } | null = null
  /** That in which the open transaction, or else the last request, has begun. */
  private db = 0
  private readonly object: (objection: Objection) => void

  constructor(object: (objection: Objection) => void) {
    this.object = object
  }

  request(entry: CommandEntry, args: Args, db: number): void {
    const { flags, name, route } = entry
    if (this.transaction === null) this.db = db
    const places = placesOf(entry, args, this.db)
    if ((flags & flagBit.no_mandatory_keys) !== 0)
      this.script = { subject: spelling(entry), place: places[0] }
    if (route === 'transaction' || name === 'reset') return this.step(name, places)
    const reason = this.reasonAgainst(entry, args, places)
    if (reason !== null) this.object({ reason, subject: spelling(entry), keys: keysOf(places) })
    else if (this.transaction !== null) this.transaction = apart([...this.transaction, ...places])
  }

  /** A command that its script has called. */
  call(entry: CommandEntry, args: Args): void {
    const { script } = this
    if (script === null) return
    const { db } = this
    const { place } = script
    const places = placesOf(entry, args, db)
    const isAtHome = db !== 0 && usesDatabase(entry)
    const stray = places.find(({ slot }) => slot !== (db === 0 ? place?.slot : slotOfDatabase(db)))
    const coversAll = !fitsScript(entry, args, db) || asksAllShards(entry, args)
    const own = changesDatabase(entry, args, db) ? 'select' : reasonOfNode(entry, args, db)
    const reason = own ?? (coversAll && !isAtHome ? 'inScript' : null)
    if (reason !== null) this.object({ reason, subject: spelling(entry), keys: keysOf(places) })
    else if (stray === undefined) return
    else this.object({ reason: 'undeclared', subject: script.subject, keys: keysOf([place, stray]) })
    this.script = null
  }

  private reasonAgainst(entry: CommandEntry, args: Args, places: Place[]): Objection['reason'] | null {
    const { db } = this
    const { route } = entry
    const isQueued = this.transaction !== null
    if (route === 'node') return isAboutOneNode(entry) ? 'node' : null
    if (isQueued && changesDatabase(entry, args, db)) return 'select'
    if (isQueued && !(db !== 0 && usesDatabase(entry))) {
      if (nestingOf(entry, args, db) === 'never' || asksAllShards(entry, args)) return 'inTransaction'
    }
    const reason = reasonOfNode(entry, args, db)
    if (reason !== null || places.length < 2 || route === 'subscription') return reason
    if (!route?.startsWith('split')) return 'slots'
    return route.startsWith('split-atomic') && !isQueued ? 'spans' : null
  }

  private step(name: string, places: Place[]): void {
    const { transaction, watched } = this
    if (name === 'multi') this.transaction = watched === undefined ? [] : [watched]
    else if (name === 'watch') {
      const all = apart(watched === undefined ? places : [watched, ...places])
      if (all.length > 1) this.object({ reason: 'slots', subject: 'WATCH', keys: keysOf(all) })
      this.watched = all[0]
    } else if (name !== 'unwatch' || transaction === null) {
      this.transaction = null
      this.watched = undefined
      if (name !== 'exec' || transaction === null || transaction.length < 2) return
      const subject = `A transaction ${watched === undefined ? 'without' : 'with'} WATCH`
      this.object({ reason: watched === undefined ? 'spans' : 'slots', subject, keys: keysOf(transaction) })
    }
  }
}

/** The node that gets it asks the others, which a transaction or script cannot wait for. */
function asksAllShards({ name }: CommandEntry, args: Args): boolean {
  return /^_?ft\./.test(name) && deletesDocuments([upperCase(name), ...textsOf(args, 1)])
}

/** What a node of a cluster refuses, whoever sends it. */
function reasonOfNode({ name }: CommandEntry, args: Args, db: number): Objection['reason'] | null {
  switch (name) {
    case 'move':
    case 'swapdb':
      return 'databases'
    case 'copy':
      for (let i = 3; i + 1 < args.argc; i++)
        if (args.is(i, 'DB') && args.integer(i + 1) !== db) return 'databases'
      return null
    case 'sort':
    case 'sort_ro':
      return db === 0 && sortLeavesSlot(args) ? 'pattern' : null
    case 'eval':
    case 'eval_ro':
    case 'script|load':
      return NO_CLUSTER.test(args.text(name === 'script|load' ? 2 : 1, 200)) ? 'noCluster' : null
    default:
      return null
  }
}

function changesDatabase({ name }: CommandEntry, args: Args, db: number): boolean {
  return name === 'select' && args.integer(1) !== db
}

function sortLeavesSlot(args: Args): boolean {
  for (let i = 2; i + 1 < args.argc; i++) {
    const isGet = args.is(i, 'GET')
    if (isGet || args.is(i, 'BY')) {
      const pattern = new SortPattern(args.view(++i))
      if ((isGet || pattern.hasStar) && !pattern.staysIn(slotOfArgument(args, 1))) return true
    } else if (args.is(i, 'STORE')) i++
  }
  return false
}

/** The request's first key or shard channel, and its first of another slot. */
function placesOf(entry: CommandEntry, args: Args, db: number): Place[] {
  const { at, count } = routedArguments(entry, args)
  const places: Place[] = []
  for (let i = 0; i < count && places.length < 2; i++) {
    const slot = db !== 0 && usesDatabase(entry) ? slotOfDatabase(db) : slotOfArgument(args, at[i]!)
    if (slot !== places[0]?.slot) places.push({ slot, key: args.text(at[i]!) })
  }
  return places
}

function apart(places: Place[]): Place[] {
  const other = places.find(({ slot }) => slot !== places[0]!.slot)
  return other === undefined ? places.slice(0, 1) : [places[0]!, other]
}

function keysOf(places: readonly (Place | undefined)[]): string[] {
  return places.flatMap(place => place?.key ?? [])
}
