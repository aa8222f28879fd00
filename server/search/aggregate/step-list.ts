/** Reads the steps of FT.AGGREGATE and FT.HYBRID. They are built later, as they depend on other options. */
import { quoted, SearchError } from '../error.ts'
import { Words } from '../words.ts'
import { type Load, type PipelineBuilder, type Reduction, withoutAt } from './pipeline.ts'

const STEPS_MAX = 256
/** All expressions are compiled in one step. */
const EXPRESSION_BYTES_MAX = 128 * 1024
/** For each byte of an expression. */
const COMPILED_BYTES = 128

type Step = (builder: PipelineBuilder) => void

/** `name [AS name] ...`, of LOAD or RETURN. A name without AS has null. */
export function readNames(list: readonly string[], option: string): [name: string, as: string | null][] {
  const words = new Words(list)
  const names: [string, string | null][] = []
  while (!words.done) {
    const [name, isRenamed] = [words.text(), words.take('AS')]
    if (isRenamed && words.done)
      throw new SearchError(`${option} path AS name - must be accompanied with NAME`)
    if (isRenamed && words.peek() === 'AS') throw new SearchError(`Alias for ${option} cannot be \`AS\``)
    names.push([name, isRenamed ? words.text() : null])
  }
  return names
}

/** After LIMIT. */
export function readLimit(words: Words, most: number): { offset: number; count: number } {
  const [offset, count] = [words.count(0, Infinity), words.count(0, Infinity)]
  if (count > most) throw new SearchError(`LIMIT exceeds maximum of ${most}`)
  if (offset > most) throw new SearchError(`OFFSET exceeds maximum of ${most}`)
  return { offset, count }
}

export class StepList {
  readonly loads: Load[] = []
  isSorted = false
  private readonly steps: Step[] = []
  private readonly words: Words
  private readonly rowsMax: number
  /** FT.HYBRID demands the `@` before a property, and its LOAD comes first wherever it stands. */
  private readonly isHybrid: boolean
  private isGrouped = false
  private expressionBytes = 0

  constructor(words: Words, rowsMax: number, isHybrid = false) {
    this.rowsMax = rowsMax
    this.words = words
    this.isHybrid = isHybrid
  }

  /** About what the built steps take on the heap. */
  get bytes(): number {
    return COMPILED_BYTES * this.expressionBytes
  }

  /** Takes the next option if it is a step. */
  read(): boolean {
    const step = this.step()
    if (step !== null && this.steps.push(step) > STEPS_MAX)
      throw new SearchError(`ERR An aggregation may have at most ${STEPS_MAX} steps`)
    return step !== null
  }

  build(builder: PipelineBuilder): void {
    for (const step of this.steps) step(builder)
  }

  private step(): Step | null {
    const { words } = this
    if (words.take('LOAD')) return this.load()
    if (words.take('GROUPBY')) return this.group()
    if (words.take('SORTBY')) return this.sort()
    if (words.take('APPLY')) {
      const text = this.expression()
      const name = words.take('AS') ? words.text() : text
      return builder => builder.apply(text, name)
    }
    if (words.take('FILTER')) {
      const text = this.expression()
      return builder => builder.filter(text)
    }
    if (!words.take('LIMIT')) return null
    const { offset, count } = readLimit(words, this.rowsMax)
    return builder => builder.limit(offset, count)
  }

  private expression(): string {
    const text = this.words.text()
    if ((this.expressionBytes += text.length) <= EXPRESSION_BYTES_MAX) return text
    throw new SearchError(`ERR The expressions may have at most ${EXPRESSION_BYTES_MAX} bytes together`)
  }

  private name(given: string, option: string): string {
    if (!this.isHybrid || /^[@$]/.test(given)) return withoutAt(given)
    const got = `${given.slice(0, 128)} in ${option}`
    throw new SearchError(
      `Missing prefix: name requires '@' prefix, JSON path require '$' prefix, got: ${got}`,
    )
  }

  private load(): Step {
    const { words, isHybrid } = this
    if (this.isGrouped && !isHybrid) throw words.bad('it cannot follow GROUPBY')
    if (/^[^*\d]/.test(words.peek())) throw words.bad('Expected number of fields or `*`')
    const loads: Load[] = words.take('*')
      ? ['*']
      : readNames(words.list(), 'LOAD').map(([name, as]) => ({
          name: this.name(name, 'LOAD'),
          as: as ?? withoutAt(name),
        }))
    for (const load of loads) this.loads.push(load)
    return builder => {
      if (!isHybrid) for (const load of loads) builder.load(load)
    }
  }

  private group(): Step {
    const { words } = this
    const properties = words.list()
    const bare = properties.find(name => !name.startsWith('@'))
    if (this.isHybrid && bare !== undefined)
      throw words.bad(`Unknown property ${quoted(bare)}. Did you mean ${quoted(`@${bare}`)}?`)
    const reductions: Reduction[] = []
    while (words.take('REDUCE')) {
      const [reducer, args] = [words.keyword(), words.list()]
      if (args.length > 0) this.name(args[0]!, reducer)
      reductions.push({ reducer, args, as: words.take('AS') ? words.text() : null })
    }
    this.isGrouped = true
    return builder => builder.group(properties, reductions)
  }

  private sort(): Step {
    const list = new Words(this.words.list())
    const most = this.words.take('MAX') ? this.words.count() : null
    const keys: [name: string, sign: number][] = []
    while (!list.done)
      keys.push([this.name(list.text(), 'SORTBY'), !list.take('ASC') && list.take('DESC') ? -1 : 1])
    this.isSorted = true
    return builder => {
      const found = keys.map(([name, sign]) => ({ ...builder.property(name), sign }))
      if (keys.length > 0) builder.sort(found, most)
      else if (most) builder.limit(0, most)
    }
  }
}
