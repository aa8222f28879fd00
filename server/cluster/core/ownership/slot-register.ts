/**
 * Which shard owns each slot. Every change is an entry with a version, and of two entries the later one
 * holds. So nodes may hear entries in any order, twice, or at second hand, and agree in the end.
 *
 * As text, for the bus, nodes.conf and the log, with each shard named once and then by its number:
 *
 *   shard-id,...;first-last:version:stage:shard[:source],...
 */
import { SLOT_COUNT } from '../../../../shared/bytes/key-slot.ts'
import { EPOCH_MAX } from '../../bus/packet.ts'
import { isNodeId } from '../../names.ts'

/**
 * Within one version, each replaces those before it.
 *
 *   accepted   The target of a migration serves the slot. The source still has its keys.
 *   final      The shard has the slot. Any other may delete its keys.
 *   refused    The migration is undone: the shard is its source.
 *   released   An operator has told the shard to stop serving the slot.
 */
const STAGES = ['accepted', 'final', 'refused', 'released'] as const
export type Stage = (typeof STAGES)[number]

export interface SlotEntry {
  readonly version: bigint
  readonly stage: Stage
  readonly shard: string
  /** The shard from which the slot came; '' if none. */
  readonly source: string
}

export interface EntryRange {
  readonly first: number
  readonly last: number
  readonly entry: SlotEntry
}

export interface Run extends Omit<EntryRange, 'entry'> {
  readonly entry: SlotEntry | null
}

/** The IDs of the shards only make the order total. */
export function isLater(a: SlotEntry, b: SlotEntry | null): boolean {
  if (b === null) return true
  if (a.version !== b.version) return a.version > b.version
  if (a.stage !== b.stage) return STAGES.indexOf(a.stage) > STAGES.indexOf(b.stage)
  return a.shard === b.shard ? a.source > b.source : a.shard > b.shard
}

export class SlotRegister {
  /** In the order of the slots. */
  ranges: readonly EntryRange[] = []
  text: string = formatEntries([])

  get(slot: number): SlotEntry | null {
    const { ranges } = this
    let [low, high] = [0, ranges.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (ranges[middle]!.last < slot) low = middle + 1
      else high = middle
    }
    return low < ranges.length && ranges[low]!.first <= slot ? ranges[low]!.entry : null
  }

  /** Keeps the later entry for each slot, and returns what has changed. `others` must be in order. */
  merge(others: readonly EntryRange[]): (EntryRange & { readonly before: SlotEntry | null })[] {
    const [ours, theirs] = [reader(this.ranges), reader(others)]
    const merged: EntryRange[] = []
    const changes = []
    for (let first = 0, last = 0; first < SLOT_COUNT; first = last + 1) {
      const [[before, ourLast], [other, theirLast]] = [ours(first), theirs(first)]
      const entry = other !== null && isLater(other, before) ? other : before
      last = Math.min(ourLast, theirLast)
      if (entry === null) continue
      append(merged, { first, last, entry })
      if (entry !== before) changes.push({ first, last, entry, before })
    }
    if (changes.length > 0) this.keep(merged)
    return changes
  }

  /** These slots as ranges, each with the entry that it has. */
  runsOf(slots: readonly number[]): Run[] {
    const read = reader(this.ranges)
    const isSorted = slots.every((slot, at) => at === 0 || slots[at - 1]! <= slot)
    const sorted = isSorted ? slots : slots.toSorted((a, b) => a - b)
    const runs: Run[] = []
    for (let at = 0; at < sorted.length; at++) {
      const first = sorted[at]!
      const [entry, end] = read(first)
      while (sorted[at]! < end && sorted[at + 1] === sorted[at]! + 1) at++
      runs.push({ first, last: sorted[at]!, entry })
    }
    return runs
  }

  /** The ranges of slots that have no entry. */
  gaps(): Run[] {
    const firsts = [...this.ranges.map(({ first }) => first), SLOT_COUNT]
    const gaps = firsts.map((next, at) => ({
      first: (this.ranges[at - 1]?.last ?? -1) + 1,
      last: next - 1,
      entry: null,
    }))
    return gaps.filter(({ first, last }) => first <= last)
  }

  clear(): void {
    this.keep([])
  }

  private keep(ranges: readonly EntryRange[]): void {
    this.ranges = ranges
    this.text = formatEntries(ranges)
  }
}

/** For slots in ascending order: the entry of one, and the last slot up to which that holds. */
function reader(ranges: readonly EntryRange[]): (slot: number) => [SlotEntry | null, number] {
  let at = 0
  return slot => {
    while (at < ranges.length && ranges[at]!.last < slot) at++
    const range = ranges[at]
    if (range === undefined) return [null, SLOT_COUNT - 1]
    return range.first > slot ? [null, range.first - 1] : [range.entry, range.last]
  }
}

/** Joins neighbours with equal entries, so that equal registers have one text. */
function append(ranges: EntryRange[], range: EntryRange): void {
  const previous = ranges.at(-1)
  const { first, entry } = range
  const isJoined =
    previous?.last === first - 1 && !isLater(entry, previous.entry) && !isLater(previous.entry, entry)
  if (isJoined) ranges[ranges.length - 1] = { ...range, first: previous.first }
  else ranges.push(range)
}

export function slotsOfRange({ first, last }: Pick<EntryRange, 'first' | 'last'>): number[] {
  const slots: number[] = []
  for (let slot = first; slot <= last; slot++) slots.push(slot)
  return slots
}

export function formatEntries(ranges: readonly EntryRange[]): string {
  const shards = new Map<string, number>()
  const numberOf = (id: string): number => shards.get(id) ?? shards.set(id, shards.size).size - 1
  const words = ranges.map(({ first, last, entry: { version, stage, shard, source } }) => {
    const ends = source === '' ? numberOf(shard) : `${numberOf(shard)}:${numberOf(source)}`
    return `${first}-${last}:${version}:${STAGES.indexOf(stage)}:${ends}`
  })
  return `${[...shards.keys()]};${words}`
}

const RANGE = /^(\d{1,5})-(\d{1,5}):(\d{1,19}):([0-3]):(\d{1,5})(?::(\d{1,5}))?$/

/** Null unless `formatEntries` could have made the text. */
export function parseEntries(text: string): EntryRange[] | null {
  const [shards, words, ...more] = text.split(';').map(list => (list === '' ? [] : list.split(',')))
  if (words === undefined || more.length > 0 || !shards!.every(isNodeId)) return null
  const ranges: EntryRange[] = []
  for (const word of words) {
    const fields = RANGE.exec(word)
    if (fields === null) return null
    const [first, last, version] = [Number(fields[1]), Number(fields[2]), BigInt(fields[3]!)]
    const [shard, source] = [fields[5], fields[6]].map(n => (n === undefined ? '' : shards![Number(n)]))
    if (first <= (ranges.at(-1)?.last ?? -1) || first > last || last >= SLOT_COUNT) return null
    if (shard === undefined || source === undefined || version > EPOCH_MAX) return null
    ranges.push({ first, last, entry: { version, stage: STAGES[Number(fields[4])]!, shard, source } })
  }
  return ranges
}
