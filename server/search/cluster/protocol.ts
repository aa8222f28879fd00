/** What the nodes of a cluster ask each other about search. */

import {
  anyOf,
  assumed,
  count,
  flag,
  type Infer,
  listOf,
  oneOf,
  optional,
  orNull,
  pairsOf,
  parsed,
  record,
  type Schema,
  text,
  texts,
  where,
  word,
} from '../../../shared/replication/schema.ts'
import { stamp } from '../../catalog/stamp.ts'
import { versions } from '../../catalog/stamped-map.ts'
import { NodeFlag } from '../../cluster/cluster-node.ts'
import type { Protocol } from '../../peers/peers.ts'
import type { Row } from '../aggregate/value.ts'
import { SEARCH_KINDS } from '../stored.ts'

export type Verb = 'ASK' | 'MORE' | 'VERSIONS' | 'MERGE' | 'PURGE' | 'IDLE' | 'FLUSHED' | 'CHANGE' | 'OFFSET'

/** The key patterns of each of the caller's selectors, as ACL rules; null for all keys. */
const keyRules = orNull(texts)
export type KeyRules = Infer<typeof keyRules>

/** A command and its arguments. */
const words = where(texts, list => list.length >= 2)

/** ASK: one shard's part of a query. Slots are ranges, as in `server/cluster/slot-ranges.ts`, or ''. */
const ask = record({
  /** The client's request, with the index's name in place of an alias. */
  words,
  dialect: count,
  /** A digest of the index's FT.CREATE. */
  origin: word,
  keys: keyRules,
  /** Slots of which no document has been counted yet, and those of which another node has listed some. */
  fresh: text,
  begun: text,
  /** No document can have come from another node, so rows may be reduced to groups. */
  isFirst: flag,
  /** Keys for which the source of their slot has answered. A copy from a failed MIGRATE must not match. */
  held: optional(texts),
})
export interface Ask extends Infer<typeof ask> {}

/** The slots for which a part is complete. */
const claims = record({
  /** The node has owned them from its start to its end, and no key has moved. */
  settled: text,
  /** Keys may have come meanwhile, but none has left. */
  arriving: text,
  /** Slots of which keys may have left, each with the node that has got them. */
  leaving: pairsOf(count, word),
  /** The keys of those slots that have not left, although that node may have a copy. */
  held: optional(texts),
})
export interface Claims extends Infer<typeof claims> {}

/** A result with the key of its document; null if it stands for many. */
export type Item = readonly [key: string | null, row: Row]

const part = record({
  /** Null: all slots that were asked for are settled. */
  claims: orNull(claims),
  /** The number of matches, except those in `keys`. */
  total: count,
  /** The matches that another node may have too. */
  keys: assumed<string[]>(texts),
  items: assumed<Item[]>(pairsOf(orNull(text), Array.isArray)),
  /** Of FT.PROFILE, as JSON. */
  profiles: optional(texts),
})
export interface Part extends Infer<typeof part> {}

/** The answer to ASK and MORE. Each has some of the part's keys and items. */
const page = record({ ...part.fields, hasMore: flag, warnings: optional(texts) })
export interface Page extends Infer<typeof page> {}

/** The last change of an index, an alias, a synonym or a dictionary's word. */
const change = record({
  kind: oneOf(SEARCH_KINDS),
  name: text,
  /** As in the metadata; null if it was dropped. */
  value: orNull(text),
  /** Zeros for a definition that was made outside the cluster. */
  stamp,
})
export interface Change extends Infer<typeof change> {}

const purge = record({ index: text, keys: keyRules })
export interface Purge extends Infer<typeof purge> {}

const changes = listOf(change)

const verbs: Protocol<Verb>['verbs'] = {
  ASK: { request: ask, answer: page },
  MORE: { request: flag, answer: page },
  VERSIONS: { request: word, answer: versions },
  /** The answer has the later changes that overrule some of them. */
  MERGE: { request: changes, answer: changes },
  PURGE: { request: purge, answer: flag },
  /** For how many ms the temporary index of this name has been idle. */
  IDLE: { request: text, answer: count },
  FLUSHED: { request: flag, answer: flag },
  /** A replica passes on a command, and then asks for the offset of the log. */
  CHANGE: { request: words, answer: anyOf(flag, count) },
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
  return parsed(json, assumed<Body>(schema), json.includes(`{"${ODD}":`) ? revived : undefined)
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
