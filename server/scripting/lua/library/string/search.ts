/** `string.find`, `string.match` and `string.gmatch`. */
import { checkString, optionalLong } from '../../runtime/arguments.ts'
import { perform, type Task } from '../../runtime/calls.ts'
import { FUNCTION_BYTES } from '../../runtime/collector.ts'
import { many, mustStop, none, spend, unwindThen } from '../../runtime/machine.ts'
import { allocate } from '../../runtime/memory.ts'
import { type Argument, isTrue, LuaFunction, type Result } from '../../runtime/values.ts'
import { Matcher } from './matcher.ts'
import { patternOf } from './pattern.ts'

/** Before any zero byte. */
const HAS_SPECIALS = /^[^\0^$*+?.([%-]*[$*+?.([%^-]/
/** V8 may compare so many pairs of bytes in one search for a plain text. */
const COMPARISONS_MAX = 2 ** 26

/** A position that counts from the end if it is negative, as one from the start; 0 if it is before that. */
export function fromStart(position: number, text: string): number {
  return position < 0 ? Math.max(0, position + text.length + 1) : position
}

/** Searches; then `answer` makes the result. */
function search(matcher: Matcher, answer: (matcher: Matcher, found: boolean) => Result): Result {
  const outcome = matcher.search()
  return outcome === 'stopped' ? later(matcher, answer) : answer(matcher, outcome === 'found')
}

function later(matcher: Matcher, answer: (matcher: Matcher, found: boolean) => Result): Result {
  return unwindThen(() => search(matcher, answer))
}

function placeAndCaptures(matcher: Matcher, found: boolean): Result {
  return found ? many(matcher.captures([matcher.start + 1, matcher.end], 0)) : null
}

function captures(matcher: Matcher, found: boolean): Result {
  if (!found) return null
  return matcher.pattern.captures.length <= 1 ? matcher.capture(0) : many(matcher.captures([], 1))
}

function offsetOf(start: Argument, text: string): number {
  return Math.max(0, Math.min(text.length, fromStart(optionalLong(start, 3, 1), text) - 1))
}

/** Searches a long text for a long one, in windows. */
function* findLong(text: string, sought: string, from: number): Task {
  const window = Math.ceil(COMPARISONS_MAX / sought.length)
  for (let start = from; start + sought.length <= text.length; start += window) {
    const at = text.slice(start, start + window + sought.length - 1).indexOf(sought)
    if (at >= 0) return many([start + at + 1, start + at + sought.length])
    if (mustStop(COMPARISONS_MAX)) yield
  }
  return null
}

export function find(subject?: Argument, wanted?: Argument, start?: Argument, plain?: Argument): Result {
  const text = checkString(subject, 1)
  const sought = checkString(wanted, 2)
  const from = offsetOf(start, text)
  if (!isTrue(plain) && HAS_SPECIALS.test(sought)) {
    return search(new Matcher(text, patternOf(sought, true), from), placeAndCaptures)
  }
  if (sought.length > 64 && text.length * sought.length > COMPARISONS_MAX)
    return perform(findLong(text, sought, from))
  const at = text.indexOf(sought, from)
  spend((((at < 0 ? text.length : at) - from) >> 2) + sought.length)
  return at < 0 ? null : many([at + 1, at + sought.length])
}

export function match(subject?: Argument, wanted?: Argument, start?: Argument): Result {
  const text = checkString(subject, 1)
  const pattern = patternOf(checkString(wanted, 2), true)
  return search(new Matcher(text, pattern, offsetOf(start, text)), captures)
}

export function gmatch(subject?: Argument, wanted?: Argument): Result {
  const text = checkString(subject, 1)
  const matcher = new Matcher(text, patternOf(checkString(wanted, 2), false), 0)
  let from = 0
  const answer = ({ start, end }: Matcher, found: boolean): Result => {
    if (!found) return none()
    from = end > start ? end : end + 1
    return captures(matcher, true)
  }
  allocate(4 * FUNCTION_BYTES)
  return new LuaFunction(() => {
    matcher.restart(from)
    return search(matcher, answer)
  })
}
