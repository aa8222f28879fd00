/** The payload of a stream with its groups and producers, to which XADD and XSETID can add the rest. */
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { dumpPayload } from '../dump-payload.ts'
import type { RdbWriter } from '../write/rdb-writer.ts'
import { writeStreamParts } from './stream-parts.ts'
import type { StreamState } from './stream-sink.ts'
import { StreamWriter } from './write-stream.ts'

class HollowWriter extends StreamWriter {
  override node(): void {}

  override state(state: StreamState): void {
    const none = new StreamId()
    super.state({ ...state, length: 0, last: none, first: none, maxDeleted: none })
  }
}

/** Of the open stream. */
export function hollowPayload(streams: Streams, version: number): Uint8Array {
  const write = (writer: RdbWriter): void => {
    writer.byte(writer.dialect.streamType)
    writer.length(0)
    writeStreamParts(streams, new HollowWriter(writer))
  }
  return dumpPayload(write, false, version)
}
