/**
 * Parses a query by recursive descent. The dialects differ in what binds tighter:
 *
 *              2                     1
 *   a b | c d  (a b) | (c d)         the same for plain words, but (a) (b) | (c) is (a) ((b) | (c))
 *   -a b       (-a) b                -(a b), up to the next `-`, `~` or phrase; `~` up to the next `~`
 *   @f:a b|c   ((@f:a) b) | c        @f:((a b) | c)
 *
 * In dialect 2, `@f:a` also takes the numbers, patterns and parameters that follow it, as in Redis.
 * Dialect 1 has no parameters, vectors, comparisons or single quotes, and where dialect 2 refuses a field
 * that is unknown or of another type, it matches nothing.
 *
 * A clause that has only stop words is null: it is left out, as if it had not been written.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { LATITUDE_MAX } from '../../values/geo/position.ts'
import { quoted, SearchError } from '../error.ts'
import { type Definition, type Field, type FieldType, fieldNamed } from '../schema/definition.ts'
import type { Pattern } from '../text/patterns.ts'
import { normalTag, tokensOf } from '../text/tokens.ts'
import { folded } from '../text/unicode.ts'
import { numberOf } from '../words.ts'
import { Attributes } from './attributes.ts'
import { Groups } from './groups.ts'
import { bracketedOf } from './option-filters.ts'
import { type OptionFilter, type QueryOptions, slopOf } from './options.ts'
import { type Bracketed, comparedWith, readBracketed, readTags, readWordPattern } from './parse-values.ts'
import { VectorParser } from './parse-vectors.ts'
import { Scanner } from './scanner.ts'
import { ShapeParser } from './shape-clause.ts'
import { ALL, allOf, NONE, type Node, type Query, type TagPattern } from './tree.ts'

const QUERY_BYTES_MAX = 2 ** 20
const DEPTH_MAX = 128
const CLAUSES_MAX = 10_000
/** For each byte of the text. */
const TREE_BYTES = 32
const NO_STOP_WORDS: ReadonlySet<string> = new Set()

const COMPARISON = /[\0- ]*(?:==|!=|<=|>=|<|>)/y
const IS_MISSING = /ismissing[\0- ]*\((?=[\0- ]*@)/iy
const VECTOR_RANGE = /[\0- ]*VECTOR_RANGE\b/iy
const AFTER_BRACKET = /(?<=[^\\][)}])/y
const NEAREST = /=>[\0- ]*\[/y

/** The TEXT fields that words are sought in. */
type Scope = readonly Field[]

/** @throws SearchError */
export function parseQuery(text: string, definition: Definition, options: QueryOptions): Query {
  if (text.length > QUERY_BYTES_MAX)
    throw new SearchError(`ERR A query may have at most ${QUERY_BYTES_MAX} bytes`)
  return new Parser(text, definition, options).query()
}

class Parser {
  private readonly scanner: Scanner
  private readonly vectors: VectorParser
  private readonly shapes = new ShapeParser()
  private readonly groups: Groups
  private readonly definition: Definition
  private readonly options: QueryOptions
  private readonly stopWords: ReadonlySet<string>
  /** Where words without a field are sought. */
  private readonly everywhere: Scope
  private fieldsUsed = 0
  /** As in Redis, from the first field on that indexes them. */
  private takesEmptyTags = false
  private depth = 0
  private clauses = 0

  constructor(text: string, definition: Definition, options: QueryOptions) {
    const inFields = options.inFields && new Set(options.inFields)
    this.scanner = new Scanner(text, options)
    this.vectors = new VectorParser(this.scanner, definition)
    this.groups = new Groups(options, options.isInOrder || /\$inorder/i.test(text))
    this.definition = definition
    this.options = options
    this.stopWords = options.keepsStopWords ? NO_STOP_WORDS : definition.stopWords
    this.everywhere = definition.fields.filter(
      ({ type, name }) => type === 'TEXT' && (inFields?.has(name) ?? true),
    )
  }

  query(): Query {
    const { scanner, options, vectors } = this
    const root = scanner.skip() === '' ? null : this.expression(this.everywhere)
    const hasNearest = !scanner.isFirstDialect && scanner.match(NEAREST) !== null
    const nearest = hasNearest ? vectors.nearest(() => this.typedField('VECTOR')!) : null
    if (scanner.skip() !== '') throw scanner.error()
    const parts = [root ?? (hasNearest ? ALL : NONE)]
    for (const filter of options.filters) parts.push(this.filter(filter))
    if (options.inKeys !== null) parts.push({ is: 'keys', keys: options.inKeys })
    const bytes = TREE_BYTES * scanner.text.length + scanner.substituted + this.shapes.bytes
    return {
      root: allOf(parts),
      nearest,
      distances: vectors.distances,
      fieldsUsed: this.fieldsUsed,
      options,
      bytes,
      warnings: new Set(),
    }
  }

  // Operators -----------------------------------------------------------------------------------------------

  private expression(scope: Scope): Node | null {
    if (this.scanner.isFirstDialect) return this.sequence(() => this.alternatives(() => this.unary(scope)))
    return this.alternatives(() => this.sequence(() => this.unary(scope)))
  }

  private alternatives(part: () => Node | null): Node | null {
    const { scanner } = this
    const found = [part()]
    while (scanner.skip() === '|' && scanner.take('|')) found.push(part())
    return this.groups.of('or', found)
  }

  /** Clauses that must all match, while `goesOn` is true for the character that begins the next one. */
  private sequence(
    part: () => Node | null,
    goesOn: (next: string) => boolean = () => true,
    first = part(),
  ): Node | null {
    const { scanner } = this
    const found = [first]
    while (!['', ')', '|', '='].includes(scanner.skip()) && goesOn(scanner.next)) found.push(part())
    return this.groups.of('and', found)
  }

  private unary(scope: Scope): Node | null {
    const { scanner } = this
    if (++this.depth > DEPTH_MAX) throw new SearchError(`ERR A query may be ${DEPTH_MAX} levels deep`)
    scanner.skip()
    let node: Node | null
    if (!scanner.isAtNumeral && scanner.take('-')) node = this.prefixed('not', scope)
    else if (scanner.take('~')) node = this.prefixed('optional', scope)
    else if (scanner.isFirstDialect && scanner.isAtPlainWord) {
      node = this.attributed(
        this.sequence(
          () => this.primary(scope),
          () => scanner.isAtPlainWord,
        ),
      )
    } else node = this.attributed(this.primary(scope))
    this.depth--
    return node
  }

  private prefixed(is: 'not' | 'optional', scope: Scope): Node | null {
    const rest = (): Node | null => this.alternatives(() => this.unary(scope))
    const part = this.scanner.isFirstDialect
      ? this.sequence(rest, next => this.scanner.isAtNumeral || !(is === 'not' ? '-~"' : '~').includes(next))
      : this.unary(scope)
    if (is === 'not' && part?.is === 'not') return part.part
    return part === null ? null : { is, part }
  }

  /** After `@f:`. */
  private inFields(scope: Scope): Node | null {
    const { scanner } = this
    const part = (): Node | null => this.unary(scope)
    if (scanner.isFirstDialect) return this.alternatives(part)
    const first = part()
    if (scanner.match(AFTER_BRACKET) !== null) return first
    return this.sequence(part, next => next === '$' || scanner.isAtNumeral || scanner.isAtPattern, first)
  }

  private attributed(node: Node | null): Node | null {
    const attributes = new Attributes().read(this.scanner)
    if (attributes.isEmpty) return node
    const weight = attributes.number('weight', 0)
    const slop = attributes.number('slop', -1)
    const isInOrder = attributes.flag('inorder')
    const usesSound = attributes.flag('phonetic')
    attributes.end()
    if (node === null) return null
    let part = usesSound === undefined ? node : withSound(node, usesSound)
    // As in Redis, attributes cannot switch off the request's SLOP or INORDER.
    part = withNearness(part, slop === -1 ? this.options.slop : slop, this.options.isInOrder || isInOrder)
    return weight === undefined ? part : { is: 'weighted', part, weight }
  }

  // Clauses -------------------------------------------------------------------------------------------------

  private primary(scope: Scope): Node | null {
    const { scanner } = this
    const { next } = scanner
    this.count()
    if (scanner.take('(')) {
      const node = this.expression(scope)
      scanner.expect(')')
      return node
    }
    if (next === '@') return this.aboutField(scope)
    if (scanner.isAtQuote && !scanner.isAtQuotedPrefix) return this.phrase(scanner.inQuotes(), scope)
    if (scanner.isAtLoneStar && scanner.take('*')) return ALL
    if (!scanner.isFirstDialect && scanner.match(IS_MISSING) !== null) return this.missing()
    return this.word(scope)
  }

  private count(): void {
    if (++this.clauses > CLAUSES_MAX)
      throw new SearchError(`ERR A query may have at most ${CLAUSES_MAX} clauses`)
  }

  /** As in Redis, a stop word from a parameter is sought, and so never widens the query. */
  private word(fields: Scope): Node | null {
    const isParameter = this.scanner.next === '$'
    const given = readWordPattern(this.scanner)
    const pattern = { ...given, text: folded(given.text) }
    if (pattern.is === 'exact' && !isParameter && this.stopWords.has(pattern.text)) return null
    return this.sought(pattern, fields, this.options.isVerbatim)
  }

  private sought(pattern: Pattern, fields: Scope, isVerbatim: boolean): Node {
    const isExact = pattern.is === 'exact'
    const namesFields = fields !== this.everywhere
    if (
      pattern.text === '' &&
      (namesFields || !isExact) &&
      !fields.some(({ flags }) => flags.has('INDEXEMPTY'))
    )
      throw notEmpty()
    this.count()
    for (const field of fields) this.use(field)
    const expands =
      isExact && !isVerbatim && (this.scanner.isFirstDialect || !Number.isFinite(numberOf(pattern.text)))
    return {
      is: 'word',
      pattern,
      fields,
      namesFields,
      usesStem: expands,
      usesSound: expands,
    }
  }

  /** As in Redis, from dialect 2 on `$` is a letter here, and stop words are sought but never found. */
  private phrase(text: string, scope: Scope): Node | null {
    const { isFirstDialect } = this.scanner
    const escaped = isFirstDialect ? text : text.replace(/\\.|\$/gs, each => (each === '$' ? '\\$' : each))
    const words = text === '' ? [''] : tokensOf(escaped, isFirstDialect ? this.stopWords : NO_STOP_WORDS)
    const parts = words.map(word => this.sought({ is: 'exact', text: word }, scope, true))
    const least = isFirstDialect || text === '' ? 2 : 1
    return parts.length >= least
      ? { is: 'and', parts, slop: 0, isInOrder: true, isPhrase: true }
      : (parts[0] ?? null)
  }

  private missing(): Node {
    const field = this.typedField(null)!
    this.scanner.expect(')')
    if (field.flags.has('INDEXMISSING')) return { is: 'missing', field }
    throw new SearchError(
      `'ismissing' requires defining the field with 'INDEXMISSING': ${quoted(field.name)}`,
    )
  }

  private aboutField(outer: Scope): Node | null {
    const { scanner } = this
    const names: { at: number; name: string }[] = []
    do
      names.push({
        at: scanner.at++,
        name: names.length > 0 && scanner.skipBlanks().isAtQuote ? scanner.inQuotes() : scanner.word(),
      })
    while (scanner.skipBlanks().next === '|')
    const first = (type: FieldType): Field | null => {
      if (names.length > 1) throw scanner.error()
      return this.fieldOf(names[0]!.name, type, names[0]!.at)
    }
    const operator = scanner.isFirstDialect ? null : scanner.match(COMPARISON)?.replace(/[\0- ]/g, '')
    if (operator) {
      const part: Node = {
        is: 'range',
        field: first('NUMERIC')!,
        interval: comparedWith(operator, scanner.number()),
      }
      return operator === '!=' ? { is: 'not', part } : part
    }
    scanner.expect(':')
    if (scanner.skipBlanks().take('{')) return this.tags(first('TAG'), readTags(scanner))
    if (scanner.take('[')) {
      if (!scanner.isFirstDialect && scanner.match(VECTOR_RANGE) !== null)
        return this.vectors.within(first('VECTOR')!)
      const shape = this.shapes.read(scanner, () => first('GEOSHAPE')!)
      if (shape !== null) return shape
      const bracketed = readBracketed(scanner)
      scanner.expect(']')
      return bounded(bracketed, first)
    }
    const fields = new Set(names.map(({ name, at }) => this.fieldOf(name, 'TEXT', at)))
    const scope = (scanner.isFirstDialect ? outer : this.everywhere).filter(field => fields.has(field))
    return this.groups.closed(this.inFields(scope))
  }

  private tags(field: Field | null, given: readonly TagPattern[]): Node {
    if (field === null) return NONE
    this.takesEmptyTags ||= field.flags.has('INDEXEMPTY')
    if (!this.takesEmptyTags && given.some(({ text }) => text === '')) throw notEmpty()
    return {
      is: 'tag',
      field,
      patterns: given.map(pattern => ({ ...pattern, text: normalTag(pattern.text, field) })),
    }
  }

  private filter(filter: OptionFilter): Node {
    const bracketed = bracketedOf(filter, this.options)
    const field = fieldNamed(this.definition, filter.field)
    this.count()
    if (field?.type === filter.type) return bounded(bracketed, () => this.use(field))
    if (this.scanner.isFirstDialect) return NONE
    const name = filter.field.slice(0, 128)
    throw new SearchError(
      field === undefined
        ? `Unknown Field '${name}'`
        : `Field is not a ${lowerCase(filter.type)} field, field: ${name}`,
    )
  }

  // Fields --------------------------------------------------------------------------------------------------

  /** Reads `@name`. */
  private typedField(type: FieldType | null): Field | null {
    const { scanner } = this
    scanner.expect('@')
    const at = scanner.at - 1
    return this.fieldOf(scanner.word(), type, at)
  }

  /** Null only in dialect 1. `at` is the place of its `@`. */
  private fieldOf(name: string, type: FieldType | null, at: number): Field | null {
    const field = fieldNamed(this.definition, name)
    if (field !== undefined && (type === null || field.type === type)) return this.use(field)
    if (this.scanner.isFirstDialect) return null
    const what = field === undefined ? 'Unknown field' : `Expected a ${type} field`
    throw new SearchError(`${what} at offset ${at} near ${name.slice(0, 128)}`)
  }

  private use(field: Field): Field {
    this.fieldsUsed = Math.max(this.fieldsUsed, field.number + 1)
    return field
  }
}

function bounded(bracketed: Bracketed, fieldOf: (type: FieldType) => Field | null): Node {
  const field = fieldOf('interval' in bracketed ? 'NUMERIC' : 'GEO')
  if (field === null || ('latitude' in bracketed && Math.abs(bracketed.latitude) > LATITUDE_MAX)) return NONE
  return 'interval' in bracketed
    ? { is: 'range', field, ...bracketed }
    : { is: 'circle', field, ...bracketed }
}

function withNearness(node: Node, slop: number | undefined, isInOrder: boolean | undefined): Node {
  if (node.is === 'weighted') return { ...node, part: withNearness(node.part, slop, isInOrder) }
  if (node.is !== 'and' || node.isPhrase) return node
  return {
    ...node,
    slop: slop === undefined ? node.slop : slopOf(slop),
    isInOrder: isInOrder ?? node.isInOrder,
  }
}

function withSound(node: Node, usesSound: boolean): Node {
  if ('parts' in node) return { ...node, parts: node.parts.map(part => withSound(part, usesSound)) }
  if ('part' in node) return { ...node, part: withSound(node.part, usesSound) }
  if (node.is !== 'word') return node
  if (usesSound && !node.fields.some(field => field.isPhonetic))
    throw new SearchError('The field does not support phonetics')
  return { ...node, usesSound: usesSound && node.pattern.is === 'exact' }
}

function notEmpty(): SearchError {
  return new SearchError('Use `INDEXEMPTY` in field creation in order to index and query for empty strings')
}
