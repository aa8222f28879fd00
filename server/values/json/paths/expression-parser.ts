/**
 * The paths of Redis 8.10: terms may be arithmetic, calls, objects and arrays, and a whole path may be such a
 * term. Each becomes a function. Chains become loops, so only brackets deepen the stack.
 */
import { latin1 } from '../../../../shared/bytes/text.ts'
import { DEPTH_MAX, MATCHES_MAX, tooManyMatches } from '../limits.ts'
import { isInteger } from '../numbers.ts'
import { type Filter, type Match, type Selector, type Step, select } from '../select.ts'
import { JsonText } from '../text.ts'
import { operate } from './arithmetic.ts'
import { functionOf, type PathFunction } from './functions.ts'
import { ITEM_WORK, numberOf, type Operand, read, scalar } from './operands.ts'
import { isTrue, literalOf, RELATIONS } from './relations.ts'
import { LITERAL, negated, QUOTED, StepParser } from './step-parser.ts'

export type Term = (document: JsonText, current: Match, root: Match) => Operand

const NAME = /[\w\-+/:#%$^`\x80-\xff]+/y
const RELATION = /==|!=|<=|>=|=~|<|>|(n?in|subsetof|anyof|noneof|sizeof|size|empty)\b/y
const CALLED = /[a-z]\w*(?= *\()/iy
const METHOD_DOT = /\.(?= *[a-z]\w* *\()/iy
const SIGN = /[-+]/y
const TIMES = /[*/%]/y

export class ExpressionParser extends StepParser {
  protected readonly name: RegExp = NAME
  protected readonly nestingMax: number = DEPTH_MAX
  /** The terms that are just a path from `$`. */
  private readonly paths = new Map<Term, Step[]>()
  /** The filters that are just a term: only what follows `(@.a)` tells which of the two it is. */
  private readonly terms = new Map<Filter, Term>()

  whole(): Step[] | Term {
    const term = this.sum()
    this.end()
    return this.paths.get(term) ?? term
  }

  protected override step(): Step | null {
    return this.sees(METHOD_DOT) ? null : super.step()
  }

  protected index(index: number): Selector {
    return { is: 'index', index, clamps: true }
  }

  protected test(): Filter {
    let negations = 0
    while (this.takes('!')) negations++
    const test = this.plainTest()
    return negations === 0 ? test : negated(negations % 2 === 1 ? test : negated(test))
  }

  private plainTest(): Filter {
    const group = this.group()
    if (group !== null && !this.terms.has(group)) return group
    const left = this.sum(group === null ? this.factor() : this.terms.get(group))
    const word = this.match(RELATION)
    if (word === null) {
      const test: Filter = (document, current, root) => isTrue(left(document, current, root))
      this.terms.set(test, left)
      return test
    }
    const [relation, right] = [RELATIONS[word]!, this.sum()]
    return (document, current, root) =>
      relation(document, left(document, current, root), right(document, current, root))
  }

  private sum(first = this.factor()): Term {
    return this.chain(this.product(first), SIGN, () => this.product(this.factor()))
  }

  private product(first: Term): Term {
    return this.chain(first, TIMES, () => this.factor())
  }

  private chain(first: Term, operators: RegExp, next: () => Term): Term {
    const rest: [string, Term][] = []
    while (this.sees(operators)) rest.push([this.match(operators)!, next()])
    if (rest.length === 0) return first
    return (document, current, root) => {
      let n = numberOf(document, first(document, current, root))
      for (const [operator, term] of rest)
        n = operate(operator, n, numberOf(document, term(document, current, root)))
      return scalar(n)
    }
  }

  private factor(): Term {
    const sign = this.match(SIGN)
    const term = this.takes('(') ? this.inside(')', () => this.sum()) : this.methods(this.term())
    if (sign === null) return term
    return (document, current, root) =>
      scalar(operate('*', sign === '-' ? -1n : 1n, numberOf(document, term(document, current, root))))
  }

  /** `a.f(b)` is `f(a, b)`, and `a~` is `keys(a)`. */
  private methods(receiver: Term): Term {
    const calls: [PathFunction, Term[]][] = []
    while (this.match(METHOD_DOT) !== null) calls.push(this.call(1, () => this.sum()))
    if (calls.length === 0 && this.takes('~')) calls.push([functionOf('keys', 1), []])
    if (calls.length === 0) return receiver
    return (document, current, root) =>
      calls.reduce(
        (result, [run, terms]) => run(document, [result, ...operandsOf(terms, document, current, root)]),
        receiver(document, current, root),
      )
  }

  private call(receivers: number, argument: () => Term): [PathFunction, Term[]] {
    const name = this.match(CALLED)!
    this.takes('(')
    const terms = this.list(')', argument)
    return [functionOf(name, receivers + terms.length), terms]
  }

  private term(): Term {
    if (this.takes('@')) return this.query(true)
    if (this.takes('$')) return this.query(false)
    if (this.sees(CALLED)) {
      const [run, terms] = this.call(0, () => this.term())
      return (document, current, root) => run(document, operandsOf(terms, document, current, root))
    }
    const source = this.value()
    const bytes = this.literal(source)
    const text = JsonText.of(bytes)
    const operand = /^[[{]/.test(source) ? literalOf(bytes) : scalar(read(text, { text, at: 0 }))
    return () => operand
  }

  /** The first step needs no dot, so `@ * 2` and `@ + 1` are no arithmetic. */
  private query(isRelative: boolean): Term {
    const first = this.sees(RELATION) ? null : this.bare()
    const steps = this.steps()
    if (first !== null) steps.unshift({ descends: false, selectors: [first] })
    const term: Term = (text, current, root) => {
      const items = select(text, steps, isRelative ? current : root).map(({ at }) => ({ text, at }))
      return items.length > 1 ? { is: 'matches', items } : items[0] && { is: 'match', item: items[0] }
    }
    if (!isRelative) this.paths.set(term, steps)
    return term
  }

  /** A constant, as JSON. */
  private value(): string {
    if (this.takes('[')) return `[${this.list(']', () => this.value())}]`
    if (this.takes('{')) return `{${this.list('}', () => this.member())}}`
    const quoted = this.match(QUOTED)
    if (quoted !== null) return latin1(this.string(quoted))
    const word = this.match(LITERAL) ?? this.fail("'@', '$' or a value")
    if (!/^-?\d+$/.test(word)) return word
    // Unlike in a document, `-0` is an integer, and a number beyond 63 bits is none.
    const n = BigInt(word)
    return isInteger(n) ? String(n) : `${word}.0`
  }

  private member(): string {
    const name = this.sees(QUOTED) ? this.value() : this.fail('a quoted name')
    return this.takes(':') ? `${name}:${this.value()}` : this.fail("':'")
  }

  private list<T>(closer: string, one: () => T): T[] {
    return this.takes(closer) ? [] : this.inside(closer, () => this.separated(',', one))
  }

  private inside<T>(closer: string, parse: () => T): T {
    const result = this.nested(parse)
    return this.takes(closer) ? result : this.fail(`'${closer}'`)
  }

  private sees(pattern: RegExp): boolean {
    const found = this.match(pattern)
    this.at -= found?.length ?? 0
    return found !== null
  }
}

/** The arguments of a call are held together, so they share the limit of matches. */
function operandsOf(terms: readonly Term[], document: JsonText, current: Match, root: Match): Operand[] {
  document.spend(ITEM_WORK * (terms.length + 1))
  let held = 0
  return terms.map(term => {
    const operand = term(document, current, root)
    if (operand !== undefined && 'items' in operand && (held += operand.items.length) > MATCHES_MAX)
      throw tooManyMatches()
    return operand
  })
}
