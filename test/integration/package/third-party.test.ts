/* What ships of others: the bundled packages with their licences. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from './processes.ts'

const read = (...path: string[]) => readFileSync(join(root, ...path), 'utf8')
const entries = read('dist/THIRD-PARTY-LICENSES').split(`\n${'-'.repeat(80)}\n\n`)

test('every package that a source map names is listed, in that version', () => {
  const earlier = read('dist/.npmignore').split('\n')
  const maps = globSync('*/*.map', { cwd: join(root, 'dist') }).filter(map => !earlier.includes(`/${map}`))
  const sources: string[] = maps.flatMap(map => JSON.parse(read('dist', map)).sources)
  const directories = new Set(
    sources.flatMap(path => /(node_modules\/(@[^/]+\/)?[^/]+\/)+/.exec(path)?.[0] ?? []),
  )
  expect(directories).toContain('node_modules/re2js/')
  const listed = entries.map(entry => entry.split(' (')[0])
  for (const directory of directories) {
    const { name, version } = JSON.parse(read(directory, 'package.json'))
    expect(listed).toContain(`${name} ${version}`)
  }
})

test("so are those of threads, of the pages, and inside another package's bundle, all with their terms", () => {
  const names = ['re2js', 'snowball-stemmers', 'double-metaphone', 'preact', 'uplot', 'minimatch']
  expect(entries.map(entry => entry.split(' ')[0])).toEqual(expect.arrayContaining(names))
  for (const entry of entries) expect(entry).toMatch(/warrant/i)
})
