/**
 * Matches a pattern by backtracking. The choices that are left are in a list and not on the stack, so a
 * pattern can have any length, and a match can be suspended after any step.
 */
import { failure } from '../../runtime/errors.ts'
import { mustStop, spend } from '../../runtime/machine.ts'
import { partOf } from '../../runtime/text-builder.ts'
import type { Value } from '../../runtime/values.ts'
import {
  AT_END,
  BALANCED,
  DONE,
  FEW,
  FRONTIER,
  type Item,
  LITERAL,
  MARK,
  ONE,
  OPTIONAL,
  type Pattern,
  REPEATED,
  SOME,
  UNREAD,
} from './pattern.ts'

/** `stopped`: the caller must suspend itself, and later call `search` again. */
type Outcome = 'found' | 'none' | 'stopped'

const FAILED = -1
/** Steps that are counted at once. */
const STRETCH = 512

export class Matcher {
  declare readonly text: string
  declare readonly pattern: Pattern
  /** Where the match begins, or the present attempt. */
  declare start: number
  /** Where the match ends, or how far the attempt has come; FAILED if it must backtrack. */
  declare end: number
  /** The item that the attempt has come to. */
  declare next: number
  /** Three numbers for each choice: its item, the least end of that item, and the end that is being tried. */
  declare readonly choices: number[]
  declare chosen: number
  /** The start and end of each capture. */
  declare readonly marks: number[]

  constructor(text: string, pattern: Pattern, from: number) {
    this.text = text
    this.pattern = pattern
    this.start = from
    this.end = from
    this.next = 0
    this.choices = [0, 0, 0]
    this.chosen = 0
    this.marks = [0, 0]
  }

  /** The next `search` begins at this offset. */
  restart(from: number): void {
    this.start = from
    this.end = from
    this.next = 0
    this.chosen = 0
  }

  /** Finds the first match that begins at `start` or later. */
  search(): Outcome {
    const { text, choices } = this
    const { items, anchored } = this.pattern
    const { length } = text
    let { start, end: at, next, chosen } = this
    let outcome: Outcome = 'none'
    let steps = 0
    while (start <= length) {
      if (++steps >= STRETCH) {
        const stops = mustStop(steps)
        steps = 0
        if (stops) {
          outcome = 'stopped'
          break
        }
      }
      if (at === FAILED && chosen === 0) {
        at = start = anchored ? length + 1 : this.candidate(start)
        next = 0
      } else if (at === FAILED) {
        next = choices[chosen - 3]!
        const tried = choices[chosen - 1]!
        at = this.alternative(items[next]!, items[++next]!, choices[chosen - 2]!, tried)
        if (at === FAILED) chosen -= 3
        else choices[chosen - 1] = at
      } else {
        const item = items[next++]!
        const { kind, set } = item
        if (kind === ONE) at = at < length && set[text.charCodeAt(at)] === 1 ? at + 1 : FAILED
        else if (kind <= FEW) {
          const least = kind === SOME ? at + 1 : at
          const most = kind === FEW ? at : kind === OPTIONAL ? Math.min(length, at + 1) : length
          while (at < most && set[text.charCodeAt(at)] === 1) at++
          steps += at - least + 1
          if (at < least) at = FAILED
          else if (at > least || kind === FEW) {
            choices[chosen++] = next - 1
            choices[chosen++] = least
            choices[chosen++] = at
          }
        } else if (kind === DONE) {
          outcome = 'found'
          break
        } else if (kind === UNREAD) {
          this.pattern.readOn()
          next--
          steps += STRETCH
        } else {
          const from = at
          at = this.special(item, at)
          if (kind === BALANCED || kind === REPEATED) steps += (at === FAILED ? length : at) - from
        }
      }
    }
    this.start = start
    this.end = at
    this.next = next
    this.chosen = chosen
    spend(steps)
    return outcome
  }

  /** Where the next attempt begins after one that has failed. */
  private candidate(failed: number): number {
    const { text } = this
    const { leading } = this.pattern
    if (leading === null) return failed + 1
    const { kind, set } = leading
    let at = failed
    // From within the run that a repeated item has passed, the rest would be tried at the same places again.
    if (kind > OPTIONAL && kind <= FEW) while (at < text.length && set[text.charCodeAt(at)] === 1) at++
    at++
    if (kind === ONE || kind === SOME) while (at < text.length && set[text.charCodeAt(at)] === 0) at++
    if (at - failed > 16) spend(at - failed)
    return at
  }

  /** The next end to try for a repeated item. Ends where the following item cannot match are passed over. */
  private alternative({ kind, set }: Item, following: Item, least: number, tried: number): number {
    const { text } = this
    const needed = following.kind === ONE || following.kind === SOME ? following.set : null
    let at = tried
    if (kind === FEW) {
      do at = at < text.length && set[text.charCodeAt(at)] === 1 ? at + 1 : FAILED
      while (at !== FAILED && needed !== null && at < text.length && needed[text.charCodeAt(at)] === 0)
      spend(at === FAILED ? (text.length - tried) >> 4 : at - tried)
      return at
    }
    do at--
    while (at >= least && needed !== null && needed[text.charCodeAt(at)] === 0)
    spend(tried - at)
    return at < least ? FAILED : at
  }

  /** Matches an item that leaves no choice; returns where it ends. */
  private special({ kind, set, index, text: own }: Item, at: number): number {
    const { text, marks } = this
    switch (kind) {
      case MARK:
        while (marks.length <= index) marks.push(0)
        marks[index] = at
        return at
      case AT_END:
        return at === text.length ? at : FAILED
      case FRONTIER: {
        const before = at === 0 ? 0 : text.charCodeAt(at - 1)
        return set[before] === 0 && set[at < text.length ? text.charCodeAt(at) : 0] === 1 ? at : FAILED
      }
      case REPEATED: {
        const captured = text.slice(marks[2 * index], marks[2 * index + 1])
        return text.startsWith(captured, at) ? at + captured.length : FAILED
      }
      case LITERAL:
        spend(own.length >> 4)
        return text.startsWith(own, at) ? at + own.length : FAILED
      case BALANCED:
        return this.balanced(own.charCodeAt(0), own.charCodeAt(1), at)
      default:
        throw failure(own)
    }
  }

  private balanced(opening: number, closing: number, from: number): number {
    const { text } = this
    if (from >= text.length || text.charCodeAt(from) !== opening) return FAILED
    for (let at = from + 1, depth = 1; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === closing && --depth === 0) return at + 1
      if (code !== closing && code === opening) depth++
    }
    return FAILED
  }

  /** A capture of the match, from 0; the whole match stands in for the first. */
  capture(index: number): Value {
    const { text, marks } = this
    const { captures } = this.pattern
    if (index >= captures.length) {
      if (index > 0) throw failure('invalid capture index')
      return partOf(text, this.start, this.end)
    }
    if (captures[index] === 'unfinished') throw failure('unfinished capture')
    return captures[index] === 'position'
      ? marks[2 * index]! + 1
      : partOf(text, marks[2 * index]!, marks[2 * index + 1]!)
  }

  /** Appends the captures to a list; at least `least` of them. */
  captures(list: Value[], least: number): Value[] {
    const count = Math.max(least, this.pattern.captures.length)
    for (let i = 0; i < count; i++) list.push(this.capture(i))
    return list
  }
}
