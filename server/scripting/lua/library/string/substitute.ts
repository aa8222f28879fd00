/** `string.gsub`. */
import { badArgument, checkString, optionalInt } from '../../runtime/arguments.ts'
import { callBack, perform, type Task } from '../../runtime/calls.ts'
import { failure } from '../../runtime/errors.ts'
import { first, many, mustStop, spend, vm } from '../../runtime/machine.ts'
import { toText } from '../../runtime/number-text.ts'
import { getIndex } from '../../runtime/operators.ts'
import { STRETCH } from '../../runtime/stretches.ts'
import { Table } from '../../runtime/table.ts'
import { TextBuilder } from '../../runtime/text-builder.ts'
import { type Argument, isTrue, LuaFunction, type Result, typeOf, type Value } from '../../runtime/values.ts'
import { Matcher } from './matcher.ts'
import { patternOf } from './pattern.ts'

const PERCENT = 37

/** Adds a stretch of a replacement, in which `%1` and the like stand for captures; returns its end. */
function expand(built: TextBuilder, template: string, from: number, matcher: Matcher): number {
  const to = Math.min(template.length, from + STRETCH)
  let i = from
  for (; i < to; i++) {
    let code = template.charCodeAt(i)
    if (code === PERCENT) {
      code = ++i < template.length ? template.charCodeAt(i) : 0
      if (code >= 48 && code <= 57) {
        if (code === 48) built.part(matcher.text, matcher.start, matcher.end)
        else built.text(toText(matcher.capture(code - 49))!)
        continue
      }
    }
    built.byte(code)
  }
  spend(i - from)
  return i
}

function addValue(built: TextBuilder, value: Value, { text, start, end }: Matcher): void {
  if (!isTrue(value)) return built.part(text, start, end)
  const replacement = toText(value)
  if (replacement === null) throw failure(`invalid replacement value (a ${typeOf(value)})`)
  built.text(replacement)
}

function* substitute(matcher: Matcher, by: string | Table | LuaFunction, most: number): Task {
  const { text } = matcher
  const built = new TextBuilder()
  let copied = 0
  let count = 0
  while (count < most) {
    const outcome = matcher.search()
    if (outcome === 'none') break
    if (outcome === 'stopped') {
      yield
      continue
    }
    const { start, end } = matcher
    built.part(text, copied, start)
    copied = end
    count++
    if (typeof by === 'string') {
      for (let at = expand(built, by, 0, matcher); at < by.length; at = expand(built, by, at, matcher)) {
        if (mustStop(1)) yield
      }
    } else {
      const value =
        by instanceof Table
          ? getIndex(by, matcher.capture(0), vm.site)
          : first(callBack(by, matcher.captures([], 1)))
      addValue(built, value === undefined ? yield : value, matcher)
    }
    if (matcher.pattern.anchored) break
    matcher.restart(end > start ? end : end + 1)
    if (mustStop(1)) yield
  }
  built.part(text, copied, text.length)
  return many([built.finish(), count])
}

export function gsub(
  subject?: Argument,
  wanted?: Argument,
  replacement?: Argument,
  limit?: Argument,
): Result {
  const text = checkString(subject, 1)
  const pattern = patternOf(checkString(wanted, 2), true)
  const most = optionalInt(limit, 4, text.length + 1)
  const by =
    replacement instanceof Table || replacement instanceof LuaFunction ? replacement : toText(replacement)
  if (by === null) throw badArgument(3, 'string/function/table expected')
  return perform(substitute(new Matcher(text, pattern, 0), by, most), by)
}
