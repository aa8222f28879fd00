/**
 * The compressed copies of the digests that were read last, so that a read of an unchanged one makes none.
 */
import { Centroids } from './centroids.ts'

const COPIES = 1024
/** The most centroids of a copy: about 4 MiB in all. Of longer lists only the last one is kept. */
const SHORT = 256

interface Copy {
  stamp: number
  readonly list: Centroids
}

/** A stamp names the contents of a digest, and is above 0. */
export class Copies {
  private readonly byStamp = new Map<number, Copy>()
  private readonly ring: Copy[] = []
  private next = 0
  private lastStamp = 0
  private last: Centroids | undefined

  find(stamp: number): Centroids | undefined {
    return stamp === this.lastStamp ? this.last : this.byStamp.get(stamp)?.list
  }

  /** Returns `list`, which must stay as it is until the next call. */
  keep(stamp: number, list: Centroids): Centroids {
    this.lastStamp = stamp
    this.last = list
    if (list.count > SHORT) return list
    const copy = (this.ring[this.next] ??= { stamp: 0, list: new Centroids(0) })
    this.next = (this.next + 1) % COPIES
    this.byStamp.delete(copy.stamp)
    this.byStamp.set(stamp, copy)
    copy.stamp = stamp
    copy.list.copy(list)
    return list
  }
}
