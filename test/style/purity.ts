/*
 * The law of the house: only cli/ and the io/ and control/ directories touch the world, and main.ts and
 * boot.ts connect the parts.
 *
 * All other code is synchronous and deterministic; these rules list the names that it must not use.
 */
import { lineOf, type Node, type Source, type Violation, walk } from './source.ts'

const asynchronous = ['Promise', 'PromiseLike', 'AsyncIterable', 'AsyncGenerator', 'AsyncIterator', 'Awaited']
const timers = [
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'clearTimeout',
  'clearInterval',
]
const world = [
  'process',
  'performance',
  'console',
  'crypto',
  'fetch',
  'Worker',
  'MessageChannel',
  'globalThis',
]
const bannedNames = new Set([...asynchronous, ...timers, ...world])
const bannedMembers = new Set(['Date.now', 'Math.random'])

export function touchesTheWorld(path: string): boolean {
  const directories = path.split('/').slice(0, -1)
  if (directories[0] === 'cli' || directories.includes('io') || directories.includes('control')) return true
  return /^(server|sentinel|proxy)\/(main|boot)\.ts$/.test(path)
}

export function purity(source: Source): Violation[] {
  if (touchesTheWorld(source.path)) return []
  const found: Violation[] = importViolations(source)
  const own = declaredNames(source.ast)
  walk(source.ast, (node, parent, field) => {
    const word = bannedSyntax(node) ?? bannedReference(node, parent, field, own)
    if (word) {
      found.push({ where: `${source.path}:${lineOf(source, node)}`, what: `${word} in a pure file` })
    }
  })
  return found
}

const jobs =
  /^cli\/(core\/(?!io\/|local\/|pod\/|output\/hints)|jobs\/(?!import\/|drill\/)|commands\/(?!pod|memory-guard))/
const outsidePorts =
  /node:(timers|dns)|\b(Date|performance)\.now|new Date\(\)|\bset(Timeout|Interval)\(|\bprocess\.(env|std)\w*/

/** The simulation runs the tools, and could not repeat one that had its own time or terminal. */
export function toolsUsePorts({ path, text }: Source): Violation[] {
  if (!jobs.test(path)) return []
  return text.split('\n').flatMap((line, at) => {
    const [word] = outsidePorts.exec(line) ?? []
    return word ? [{ where: `${path}:${at + 1}`, what: `${word} instead of cli/core/io/ports.ts` }] : []
  })
}

function importViolations(source: Source): Violation[] {
  const found: Violation[] = []
  for (const { specifier, target, names, line } of source.imports) {
    const where = `${source.path}:${line}`
    if (target !== undefined) {
      if (touchesTheWorld(target)) found.push({ where, what: `a pure file imports ${target}` })
    } else if (!allowedPackage(specifier, names)) {
      found.push({ where, what: `a pure file imports ${specifier}` })
    }
  }
  return found
}

/** Buffers, digests and decompression only compute; any other package may have side effects. */
function allowedPackage(specifier: string, names: string[]): boolean {
  if (specifier === 'node:buffer') return true
  const pure = { 'node:crypto': ['createHash'], 'node:zlib': ['crc32', 'createZstdDecompress'] }[specifier]
  return names.length > 0 && names.every(name => pure?.includes(name))
}

function bannedSyntax(node: Node): string | undefined {
  if (node.async === true) return 'async'
  if (node.type === 'AwaitExpression' || (node.type === 'ForOfStatement' && node.await)) return 'await'
  if (node.type === 'ImportExpression') return 'import()'
  if (node.type === 'CallExpression' && nameOf(node.callee) === 'Date') return 'Date()'
  if (node.type === 'NewExpression' && nameOf(node.callee) === 'Date') {
    return (node.arguments as Node[]).length === 0 ? 'new Date()' : undefined
  }
  if (node.type !== 'MemberExpression') return undefined
  const member = `${nameOf(node.object)}.${node.computed ? literalOf(node.property) : nameOf(node.property)}`
  return bannedMembers.has(member) ? member : undefined
}

/** A banned name that is used as a variable or a type; `job.process` and `{ process: 1 }` are only labels. */
function bannedReference(
  node: Node,
  parent: Node | undefined,
  field: string,
  own: Set<string>,
): string | undefined {
  const name = nameOf(node)
  if (name === undefined || !bannedNames.has(name) || own.has(name)) return undefined
  const label = (field === 'property' || field === 'key') && parent?.computed !== true
  const shorthand = parent?.type === 'Property' && parent.shorthand === true
  return label && !shorthand ? undefined : name
}

/** Names that the file declares itself: a parameter called `process` is not Node's. */
function declaredNames(ast: Node): Set<string> {
  const own = new Set<string>()
  walk(ast, (node, parent, field) => {
    const name = nameOf(node)
    if (name === undefined || !parent) return
    const binds =
      field === 'params' ||
      (field === 'id' && /Declar|Expression/.test(parent.type)) ||
      (field === 'local' && parent.type.startsWith('Import'))
    if (binds) own.add(name)
  })
  return own
}

function nameOf(node: unknown): string | undefined {
  const { type, name } = (node ?? {}) as Partial<Node>
  return type === 'Identifier' ? (name as string) : undefined
}

function literalOf(node: unknown): unknown {
  return (node as Node).value
}
