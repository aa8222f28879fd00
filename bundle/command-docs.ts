/**
 * Moves the documentation of the server's commands out of its main file, into a part that COMMAND DOCS and
 * HELP load. A definition keeps only `docs`, the index of its entry there.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Plugin } from 'rolldown'
import { type ESTree, parseSync, Visitor } from 'rolldown/utils'

/** The ID of that part. */
const COMMAND_DOCS = '\0command-docs'

const FIELDS = ['summary', 'complexity', 'since', 'syntax', 'usage', 'details', 'history']

/** @param atOnce the mark of an `import()` that is to become a `require` */
export function commandDocs(root: string, atOnce: string): Plugin {
  const entries: string[] = []
  const modules = new Map<string, string>()
  // Not as the bundler meets them: that order differs between builds.
  for (const source of globSync('{server,shared}/commands/**/*.ts', { cwd: root }).sort()) {
    const path = join(root, source)
    modules.set(path, takeDocs(path, entries))
  }
  modules.set(COMMAND_DOCS, `export const entries = [${entries.join(',\n')}]`)
  modules.set(
    join(root, 'shared/command/with-docs.ts'),
    `import { lazyModule } from '../../shared/io/lazy-module.ts'
    const load = lazyModule(() => ${atOnce}(import(${JSON.stringify(COMMAND_DOCS)})))
    export const withDocs = definition => ({ ...load().entries[definition.docs], ...definition })`,
  )
  return {
    name: 'command-docs',
    resolveId: specifier => (specifier === COMMAND_DOCS ? specifier : null),
    load: id => modules.get(id),
  }
}

/** Adds to `entries`, and returns the rest of the code. None of that moves, so no map is needed. */
function takeDocs(path: string, entries: string[]): string {
  let code = readFileSync(path, 'utf8')
  new Visitor({
    ObjectExpression({ properties, end }) {
      // What is spread into a definition would override its own entry.
      if (!properties.every(each => each.type === 'Property')) return
      const taken = properties.filter(each => FIELDS.includes(nameOf(each)) && isText(each.value))
      const summary = taken.find(each => nameOf(each) === 'summary')
      if (summary === undefined || !properties.some(each => nameOf(each) === 'arity')) return
      const index = entries.push(`{${taken.map(each => code.slice(each.start, each.end)).join()}}`) - 1
      for (const each of taken) {
        const next = properties[properties.indexOf(each) + 1]?.start ?? end - 1
        code = overwrite(code, each.start, next, each === summary ? `docs:${index},` : '')
      }
    },
  }).visit(parseSync(path, code).program)
  return code
}

function nameOf({ key }: ESTree.ObjectProperty | ESTree.ObjectMethodProperty): string {
  return key.type === 'Identifier' ? key.name : ''
}

/** Whether it consists of literals, and so means the same in another module. */
function isText(node: ESTree.Node | null): boolean {
  if (node?.type === 'BinaryExpression') return isText(node.left) && isText(node.right)
  return node?.type === 'ArrayExpression' ? node.elements.every(isText) : node?.type === 'Literal'
}

/** Replaces a range by `text` and spaces, and keeps its line ends. */
function overwrite(code: string, start: number, end: number, text: string): string {
  const blank = code.slice(start, end).replace(/./g, ' ')
  return code.slice(0, start) + blank.replace(/ */, line => text.padEnd(line.length)) + code.slice(end)
}
