/** Finds the values that a path names. */
import { MATCHES_MAX, tooManyMatches } from './limits.ts'
import type { JsonText } from './text.ts'

export type Selector =
  /** With quotes, as it is stored. */
  | { readonly is: 'name'; readonly name: Uint8Array }
  /** If it `clamps`, an index before the start means the first element. */
  | { readonly is: 'index'; readonly index: number; readonly clamps: boolean }
  | { readonly is: 'slice'; readonly from: number; readonly to: number; readonly step: number }
  | { readonly is: 'all' }
  | { readonly is: 'filter'; readonly test: Filter }

export interface Step {
  /** Whether the selectors also apply to everything inside a value (`..`). */
  readonly descends: boolean
  readonly selectors: readonly Selector[]
}

/** `root` is where the path with this filter begins. */
export type Filter = (text: JsonText, current: Match, root: Match) => boolean

export interface Match {
  /** The position of the value, and that of its name if it is a member's; else the same. */
  readonly at: number
  readonly from: number
  /** The number of objects and arrays around it. */
  readonly depth: number
}

export const ROOT: Match = { at: 0, from: 0, depth: 0 }
/** The work of applying a selector or a test once, in bytes that could be looked at instead. */
const SELECTOR_WORK = 8

/** @throws JsonError if that is too much work */
export function select(text: JsonText, steps: readonly Step[], start = ROOT): Match[] {
  let matches = [start]
  for (const { descends, selectors } of steps) {
    const found: Match[] = []
    for (const match of matches) {
      for (const each of descends ? containersIn(text, match) : [match]) {
        for (const selector of selectors) apply(text, selector, each, start, found)
        if (found.length > MATCHES_MAX) throw tooManyMatches()
      }
    }
    if (found.length === 0) return found
    matches = found
  }
  return matches
}

/** The value and all objects and arrays inside it, each before its contents. Reads every byte once. */
function containersIn(text: JsonText, start: Match): Match[] {
  const found: Match[] = []
  const visit = (at: number, depth: number): number => {
    const kind = text.kind(at)
    if (kind !== 'object' && kind !== 'array') return text.end(at)
    text.spend(SELECTOR_WORK)
    if (found.push({ at, from: at, depth }) > MATCHES_MAX) throw tooManyMatches()
    let end = at + 1
    for (let child = text.first(at); child >= 0; child = text.after(end))
      end = visit(kind === 'object' ? text.valueOf(child) : child, depth + 1)
    return end + 1
  }
  visit(start.at, start.depth)
  return found
}

function apply(text: JsonText, selector: Selector, parent: Match, root: Match, found: Match[]): void {
  text.spend(SELECTOR_WORK)
  const kind = text.kind(parent.at)
  const depth = parent.depth + 1
  if (kind !== 'object' && kind !== 'array') return
  if (selector.is === 'name') {
    const from = kind === 'object' ? text.member(parent.at, selector.name) : -1
    if (from >= 0) found.push({ at: from + selector.name.length + 1, from, depth })
    return
  }
  const isOfAll = selector.is === 'all' || selector.is === 'filter'
  if (!isOfAll && kind !== 'array') return
  const [first, end, step] = isOfAll ? [0, Infinity, 1] : rangeOf(text, parent.at, selector)
  let from = first < end ? text.element(parent.at, first) : -1
  for (let n = first; from >= 0; from = ++n < end ? text.after(text.end(from)) : -1) {
    if ((n - first) % step !== 0) continue
    const child = { at: kind === 'object' ? text.valueOf(from) : from, from, depth }
    if (selector.is === 'filter' && !holds(selector.test, text, child, root)) continue
    if (found.push(child) > MATCHES_MAX) throw tooManyMatches()
  }
}

function rangeOf(
  text: JsonText,
  array: number,
  selector: Extract<Selector, { is: 'index' | 'slice' }>,
): [first: number, end: number, step: number] {
  const counted = (index: number): number => (index < 0 ? index + text.size(array) : index)
  if (selector.is === 'slice')
    return [Math.max(0, counted(selector.from)), counted(selector.to), selector.step]
  const index = counted(selector.index)
  return index < 0 ? [0, Number(selector.clamps), 1] : [index, index + 1, 1]
}

export function holds(test: Filter, text: JsonText, current: Match, root: Match): boolean {
  text.spend(SELECTOR_WORK)
  return test(text, current, root)
}
