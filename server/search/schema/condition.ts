/** An expression about one document: the FILTER of an index, or the IF of FT.ADD. */
import { compile, type Expression } from '../aggregate/expression.ts'
import { isTrue, type Value } from '../aggregate/value.ts'
import { quoted, SearchError } from '../error.ts'

/** As for the expressions of an aggregation. */
const TEXT_BYTES_MAX = 128 * 1024

export class Condition {
  readonly text: string
  readonly properties: string[] = []
  private readonly isLenient: boolean
  private readonly expression: Expression

  /**
   * With `isLenient` a missing property fails only its comparison, not the whole condition.
   * @throws SearchError
   */
  constructor(text: string, isLenient: boolean) {
    if (text.length > TEXT_BYTES_MAX)
      throw new SearchError(`ERR A condition may have at most ${TEXT_BYTES_MAX} bytes`)
    const { properties } = this
    const names = {
      isLenient,
      property(name: string) {
        const column = properties.includes(name) ? properties.indexOf(name) : properties.push(name) - 1
        return { column }
      },
      parameter(name: string): never {
        throw new SearchError(`No such parameter ${quoted(name)}`)
      },
    }
    this.isLenient = isLenient
    this.text = text
    this.expression = compile(text, names)
  }

  /** False too if it lacks a property. @throws SearchError for a value of the wrong type, unless lenient */
  holds(read: (property: string) => Value | undefined): boolean {
    try {
      return isTrue(this.expression(this.properties.map(read)))
    } catch (error) {
      if (!(error instanceof SearchError)) throw error
      if (this.isLenient || error.message.startsWith('Could not find the value')) return false
      throw error
    }
  }
}
