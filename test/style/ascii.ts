/*
 * Text holds bytes, one per character, and JavaScript's ideas of case and white space damage those above
 * 0x7F. So the source uses shared/bytes/ascii.ts. The topology page is exempt: its text is Unicode.
 * So are the files that decode the words of search indexes, and suggestions.
 */
import { lineOf, type Node, type Source, type Violation, walk } from './source.ts'

const exempt =
  /^(shared\/bytes\/ascii\.ts$|server\/.*\/(text\/unicode|suggestion)\.ts$|sentinel\/control\/page\/)/
const methods = /^(to(Locale)?(Lower|Upper)Case|trim(Start|End|Left|Right)|localeCompare|normalize)$/
/** `\s`, `\S` or a Unicode property, after any number of escaped backslashes. */
const unicodeClass = /(?<!\\)(?:\\\\)*(\\[sSpP])/
/** Objects that have a `trim()` of their own. */
const notText = /^(this|arena)$/

export function asciiOnly(source: Source): Violation[] {
  if (exempt.test(source.path)) return []
  const found: Violation[] = []
  walk(source.ast, node => {
    const word = unicodeMethod(node) ?? unicodePattern(node)
    if (word === undefined) return
    const what = `${word} treats bytes as Latin-1; use shared/bytes/ascii.ts`
    found.push({ where: `${source.path}:${lineOf(source, node)}`, what })
  })
  return found
}

function unicodeMethod(node: Node): string | undefined {
  if (node.type !== 'CallExpression') return undefined
  const callee = node.callee as Node
  if (callee.type !== 'MemberExpression') return undefined
  const name = lastName(callee)
  if (methods.test(name)) return name
  const trimsText = (node.arguments as Node[]).length === 0 && !notText.test(lastName(callee.object as Node))
  return name === 'trim' && trimsText ? name : undefined
}

function unicodePattern(node: Node): string | undefined {
  const patterns: string[] = []
  if (node.regex) patterns.push((node.regex as { pattern: string }).pattern)
  if (node.callee && lastName(node.callee as Node) === 'RegExp') {
    walk(node, part => {
      if (typeof part.value === 'string') patterns.push(part.value)
      if (part.type === 'TemplateElement') patterns.push((part.value as { cooked: string }).cooked)
    })
  }
  return patterns.map(pattern => unicodeClass.exec(pattern)?.[1]).find(Boolean)
}

/** `c` for `a.b.c`. */
function lastName(node: Node): string {
  if (node.type === 'ThisExpression') return 'this'
  return String((node.type === 'MemberExpression' ? (node.property as Node) : node).name ?? '')
}
