/** The value type for streams, which have no packed form. */
import { type } from '../type-numbers.ts'
import { mix, mixSlice } from '../value-digest.ts'
import type { ValueType } from '../value-type.ts'
import { StreamCompactor } from './compact-stream.ts'
import { copyNode } from './copy-node.ts'
import { ID_TEXT_MAX } from './stream-id.ts'

const text = new Uint8Array(ID_TEXT_MAX)
const DOT = 0x2e

export const streamType: ValueType = {
  number: type.stream,
  name: 'stream',
  encoding: () => 'stream',
  digest(digest, { streams }, owner) {
    streams.open(owner)
    const { cursor } = streams
    cursor.start(null, null, false)
    while (cursor.next()) {
      mix(digest, text.subarray(0, cursor.id.write(text, 0, DOT)))
      for (let i = cursor.fieldCount; i > 0; i--) {
        cursor.readPair()
        mixSlice(digest, cursor.field)
        mixSlice(digest, cursor.value)
      }
    }
  },
  collection: {
    hasMembers: false,
    open: ({ streams }, owner) => streams.open(owner),
    length: ({ streams }) => streams.length,
    begin: ({ streams }, owner) => streams.create(owner),
    copyLarge({ streams }, detached, others, owner) {
      others.streams.open(owner)
      streams.copy(detached, others.streams)
    },
    // Nodes, groups and consumers are connected in too many ways: only the thread that changes them can walk
    // over them.
    copyBlocks: () => false,
    copyPart: copyNode,
    dismantle: ({ streams }, root, budget) => streams.dismantle(root, budget),
    compactor: (mover, limits) => new StreamCompactor(mover, limits),
    footprint: ({ streams }, root) => streams.footprint(root),
  },
}
