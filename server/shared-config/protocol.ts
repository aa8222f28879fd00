/** What servers ask each other about users and settings, and how the ledger travels between shards. */

import { NODE_USER } from '../../shared/acl/node-user.ts'
import { isOneWord } from '../../shared/acl/words.ts'
import {
  anyOf,
  assumed,
  count,
  flag,
  type Infer,
  oneOf,
  pairsOf,
  parsed,
  record,
  text,
  texts,
  where,
} from '../../shared/replication/schema.ts'
import type { Codec } from '../catalog/anti-entropy.ts'
import { stamp } from '../catalog/stamp.ts'
import { keyOf, type Versions, versions } from '../catalog/stamped-map.ts'
import { NodeFlag } from '../cluster/cluster-node.ts'
import { isShared } from '../config/shared-directives.ts'
import type { Peers, Protocol } from '../peers/peers.ts'
import { type Entry, entries, FLUSH } from './entry.ts'
import type { SharedState } from './shared-state.ts'

export type Verb = 'CHANGE' | 'MERGE' | 'INDEX' | 'COMPARE' | 'ELSEWHERE'

/** A link is closed when it has been silent or unused for so long beyond `quorum-timeout`. */
export const SILENCE_MS = 5000

/** What ACL or CONFIG SET asks for. The pairs of `users` have the values of entries. */
const change = anyOf(
  record({ does: oneOf(['rules']), name: text, rules: texts }),
  record({ does: oneOf(['users', 'config']), pairs: pairsOf(text, text) }),
)
export type Change = Infer<typeof change>

/** Another server may ask only for what is shared. */
function mayBeAsked(asked: Change): boolean {
  const names = asked.does === 'rules' ? [asked.name] : asked.pairs.map(([name]) => name)
  return names.every(asked.does === 'config' ? isShared : name => isOneWord(name) && name !== NODE_USER)
}

export const SHARED_PROTOCOL: Protocol<Verb> = {
  prefix: 'SHARED',
  verbs: {
    CHANGE: { request: where(change, mayBeAsked), answer: count },
    /** False if some entry is overruled. */
    MERGE: { request: entries, answer: flag },
    INDEX: { request: text, answer: versions },
    COMPARE: { request: pairsOf(text, text), answer: texts },
    ELSEWHERE: { request: text, answer: flag },
  },
  encode: JSON.stringify,
  decode: (json, schema) => parsed(json, assumed(schema)),
  replyBytes: 64 * 2 ** 20,
  linksMax: 1,
  // A primary that is back keeps the flag `fail` for a while, and its passwords must not wait for that.
  downFlags: NodeFlag.handshake | NodeFlag.noAddress | NodeFlag.pfail,
  unsupported: "it lacks 'shared-config yes'",
}

export function codecOf(state: SharedState, peers: Peers<Verb>): Codec<Entry> {
  return {
    map: state.ledger,
    peers,
    skipsFailed: true,
    merge: batch => state.merge(batch),
    refusedBy: name => `Shared config: the primary ${name} takes no changes`,
    askVersions: (node, digest, answered) => peers.ask(node, 'INDEX', digest, answered),
    // The answer has no stamps, so they take a second request.
    askMerge: (node, batch, answered) =>
      peers.ask<boolean>(node, 'MERGE', batch, merged => {
        if ('error' in merged || merged.value) return answered('error' in merged ? merged : { value: [] })
        peers.ask<Versions>(node, 'INDEX', state.ledger.digest, index => {
          if ('error' in index) return answered(index)
          const theirs = new Map(index.value === true ? [] : index.value.filter(([, each]) => stamp(each)))
          const floor = (entry: Entry): string | undefined =>
            theirs.get(keyOf(entry)) ?? (entry.kind === 'script' ? theirs.get(keyOf(FLUSH)) : undefined)
          answered({ value: batch.map(entry => ({ ...entry, stamp: floor(entry) ?? '' })) })
        })
      }),
  }
}
