/**
 * The commands that recreate a stream: XADD for each entry, XSETID, XGROUP, and XCLAIM for each pending
 * entry. XNACK, XCFGSET and XIDMPRECORD have the form that older servers pass over.
 */
import type { Word } from '../../log/control-records.ts'
import { NACK_IDS_MAX, OPTIONAL, OPTIONAL_NACK, wrapOptional } from '../../log/optional-commands.ts'
import type { StreamSink, StreamState } from '../../rdb/stream/stream-sink.ts'
import type { EntryHead } from '../../rdb/write/image.ts'
import type { Limits } from '../../values/limits.ts'
import type { Slice } from '../../values/slice.ts'
import { EntryCursor } from '../../values/stream/entry-cursor.ts'
import type { PendingEntry } from '../../values/stream/pending-entry.ts'
import type { Producer } from '../../values/stream/producers.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { NO_NAME } from '../../values/stream/stream-groups.ts'
import type { StreamId } from '../../values/stream/stream-id.ts'
import { StreamNode } from '../../values/stream/stream-node.ts'
import { DELIVERIES_MAX } from '../../values/stream/stream-pending.ts'
import type { CommandWriter } from './command-writer.ts'
import { writeNote } from './use-notes.ts'

export class StreamCommands implements StreamSink {
  readonly needsOwners = false
  /** The entry of the current stream; set by the owner. */
  head: EntryHead | null
  private readonly writer: CommandWriter
  private readonly limits: Limits
  private readonly cursor: EntryCursor
  private groupName: Uint8Array
  private consumerName: Uint8Array
  /** The times of that consumer, until they are noted. */
  private times: [seen: number, active: number] | null = null
  private readonly hasNotes: boolean
  private current: StreamState | null
  /** Released entries that are not written yet, and the number of deliveries that all of them have. */
  private readonly run: string[]
  private runDeliveries: bigint

  constructor(writer: CommandWriter, streams: Streams, hasNotes: boolean) {
    this.hasNotes = hasNotes
    this.head = null
    this.writer = writer
    this.limits = streams.limits
    this.cursor = new EntryCursor(streams.nodes, new StreamNode(streams.arena))
    this.groupName = NO_NAME
    this.consumerName = NO_NAME
    this.current = null
    this.run = []
    this.runDeliveries = 0n
  }

  node(node: StreamNode): void {
    const { writer, cursor } = this
    cursor.enter(node.ref)
    while (cursor.step()) {
      if (cursor.isDeleted) continue
      this.begin(3 + 2 * cursor.fieldCount, 'XADD')
      writer.text(cursor.id.toString())
      for (let i = cursor.fieldCount; i > 0; i--) {
        cursor.readPair()
        this.slice(cursor.field)
        this.slice(cursor.value)
      }
    }
  }

  state(state: StreamState): void {
    const { length, last, maxDeleted, added } = state
    this.current = state
    // Adding an entry and trimming it at once leaves an empty stream.
    if (length === 0) this.words('XADD', 'MAXLEN', '0', '0-1', 'x', 'y')
    const counts = ['ENTRIESADDED', String(added), 'MAXDELETEDID', maxDeleted.toString()]
    this.words('XSETID', last.toString(), ...counts)
  }

  group(name: Uint8Array, delivered: StreamId, read: bigint): void {
    const { writer } = this
    this.groupName = name
    writer.request(7, 'XGROUP')
    writer.text('CREATE')
    this.key()
    this.whole(name)
    writer.text(delivered.toString())
    writer.text('ENTRIESREAD')
    writer.text(String(read))
  }

  /** Nothing to do: the entries come again with their owners. */
  pending(): void {}

  consumers(): void {}

  consumer(name: Uint8Array, seen: number, active: number, pending: number): void {
    this.endConsumer()
    this.consumerName = name
    if (this.hasNotes) this.times = [seen, active]
    if (pending > 0) return
    this.writer.request(5, 'XGROUP')
    this.writer.text('CREATECONSUMER')
    this.key()
    this.whole(this.groupName)
    this.whole(name)
  }

  owned({ id, deliveredAt, deliveries }: PendingEntry): void {
    const { writer } = this
    this.begin(12, 'XCLAIM')
    this.whole(this.groupName)
    this.whole(this.consumerName)
    writer.text('0')
    writer.text(id.toString())
    writer.text('TIME')
    writer.integer(deliveredAt)
    writer.text('RETRYCOUNT')
    writer.text(String(deliveries))
    writer.text('JUSTID')
    writer.text('FORCE')
  }

  private endConsumer(): void {
    const { writer, groupName, consumerName, times } = this
    if (times !== null) writeNote(writer, 'SEEN', this.head!, [groupName, consumerName], ...times)
    this.times = null
  }

  releases(): void {}

  released({ id, deliveries }: PendingEntry): void {
    if (deliveries !== this.runDeliveries || this.run.length === NACK_IDS_MAX) this.writeRun()
    this.runDeliveries = deliveries
    this.run.push(id.toString())
  }

  endGroup(): void {
    this.endConsumer()
    this.writeRun()
  }

  private writeRun(): void {
    const { run, runDeliveries } = this
    if (run.length === 0) return
    // A count above the largest RETRYCOUNT can come from a payload.
    const count = runDeliveries < 0n ? DELIVERIES_MAX : runDeliveries
    const words = ['FAIL', 'IDS', String(run.length), ...run, 'RETRYCOUNT', String(count), 'FORCE', 'EXACT']
    this.optional(OPTIONAL_NACK, 'XNACK', [this.groupName, ...words])
    run.length = 0
  }

  endGroups(): void {
    const { idmpDuration, idmpMaxsize, ledger } = this.current!
    const { streamIdmpDuration, streamIdmpMaxsize } = this.limits
    if (ledger !== null || idmpDuration !== streamIdmpDuration || idmpMaxsize !== streamIdmpMaxsize)
      this.optional(OPTIONAL, 'XCFGSET', [
        'IDMP-DURATION',
        `${idmpDuration}`,
        'IDMP-MAXSIZE',
        `${idmpMaxsize}`,
      ])
  }

  producer({ name, ids }: Producer): void {
    for (const { iid, id } of ids) this.optional(OPTIONAL, 'XIDMPRECORD', [name, iid, id.toString()])
  }

  end(): void {
    const { ledger } = this.current!
    if (ledger === null) return
    this.optional(null, 'XCFGSET', [
      'IIDS-ADDED',
      `${ledger.added}`,
      'IIDS-DUPLICATES',
      `${ledger.duplicates}`,
    ])
  }

  /** Writes a command that older servers lack. @param script null if only Holdfast reads it */
  private optional(script: string | null, name: string, afterKey: readonly Word[]): void {
    const { writer } = this
    const { bytes, keyAt, keyLength } = this.head!
    const command = [name, bytes.subarray(keyAt, keyAt + keyLength), ...afterKey]
    const [carrier, ...words] = wrapOptional(writer.mayUseEval ? script : null, command)
    writer.request(1 + words.length, carrier as string)
    for (const word of words) {
      if (typeof word === 'string') writer.text(word)
      else this.whole(word)
    }
  }

  private words(name: string, ...words: string[]): void {
    this.begin(2 + words.length, name)
    for (const word of words) this.writer.text(word)
  }

  private begin(argc: number, name: string): void {
    this.writer.request(argc, name)
    this.key()
  }

  private key(): void {
    const { bytes, keyAt, keyLength } = this.head!
    this.writer.bytes(bytes, keyAt, keyLength)
  }

  private whole(name: Uint8Array): void {
    this.writer.bytes(name, 0, name.length)
  }

  private slice({ bytes, off, len }: Slice): void {
    this.writer.bytes(bytes, off, len)
  }
}
