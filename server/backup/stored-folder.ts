/** One folder of the store, as a server's task reads and deletes it. Each method may throw a StoreError. */
import type { Task } from '../scheduler/task.ts'
import { type Fact, factName, factsIn, type Interval } from './facts.ts'
import type { Lane } from './lane.ts'
import { HOUR_MS, type Segment, type StoredSnapshot, segmentsIn, snapshotsIn, timeIn } from './layout.ts'
import type { Span } from './spans.ts'
import type { Listed } from './store.ts'

/** The least that a file takes on a disk. */
export const BLOCK_BYTES = 4096

function onDisk({ bytes }: Listed): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
}

export class StoredFolder {
  readonly name: string
  private readonly lane: Lane

  constructor(lane: Lane, name: string) {
    this.lane = lane
    this.name = name
  }

  list(path: string): Task<Listed[]> {
    return this.lane.ask('list', `${this.name}/${path}/`)
  }

  *snapshots(): Task<StoredSnapshot[]> {
    return snapshotsIn(yield* this.list('snapshots'))
  }

  *lastSegment(): Task<Segment | undefined> {
    const hours = (yield* this.list('log')).map(({ name }) => timeIn(name)).filter(Number.isFinite)
    return hours.length === 0 ? undefined : segmentsIn(yield* this.list(`log/${Math.max(...hours)}`)).at(-1)
  }

  *facts(): Task<Fact[]> {
    return factsIn(yield* this.list('facts'))
  }

  record(fact: Fact, text = ''): Task<null> {
    return this.lane.ask('put', `${this.name}/${factName(fact)}`, Buffer.from(text))
  }

  /** Adds the size of each span's snapshot and log to its `bytes`. */
  *weigh(spans: readonly Span[]): Task {
    for (const span of spans)
      for (const part of yield* this.list(`parts/${span.snapshot.upload}`)) span.bytes += onDisk(part)
    for (const hour of yield* this.list('log')) {
      for (const segment of yield* this.list(`log/${hour.name}`)) {
        const lastMs = timeIn(segment.name)
        const span = spans.findLast(({ fromMs }) => fromMs <= lastMs)
        if (span !== undefined && lastMs < span.untilMs) span.bytes += onDisk(segment)
      }
    }
  }

  remove(path: string): Task<null> {
    return this.lane.ask('remove', `${this.name}/${path}`)
  }

  *removeIn(path: string, goes: (name: string) => boolean): Task {
    for (const { name } of yield* this.list(path)) if (goes(name)) yield* this.remove(`${path}/${name}`)
  }

  *removeUploads(goes: (upload: string) => boolean): Task {
    for (const { name } of yield* this.list('parts'))
      if (goes(name)) yield* this.removeIn(`parts/${name}`, () => true)
  }

  /** Deletes the segments whose marks all lie strictly within the interval. */
  *removeLog({ fromMs, untilMs }: Interval): Task {
    const isWithin = (name: string): boolean => timeIn(name) < untilMs && Number(name.split('-')[1]) > fromMs
    for (const { name } of yield* this.list('log'))
      if (timeIn(name) < untilMs && timeIn(name) + HOUR_MS > fromMs)
        yield* this.removeIn(`log/${name}`, isWithin)
  }

  /** Deletes the objects that list the flushes and restores before that time. */
  *removeEvents(untilMs: number): Task {
    for (const path of ['flushes', 'restores']) yield* this.removeIn(path, name => timeIn(name) < untilMs)
  }

  /** Deletes everything but the facts, which say whose folder it is. */
  *removeHistory(): Task {
    const isOurs = (name: string): boolean => Number.isFinite(timeIn(name))
    yield* this.removeIn('snapshots', isOurs)
    yield* this.removeUploads(isOurs)
    yield* this.removeEvents(Infinity)
    yield* this.removeLog({ fromMs: 0, untilMs: Infinity })
  }
}
