/** What the nodes of a cluster ask each other about search. */

import {
  count,
  flag,
  listOf,
  oneOf,
  orNull,
  pairsOf,
  parsed,
  record,
  type Schema,
  text,
  word,
} from '../../../shared/replication/schema.ts'
import { stamp } from '../../catalog/stamp.ts'
import { versions } from '../../catalog/stamped-map.ts'
import { NodeFlag } from '../../cluster/cluster-node.ts'
import type { Protocol } from '../../peers/peers.ts'
import type { Row } from '../aggregate/value.ts'
import { SEARCH_KINDS, type SearchKind } from '../stored.ts'

export type Verb = 'ASK' | 'MORE' | 'VERSIONS' | 'MERGE' | 'PURGE' | 'FLUSHED' | 'CHANGE' | 'OFFSET'

/** The key patterns of each of the caller's selectors, as ACL rules; null for all keys. */
export type KeyRules = readonly string[] | null

/** ASK: one shard's part of a query. Slots are ranges, as in `server/cluster/slot-ranges.ts`, or ''. */
export interface Ask {
  /** The client's request, with the index's name in place of an alias. */
  readonly words: readonly string[]
  readonly dialect: number
  /** A digest of the index's FT.CREATE. */
  readonly origin: string
  readonly keys: KeyRules
  /** Slots of which no document has been counted yet, and those of which another node has listed some. */
  readonly fresh: string
  readonly begun: string
  /** No document can have come from another node, so rows may be reduced to groups. */
  readonly isFirst: boolean
}

/** The slots for which a part is complete. */
export interface Claims {
  /** The node has owned them from its start to its end, and no key has moved. */
  readonly settled: string
  /** Keys may have come meanwhile, but none has left. */
  readonly arriving: string
  /** Keys may have left for that node. */
  readonly leaving: readonly (readonly [slot: number, node: string])[]
}

/** A result with the key of its document; null if it stands for many. */
export type Item = readonly [key: string | null, row: Row]

export interface Part {
  /** Null: all slots that were asked for are settled. */
  readonly claims: Claims | null
  /** The number of matches, except those in `keys`. */
  readonly total: number
  /** The matches that another node may have too. */
  readonly keys: string[]
  readonly items: Item[]
  /** Of FT.PROFILE, as JSON. */
  readonly profiles?: readonly string[]
}

/** The answer to ASK and MORE. Each has some of the part's keys and items. */
export interface Page extends Part {
  readonly hasMore: boolean
  readonly warnings?: readonly string[]
}

/** The last change of an index, an alias, a synonym or a dictionary's word. */
export interface Change {
  readonly kind: SearchKind
  readonly name: string
  /** As in the metadata; null if it was dropped. */
  readonly value: string | null
  /** Zeros for a definition that was made outside the cluster. */
  readonly stamp: string
}

export interface Purge {
  readonly index: string
  readonly keys: KeyRules
}

const keyRules = orNull(listOf(text))
const changes = listOf(record({ kind: oneOf(SEARCH_KINDS), name: text, value: orNull(text), stamp }))
const words: Schema = value => listOf(text)(value) && (value as string[]).length >= 2
const optionalTexts: Schema = value => value === undefined || listOf(text)(value)

const page = record({
  claims: orNull(record({ settled: text, arriving: text, leaving: pairsOf(word, count) })),
  total: count,
  keys: listOf(text),
  items: pairsOf(Array.isArray, orNull(text)),
  hasMore: flag,
  profiles: optionalTexts,
  warnings: optionalTexts,
})

const verbs: Protocol<Verb>['verbs'] = {
  ASK: {
    request: record({
      words,
      dialect: count,
      origin: word,
      keys: keyRules,
      fresh: text,
      begun: text,
      isFirst: flag,
    }),
    answer: page,
  },
  MORE: { request: flag, answer: page },
  VERSIONS: { request: word, answer: versions },
  /** The answer has the later changes that overrule some of them. */
  MERGE: { request: changes, answer: changes },
  PURGE: { request: record({ index: text, keys: keyRules }), answer: flag },
  FLUSHED: { request: flag, answer: flag },
  /** A replica passes on a command, and then asks for the offset of the log. */
  CHANGE: { request: words, answer: value => flag(value) || count(value) },
  OFFSET: { request: flag, answer: count },
}

/** JSON has neither infinities nor NaN nor undefined. They become `{"#": text}`. */
const ODD = '#'

export function encode(body: unknown): string {
  return JSON.stringify(body, (_, value) =>
    value === undefined || (typeof value === 'number' && !Number.isFinite(value))
      ? { [ODD]: String(value) }
      : value,
  )
}

function revived(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !(ODD in value)) return value
  return value[ODD] === 'undefined' ? undefined : Number(value[ODD])
}

export function decode<Body>(json: string, schema: Schema): Body | null {
  return parsed(json, schema, json.includes(`{"${ODD}":`) ? revived : undefined)
}

export const SEARCH_PROTOCOL: Protocol<Verb> = {
  prefix: 'SEARCH',
  verbs,
  encode,
  decode,
  replyBytes: 2 ** 29,
  // A query blocks its connection at the other end.
  linksMax: 16,
  downFlags: NodeFlag.handshake | NodeFlag.noAddress | NodeFlag.pfail | NodeFlag.fail,
  unsupported: 'it is no Holdfast with search',
}
