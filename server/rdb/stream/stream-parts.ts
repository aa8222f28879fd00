/** Writes all parts of a stream at once. `stream-walk.ts` does so in pieces, while commands change it. */
import type { Streams } from '../../values/stream/stream.ts'
import { StreamNode } from '../../values/stream/stream-node.ts'
import { GroupWalk } from './group-walk.ts'
import { ProducerWalk } from './stream-producer-walk.ts'
import { type StreamSink, streamState } from './stream-sink.ts'

/** Writes the stream that is open. */
export function writeStreamParts(streams: Streams, sink: StreamSink): void {
  const { nodes, groups } = streams
  const node = new StreamNode(streams.arena)
  for (let ref = nodes.first(); ref !== 0; ref = nodes.next()) {
    node.load(ref)
    sink.node(node)
  }
  sink.state(streamState(streams))
  for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
    streams.openGroup(ref)
    new GroupWalk(streams).write(sink)
  }
  sink.endGroups()
  if (streams.ledger !== 0) {
    const producers = new ProducerWalk(streams.producers)
    while (producers.step(sink));
  }
  sink.end()
}
