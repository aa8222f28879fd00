// The package, the chart and the docs name the same version, and the tests know the release before it.
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '../..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const found = (path: string, pattern: RegExp) => [...read(path).matchAll(pattern)].map(match => match[1])
const { version } = JSON.parse(read('package.json'))

test('the lock file, the chart and the manual have the version of the package', () => {
  const lock = JSON.parse(read('package-lock.json'))
  expect([lock.version, lock.packages[''].version]).toEqual([version, version])
  expect(found('helm/holdfast/Chart.yaml', /^(?:version|appVersion): "?([\d.]+)/gm)).toEqual([
    version,
    version,
  ])
  expect(found('docs/upgrading.md', /the manual of release (\d+\.\d+\.\d+)/g)).toEqual([version])
})

test('so has every image, archive and tag in the docs', () => {
  const pages = globSync('**/*.md', { cwd: root, exclude: ['**/node_modules', 'dist*', 'data*'] })
  const named = pages.flatMap(page =>
    found(page, /(?:holdfast[:@-]|`v)(\d+\.\d+\.\d+)/g).map(each => ({ page, each })),
  )
  expect(named).not.toEqual([])
  expect(named.filter(({ each }) => each !== version)).toEqual([])
})

test('the last release is an earlier one, whose files the tests open and from which they upgrade', () => {
  const [, last, commit] = /^\| ([\d.]+) \| ([0-9a-f]{8}) \|$/m.exec(read('docs/upgrading.md'))!
  expect(last.localeCompare(version, 'en', { numeric: true })).toBe(-1)
  expect(read('test/released/build-last.sh')).toContain(commit)
  for (const folder of ['files', 'backups'])
    expect(existsSync(join(root, 'test/released', folder, commit)), folder).toBe(true)
})
