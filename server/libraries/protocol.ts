/** What the primaries of a cluster ask each other about function libraries. */
import { assumed, listOf, parsed, text } from '../../shared/replication/schema.ts'
import { versions } from '../catalog/stamped-map.ts'
import { NodeFlag } from '../cluster/cluster-node.ts'
import type { Protocol } from '../peers/peers.ts'
import { entry } from './library-map.ts'

export type Verb = 'VERSIONS' | 'MERGE'

const entries = listOf(entry)

export const LIBRARIES_PROTOCOL: Protocol<Verb> = {
  prefix: 'LIBRARIES',
  verbs: {
    VERSIONS: { request: text, answer: versions },
    /** The answer has the later changes that overrule some of the request's. */
    MERGE: { request: entries, answer: entries },
  },
  encode: JSON.stringify,
  decode: (json, schema) => parsed(json, assumed(schema)),
  replyBytes: 64 * 2 ** 20,
  linksMax: 1,
  downFlags: NodeFlag.handshake | NodeFlag.noAddress | NodeFlag.pfail,
  unsupported: 'it is Redis or Valkey, so send FUNCTION to it too',
}
