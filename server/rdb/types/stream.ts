/** How streams are stored. Both forms take the same sequence of nodes, groups and so on: a `StreamSink`. */
import { streamType } from '../../values/stream/stream-type.ts'
import type { Values } from '../../values/values.ts'
import { NO_FEATURES } from '../dialect.ts'
import {
  TYPE_STREAM_LISTPACKS,
  TYPE_STREAM_LISTPACKS_2,
  TYPE_STREAM_LISTPACKS_3,
  TYPE_STREAM_LISTPACKS_4,
  TYPE_STREAM_LISTPACKS_5,
} from '../rdb-format.ts'
import type { RdbTypeCodec } from '../read/rdb-codec.ts'
import { StreamRun } from '../stream/read-stream.ts'
import { writeStreamParts } from '../stream/stream-parts.ts'
import { StreamWalk } from '../stream/stream-walk.ts'
import type { CommandOutput, RdbOutput } from '../write/outputs.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

export const storedStream: StoredType = {
  value: streamType,
  features({ streams }, owner) {
    streams.open(owner)
    return {
      ...NO_FEATURES,
      idempotency: streams.ledger !== 0,
      nack: streams.hasReleased(),
      edges: streams.hasEdge(),
    }
  },
  rdbType: (_meta, dialect) => dialect.streamType,
  writeRdb(out, owner) {
    const { streams } = out.values
    streams.open(owner)
    out.writer.length(streams.nodes.size)
    writeStreamParts(streams, out.streams)
    return false
  },
  writeCommands(out, owner, head) {
    const { streams } = out.values
    streams.open(owner)
    out.streams.head = head
    writeStreamParts(streams, out.streams)
    return false
  },
  // Only nodes; groups are written by `GroupWalk`.
  parts: { writeRdb: writeNode, writeCommands: writeNode },
}

export const streamOnMainThread: OnMainThread = {
  codecs(reading, onValue) {
    const codec: RdbTypeCodec = { open: entry => new StreamRun(reading, entry, onValue) }
    return [
      [TYPE_STREAM_LISTPACKS, codec],
      [TYPE_STREAM_LISTPACKS_2, codec],
      [TYPE_STREAM_LISTPACKS_3, codec],
      [TYPE_STREAM_LISTPACKS_4, codec],
      [TYPE_STREAM_LISTPACKS_5, codec],
    ]
  },
  walk: (tools, owner, head) => new StreamWalk(tools, owner, head),
}

function writeNode(out: RdbOutput | CommandOutput, { streams }: Values, ref: number): void {
  streams.node.load(ref)
  out.streams.node(streams.node)
}
