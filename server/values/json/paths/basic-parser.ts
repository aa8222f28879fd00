/**
 * The paths of release 0.3.0, with its rules for filters and negative indexes. These differ a little from
 * those of Redis (docs/types/json.md), and serve only for that release's logs (commands/json/target.ts).
 */
import { isSame } from '../compare.ts'
import { type Filter, type Match, ROOT, type Selector, type Step, select } from '../select.ts'
import { JsonText } from '../text.ts'
import { LITERAL, negated, QUOTED, StepParser } from './step-parser.ts'

type Term = JsonText | { readonly isRelative: boolean; readonly steps: readonly Step[] }
type Comparison = '==' | '!=' | '<' | '<=' | '>' | '>=' | '=~'

const NAME = /[\w\-+/:#%$^\x80-\xff]+/y
const COMPARISON = /==|!=|<=|>=|=~|<|>/y
const COMPARISON_WORK = 32

export class BasicParser extends StepParser {
  /** Redis has `!` only from 8.10 on. */
  hasNegation = false
  /** Whether the path may match other values in Redis. */
  mayDiffer = false
  protected readonly name: RegExp = NAME
  protected readonly nestingMax = 32

  whole(): Step[] {
    this.takes('$')
    const steps = this.steps()
    this.end()
    return steps
  }

  protected index(index: number): Selector {
    this.mayDiffer ||= index < -1
    return { is: 'index', index, clamps: false }
  }

  protected test(): Filter {
    this.mayDiffer = true
    const isNegated = this.takes('!')
    this.hasNegation ||= isNegated
    const test = this.group() ?? this.comparison()
    return isNegated ? negated(test) : test
  }

  private comparison(): Filter {
    const left = this.term()
    const how = this.match(COMPARISON) as Comparison | null
    if (how === null) return (text, current) => valuesOf(text, left, current).length > 0
    const right = this.term()
    return (text, current) => {
      const [lefts, rights] = [valuesOf(text, left, current), valuesOf(text, right, current)]
      const [a, b] = [left instanceof JsonText ? left : text, right instanceof JsonText ? right : text]
      return lefts.some(x => rights.some(y => compare(how, a, x.at, b, y.at, text)))
    }
  }

  private term(): Term {
    const isRelative = this.takes('@')
    if (isRelative || this.takes('$')) return { isRelative, steps: this.steps() }
    const quoted = this.match(QUOTED)
    if (quoted !== null) return JsonText.of(this.string(quoted))
    return JsonText.of(this.literal(this.match(LITERAL) ?? this.fail("'@', '$' or a value")))
  }
}

function valuesOf(text: JsonText, term: Term, current: Match): Match[] {
  return term instanceof JsonText ? [ROOT] : select(text, term.steps, term.isRelative ? current : ROOT)
}

/** Only numbers and strings have an order. `payer` is charged with the work. */
function compare(how: Comparison, a: JsonText, x: number, b: JsonText, y: number, payer: JsonText): boolean {
  payer.spend(COMPARISON_WORK + (a === payer ? 0 : a.length) + (b === payer ? 0 : b.length))
  const kind = a.kind(x)
  if (kind !== b.kind(y)) return how === '!='
  if (how === '=~') return kind === 'string' && payer.patterns!.matches(a.string(x), b.string(y), payer)
  let order = Number.NaN
  if (kind === 'number') order = orderOf(a.number(x), b.number(y))
  else if (kind === 'string') order = orderOf(a.string(x), b.string(y))
  else if (isSame(a, x, b, y)) order = 0
  if (how === '!=') return order !== 0
  return order === 0 ? how.endsWith('=') : how[0] === '<' ? order < 0 : how[0] === '>' && order > 0
}

function orderOf<T>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0
}
