/**
 * Writes the idempotent producers of a stream in pieces, as they were when the walk began, while commands and
 * expiry change them. A producer has at most 10,000 IDs, and is copied whole before its first change.
 */
import type { Walk } from '../../memory/walks.ts'
import type { Producer, Producers } from '../../values/stream/producers.ts'
import type { StreamSink } from './stream-sink.ts'

/** A piece ends after the producer with which it has this many IDs. */
const PIECE_IDS = 1000

export class ProducerWalk implements Walk {
  private readonly producers: Producers
  /** The producers that are still to be written, in order, each with its copy if it has changed. */
  private readonly ahead = new Map<number, Producer | null>()
  private readonly order: Iterator<[number, Producer | null]>

  /** Begins a walk over the producers of the open stream. */
  constructor(producers: Producers) {
    this.producers = producers
    if (producers.open()) for (const ref of producers.all.toArray()) this.ahead.set(ref, null)
    this.order = this.ahead.entries()
  }

  /** Writes the next piece; true when there is more. */
  step(to: StreamSink): boolean {
    const { ahead } = this
    for (let ids = 0; ids < PIECE_IDS && ahead.size > 0;) {
      const [ref, copy] = this.order.next().value
      const producer: Producer = copy ?? this.producers.read(ref)
      ahead.delete(ref)
      to.producer(producer)
      ids += producer.ids.length
    }
    return ahead.size > 0
  }

  changing(ref: number): void {
    if (this.ahead.get(ref) === null) this.ahead.set(ref, this.producers.read(ref))
  }

  keeps(): boolean {
    return false
  }

  entered(): void {}

  finish(): void {}
}
