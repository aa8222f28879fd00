/*
 * The tools and the pods know INFO only as the types of cli/core/connect/info.ts, which has the fallbacks for
 * Redis, Valkey and earlier releases.
 */
import { lineOf, type Node, type Source, type Violation, walk } from './source.ts'

const PARSER = 'cli/core/connect/info.ts'
/** It completes the text of INFO, which it passes on to shared/health. */
const QUESTION = 'cli/core/deployment/question.ts'

/** Of shared/health/fields.ts. */
const TEXT_READERS = ['parseInfo', 'linesOf', 'listedReplicas', 'keyCount', 'isOurs', 'isSentinel', 'product']
/** The fields of INFO are in snake case, and so are these: of FUNCTION LIST, FT.INFO, migrations and V8. */
const OF_OTHERS = /^(library|index|key|stopwords|slot|target|no_mandatory|space|external|(used_)?heap)_/

export function typedInfo(source: Source): Violation[] {
  const { path, imports, ast } = source
  if (!path.startsWith('cli/') || path === PARSER || path === QUESTION) return []
  const found = imports
    .filter(({ target }) => target === 'shared/health/fields.ts')
    .flatMap(({ names, line }) => names.filter(name => TEXT_READERS.includes(name)).map(name => [line, name]))
  walk(ast, (node, parent) => {
    const name = propertyRead(node, parent) ?? ''
    if (/^[a-z]+(_[a-z\d]+)+$/.test(name) && !OF_OTHERS.test(name)) found.push([lineOf(source, node), name])
    if (node.type === 'MemberExpression' && propertyRead(node.object as Node) === 'raw')
      found.push([lineOf(source, node), `raw.${name}`])
    if (node.value === 'leader') found.push([lineOf(source, node), "'leader'"])
  })
  return found.map(([line, word]) => ({ where: `${path}:${line}`, what: `${word} instead of ${PARSER}` }))
}

/** The name in `a.name`, `a['name']` and `const { name } = a`. */
function propertyRead(node: Node, parent?: Node): string | undefined {
  const isOfPattern = node.type === 'Property' && parent?.type === 'ObjectPattern'
  const key = (isOfPattern ? node.key : node.type === 'MemberExpression' && node.property) as Node | false
  return key ? String(node.computed ? key.value : key.name) : undefined
}
