/**
 * Generates files of the chart: its README and its defaults from values.yaml and classes.ts, and the
 * directives in its schema. `npm run chart` writes them; a test checks that they are up to date.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { CHANGES } from './classes.ts'
import { withDirectives } from './directives.ts'

const root = join(import.meta.dirname, '..')
const chart = join(root, 'helm/holdfast')

interface Value {
  readonly name: string
  readonly initial: string
  readonly description: string
}

/** The text of every generated file, by its path in the chart. */
export function built(): Map<string, string> {
  const files = new Map<string, string>()
  files.set('README.md', readme())
  files.set('defaults.json', defaults())
  files.set('values.schema.json', withDirectives(readFileSync(join(chart, 'values.schema.json'), 'utf8')))
  return files
}

/** A template cannot read values.yaml. */
function defaults(): string {
  return `${JSON.stringify(parse(readFileSync(join(chart, 'values.yaml'), 'utf8')))}\n`
}

function readme(): string {
  const values = readValues(readFileSync(join(chart, 'values.yaml'), 'utf8'))
  const cell = (text: string) => text.replaceAll('|', '\\|')
  const classOf = (name: string): string => CHANGES.find(each => each.name === name)?.class ?? '?'
  const rows = values.map(
    ({ name, initial, description }) =>
      `| \`${name}\` | \`${cell(initial)}\` | ${classOf(name)} | ${cell(description)} |`,
  )
  const text = readFileSync(join(root, 'helm/README.template.md'), 'utf8')
  return text.replace(
    '<!-- values -->',
    ['| value | default | a change is | what it is |', '|---|---|---|---|', ...rows].join('\n'),
  )
}

/**
 * The values with their descriptions, which are comments that begin with `# --`. The description of a group
 * also applies to those of its values that have none.
 */
export function readValues(yaml: string): Value[] {
  const values: Value[] = []
  const path: { indent: number; name: string; description: string }[] = []
  let comment: string[] | null = null
  const lines = yaml.split('\n')
  for (const [at, line] of lines.entries()) {
    const said = /^\s*# (--)?\s?(.*)$/.exec(line)
    if (said !== null) {
      if (said[1] !== undefined) comment = [said[2]!]
      else comment?.push(said[2]!)
      continue
    }
    const entry = /^(\s*)([A-Za-z][\w./-]*):(?:\s+(.*))?$/.exec(line)
    if (entry === null) continue
    const [, space, name, initial = ''] = entry as unknown as [string, string, string, string | undefined]
    while (path.length > 0 && path.at(-1)!.indent >= space.length) path.pop()
    const description = comment === null ? (path.at(-1)?.description ?? '') : comment.join(' ').trim()
    comment = null
    path.push({ indent: space.length, name, description })
    const next = lines[at + 1] ?? ''
    const branch = initial === '' && /^\s/.test(next) && next.search(/\S/) > space.length
    if (!branch) values.push({ name: path.map(each => each.name).join('.'), initial, description })
  }
  return values
}

function write(): void {
  const files = built()
  for (const [path, text] of files) writeFileSync(join(chart, path), text)
  console.log(`${files.size} files of the chart are made.`)
}

if (import.meta.main) write()
