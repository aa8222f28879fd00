/** FT.EXPLAIN: how a query is understood, in the notation of Redis. */

import { upperCase } from '../../shared/bytes/ascii.ts'
import { formatDoubleG } from '../../shared/bytes/double.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Budget } from './aggregate/budget.ts'
import { bytesOf } from './aggregate/value.ts'
import type { LocalSearch } from './cluster/local-search.ts'
import type { Index } from './index/index.ts'
import type { Lexicon } from './lexicon.ts'
import type { AndNode, Node, Query, TagPattern, VectorQuery, WordNode } from './query/tree.ts'
import { parseSearch } from './request.ts'
import type { Field } from './schema/definition.ts'
import { RELATIONS } from './shapes/relations.ts'
import type { Pattern } from './text/patterns.ts'

/** A line, or lines around indented others. */
type Outline = string | { readonly head: string; readonly parts: readonly Outline[]; readonly tail: string }

function block(head: string, parts: readonly Outline[], after = ''): Outline {
  return { head: `${head}{`, parts, tail: `}${after}` }
}

function fixed(n: number): string {
  return Number.isFinite(n) ? n.toFixed(6) : n < 0 ? '-inf' : 'inf'
}

function short(n: number): string {
  return formatDoubleG(n, 6)
}

function patternText({ is, text }: Pattern): string {
  if (is === 'exact') return text || '""'
  const stars = { prefix: `${text}*`, suffix: `*${text}`, infix: `*${text}*`, wildcard: text, fuzzy: text }
  return `${upperCase(is)}{${stars[is]}}`
}

/** Redis shows a tag of several words so, though it seeks them as one. */
function tagOutline(pattern: TagPattern): Outline {
  if (pattern.is !== 'exact') return patternText(pattern)
  const words = (pattern.written ?? [pattern.text]).map(word => word || '""')
  return words.length > 1 ? block('INTERSECT ', words) : words[0]!
}

function scopeText(fields: readonly Field[]): string {
  return `@${fields.map(({ name }) => name).join('|') || 'NULL'}:`
}

function attributesText(weight: number, and?: AndNode): string {
  const all = weight === 1 ? [] : [`$weight: ${short(weight)};`]
  if (and !== undefined && !and.isPhrase) {
    if (and.slop < Infinity) all.push(`$slop: ${and.slop};`)
    if (and.slop < Infinity || and.isInOrder) all.push(`$inorder: ${and.isInOrder};`)
  }
  return all.length === 0 ? '' : ` => { ${all.join(' ')} }`
}

/** The fields that the query has named for all words of a clause at once. */
function scopeOf(node: Node): readonly Field[] | null {
  if (node.is === 'word') return node.namesFields ? node.fields : null
  if (node.is === 'weighted') return scopeOf(node.part)
  const [first = null, ...others] = 'parts' in node ? node.parts.map(scopeOf) : []
  return others.every(other => other === first) ? first : null
}

/** Its lines, of which the last is empty. @throws SearchError */
export function explain({ indexes, defaultDialect }: LocalSearch, args: Args): string[] {
  const index = indexes.get(args.text(1))
  const { query } = parseSearch(args, index.definition, defaultDialect)
  using budget = index.newBudget()
  const lines: string[] = []
  const print = (outline: Outline, indent: string): void => {
    if (typeof outline === 'string') {
      budget.take(bytesOf(indent + outline))
      lines.push(indent + outline)
      return
    }
    print(outline.head, indent)
    for (const part of outline.parts) print(part, `${indent}  `)
    print(outline.tail, indent)
  }
  print(new Explainer(index, indexes.lexicon, query, budget).whole(), '')
  return [...lines, '']
}

class Explainer {
  private readonly index: Index
  private readonly lexicon: Lexicon
  private readonly query: Query
  private readonly budget: Budget

  constructor(index: Index, lexicon: Lexicon, query: Query, budget: Budget) {
    this.index = index
    this.lexicon = lexicon
    this.query = query
    this.budget = budget
  }

  whole(): Outline {
    const { root, nearest } = this.query
    if (nearest === null) return this.clause(root)
    const isTuned = nearest.efRuntime !== nearest.field.vector!.efRuntime
    const tuning = isTuned ? `, EF_RUNTIME = ${nearest.efRuntime}` : ''
    const text = `{K=${nearest.count} nearest vectors to ${this.vector(nearest, tuning)}}`
    return root.is === 'all' ? `VECTOR ${text}` : block('VECTOR ', [this.clause(root)], ` => ${text}`)
  }

  private clause(node: Node, weight = 1): Outline {
    const fields = scopeOf(node)
    const scope = fields === null ? '' : scopeText(fields)
    const after = attributesText(weight, node.is === 'and' ? node : undefined)
    this.budget.take(scope.length)
    switch (node.is) {
      case 'weighted':
        return this.clause(node.part, weight * node.weight)
      case 'and':
      case 'or': {
        const name = node.is === 'and' ? (node.isPhrase ? 'EXACT' : 'INTERSECT') : 'UNION'
        return block(
          `${scope}${name} `,
          node.parts.map(part => this.clause(part)),
          after,
        )
      }
      case 'not':
      case 'optional':
        return block(upperCase(node.is), [this.clause(node.part)], after)
      case 'word':
        if (node.pattern.is === 'exact') return this.word(node, scope, weight)
        return scope + patternText(node.pattern) + after
      case 'tag':
        return block(`TAG:@${node.field.name} `, node.patterns.map(tagOutline), after)
      case 'range': {
        const { min, max, excludesMin, excludesMax } = node.interval
        const below = (isOpen: boolean): string => (isOpen ? '<' : '<=')
        const middle = `${below(excludesMin)} @${node.field.name} ${below(excludesMax)}`
        return `NUMERIC {${fixed(min)} ${middle} ${fixed(max)}}${after}`
      }
      case 'circle': {
        const centre = `${fixed(node.longitude)},${fixed(node.latitude)}`
        return `GEO ${node.field.name}:{${centre} --> ${fixed(node.radius)} ${node.unit}}${after}`
      }
      case 'shape':
        return `GEOSHAPE{${RELATIONS.indexOf(node.relation) + 1} ${node.text}}${after}`
      case 'within': {
        const text = `Vectors that are within ${short(node.radius)} distance radius from ${this.vector(node)}`
        return `VECTOR {${text}}${after}`
      }
      case 'missing':
        return `ISMISSING{${node.field.name}}${after}`
      case 'keys':
        return `IDS {${node.keys.join(',')}}`
      case 'all':
        return `<WILDCARD>${after}`
      case 'none':
        return '<empty>'
    }
  }

  /** `~` stands for a group of synonyms, `<` for a sound and `+` for a stem. */
  private word({ pattern, fields, usesSound, usesStem }: WordNode, scope: string, weight: number): Outline {
    const { name, definition, store } = this.index
    const { text } = pattern
    const own = scope + patternText(pattern) + (weight === 1 ? '' : ` => {$weight: ${short(weight)};}`)
    const stemming = fields.filter(({ flags }) => !flags.has('NOSTEM'))
    if (!usesStem || text === '') return own
    const forms = Array.from(this.lexicon.groupsByWord(name).get(text) ?? [], group => `${scope}~${group}`)
    if (usesSound && fields.some(field => field.isPhonetic))
      forms.push(`${scope}<${store.linguist.sound(text)}`)
    const stem = store.linguist.stem(text, this.query.options.language ?? definition.language, 0)
    const stemmed = scope && scopeText(stemming)
    if (scope === '' || stemming.length > 0)
      forms.push(`${stemmed}+${stem}`, ...(stem === text ? [] : [stemmed + stem]))
    if (forms.length === 0) return own
    this.budget.take(bytesOf(forms))
    return block(`${scope}UNION `, [own, ...forms.map(form => `${form}(expanded)`)])
  }

  private vector({ field, vector, slot }: VectorQuery, tuning = ''): string {
    const { distances, options } = this.query
    const [parameter] = options.parameters.entries().find(([, value]) => value === vector)!
    const yielded = slot < 0 ? '' : `, yields distance as \`${distances[slot]}\``
    return `\`$${parameter}\` in vector index associated with field @${field.name}${tuning}${yielded}`
  }
}
