/** `cjson.decode`. It keeps the open tables in a list, so it can stop after any value. */
import { STACK_MAX } from '../../runtime/arguments.ts'
import { Work } from '../../runtime/calls.ts'
import { failure } from '../../runtime/errors.ts'
import { mustStop, spend, suspend } from '../../runtime/machine.ts'
import type { Table } from '../../runtime/table.ts'
import type { Result, Value } from '../../runtime/values.ts'
import { Gathered } from './gathered.ts'
import { IS_ARRAY, type JsonSettings } from './json-settings.ts'
import { END, JsonTokens, SIMPLE, STRING, UNFINISHED } from './json-tokens.ts'

const COMMA = 44
const COLON = 58
const BRACKET = 91
const BRACE = 123
/** A closing bracket is two after its opening one. */
const CLOSING = 2
/** Takes the place of a value's first token while its key is unfinished. */
const UNFINISHED_KEY = -1

/** A table that is being read. */
interface Open {
  readonly isObject: boolean
  /** Where its values begin among those gathered. */
  readonly from: number
  /** The values that Redis holds for it and the tables around it, of which it has room for STACK_MAX. */
  readonly held: number
  readonly depth: number
  readonly outer: Open | null
}

export class JsonDecoder extends Work {
  declare readonly settings: JsonSettings
  declare readonly tokens: JsonTokens
  declare readonly gathered: Gathered
  declare open: Open | null
  /** The token that begins the next value. */
  declare token: number

  constructor(settings: JsonSettings, text: string) {
    super()
    if (text.length >= 2 && (text.charCodeAt(0) === 0 || text.charCodeAt(1) === 0)) {
      throw failure('JSON parser does not support UTF-16 or UTF-32')
    }
    this.settings = settings
    this.tokens = new JsonTokens(text, settings.decodesInvalid)
    this.gathered = new Gathered()
    this.open = null
    this.token = this.tokens.next()
  }

  resume(): Result {
    const { tokens, gathered } = this
    let { token } = this
    while (!mustStop(4)) {
      let value: Value
      if (token === STRING || token === SIMPLE) value = tokens.value
      else if (token === UNFINISHED || token === UNFINISHED_KEY) {
        token = token === UNFINISHED ? tokens.readOn() : this.key(tokens.readOn())
        continue
      } else {
        const closing = token + CLOSING
        this.begin(token)
        token = tokens.next()
        if (token !== closing) {
          if (closing === BRACE + CLOSING) token = this.key(token)
          continue
        }
        value = this.end()
      }
      for (token = tokens.next(); ; token = tokens.next()) {
        const { open } = this
        if (open === null) {
          if (token !== END) throw tokens.unexpected(token, 'the end')
          spend(tokens.at >> 2)
          return gathered.complete(value)
        }
        gathered.add(value)
        if (token === COMMA) break
        if (token !== (open.isObject ? BRACE : BRACKET) + CLOSING) {
          throw tokens.unexpected(token, `comma or ${open.isObject ? 'object' : 'array'} end`)
        }
        value = this.end()
      }
      token = this.open!.isObject ? this.key(tokens.next()) : tokens.next()
    }
    this.token = token
    return suspend(this)
  }

  /** Reads a key and its colon; returns the token after them. */
  private key(token: number): number {
    const { tokens } = this
    if (token === UNFINISHED) return UNFINISHED_KEY
    if (token !== STRING) throw tokens.unexpected(token, 'object key string')
    this.gathered.add(tokens.value)
    const colon = tokens.next()
    if (colon !== COLON) throw tokens.unexpected(colon, 'colon')
    return tokens.next()
  }

  private begin(token: number): void {
    const { tokens, open: outer } = this
    if (token !== BRACE && token !== BRACKET) throw tokens.unexpected(token, 'value')
    const isObject = token === BRACE
    const depth = (outer?.depth ?? 0) + 1
    const held = (outer?.held ?? 1) + (isObject ? 2 : 1)
    if (depth > this.settings.decodeDepth || held >= STACK_MAX) {
      throw failure(`Found too many nested data structures (${depth}) at character ${tokens.at}`)
    }
    this.open = { isObject, from: this.gathered.count, held, depth, outer }
  }

  private end(): Table {
    const { isObject, from, outer } = this.open!
    this.open = outer
    if (isObject) return this.gathered.pairs(from)
    const list = this.gathered.list(from)
    if (this.settings.marksArrays) {
      list.meta = IS_ARRAY.holding(true)
      list.meta.readOnly = true
    }
    return list
  }
}
