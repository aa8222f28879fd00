/**
 * The compaction rules of a series. A rule aggregates its *source* into buckets, and writes each complete one
 * to its *destination*, which is another series. Both name each other's key, and a rule counts only while
 * they do (`server/commands/time-series/links.ts`).
 */
import type { Blocks } from '../paged/blocks.ts'
import { AGGREGATES, Aggregator, bucketStart, STATE_DOUBLES } from './aggregator.ts'
import { field, type Head } from './head.ts'

/** A rule in its block, as doubles. */
const AGGREGATE = 0
const DURATION = 1
const ALIGNMENT = 2
const START = 3
const STATE = 4
const RULE_DOUBLES = STATE + STATE_DOUBLES

export const NO_BUCKET = -1

export class Rule {
  duration = 1
  alignment = 0
  /** Where the open bucket begins, but not before 0; or NO_BUCKET. */
  start: number = NO_BUCKET
  /** Holds the open bucket. */
  readonly aggregator: Aggregator = new Aggregator()

  /** May be negative. */
  bucketOf(time: number): number {
    return bucketStart(time, this.duration, this.alignment)
  }
}

export class Rules {
  private readonly rule = new Rule()
  private readonly blocks: Blocks
  private readonly head: Head

  constructor(blocks: Blocks, head: Head) {
    this.blocks = blocks
    this.head = head
  }

  get length(): number {
    const block = this.head.integer(field.rules)
    return block === 0 ? 0 : this.blocks.size(block) / (8 * RULE_DOUBLES)
  }

  /** The key of the series whose rule writes to this one. */
  get source(): string | null {
    return this.head.texts(field.source)[0] ?? null
  }

  set source(key: string | null) {
    this.head.setTexts(field.source, key === null ? [] : [key])
  }

  /** The key of each rule's destination. */
  get destinations(): string[] {
    return this.head.texts(field.destinations)
  }

  /** Rules that this adds are undefined until they are stored. */
  set destinations(keys: readonly string[]) {
    this.head.setTexts(field.destinations, keys)
    this.head.resizeBlock(field.rules, 8 * RULE_DOUBLES * keys.length)
  }

  /** A copy, which is valid until the next call. */
  at(index: number): Rule {
    const { blocks, rule } = this
    const at = (blocks.read(this.head.integer(field.rules)) >> 3) + index * RULE_DOUBLES
    const { doubles } = blocks
    const { state } = rule.aggregator
    rule.aggregator.aggregate = AGGREGATES[doubles[at + AGGREGATE]! | 0]!
    rule.duration = doubles[at + DURATION]!
    rule.alignment = doubles[at + ALIGNMENT]!
    rule.start = doubles[at + START]!
    for (let i = 0; i < STATE_DOUBLES; i++) state[i] = doubles[at + STATE + i]!
    return rule
  }

  store(index: number, rule: Rule): void {
    const { blocks } = this
    const at = (blocks.edit(this.head.integer(field.rules)) >> 3) + index * RULE_DOUBLES
    const { doubles } = blocks
    const { state, aggregate } = rule.aggregator
    doubles[at + AGGREGATE] = AGGREGATES.indexOf(aggregate)
    doubles[at + DURATION] = rule.duration
    doubles[at + ALIGNMENT] = rule.alignment
    doubles[at + START] = rule.start
    for (let i = 0; i < STATE_DOUBLES; i++) doubles[at + STATE + i] = state[i]!
  }

  add(destination: string, rule: Rule): void {
    this.destinations = [...this.destinations, destination]
    this.store(this.length - 1, rule)
  }

  /** Removes the rules whose destination fails the test. */
  keep(test: (destination: string) => boolean): void {
    const kept: string[] = []
    for (const [index, destination] of this.destinations.entries())
      if (test(destination)) this.store(kept.push(destination) - 1, this.at(index))
    this.destinations = kept
  }
}
