// The generated pages are up to date, and all links lead to something that exists.
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { built } from '../../docs/build.ts'

const root = join(import.meta.dirname, '../..')

test('the generated pages are fresh: else say `npm run docs`', () => {
  for (const [name, text] of built()) {
    const committed = readFileSync(join(root, 'docs', name), 'utf8')
    expect(committed === text, `docs/${name} is fresh`).toBe(true)
  }
})

/** The headings of a page in the form that GitHub uses for links. */
function anchors(page: string): string[] {
  return [...readFileSync(page, 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  )
}

test('every link from one page to another leads to a file, and to a heading of it', () => {
  const files = globSync('**/*.md', { cwd: root, exclude: ['**/node_modules', 'dist*', 'data*'] })
  expect(files).toContain('docs/internals/quorum.md')
  // The links of a template are relative to the place of the generated page.
  const pages = files.filter(file => !file.endsWith('.template.md'))
  const broken = pages.flatMap(page =>
    [...readFileSync(join(root, page), 'utf8').matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)/g)]
      .filter(([, path, anchor]) => {
        const target = path === '' ? join(root, page) : join(root, dirname(page), path!)
        return !existsSync(target) || (anchor !== undefined && !anchors(target).includes(anchor))
      })
      .map(([link]) => `${page}: ${link}`),
  )
  expect(broken).toEqual([])
})
