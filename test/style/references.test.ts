/* The rule of references.ts, on the server and on examples. */
import { mkdirSync, mkdtempDisposableSync, realpathSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { misusedReferences } from './references.ts'

test('references are not used as numbers', () => {
  expect(misusedReferences(join(import.meta.dirname, '../..'), 'server')).toEqual([])
})

const table = `
  declare function segmentIndex(ref: number): number
  export function load(where: number) { return segmentIndex(where) }
  export class Table {
    last = 0
    find() { const hit = [1][0]!; load(hit); this.last = hit; return hit }
  }`

test('the rule follows references through calls, properties and files, and leaves other numbers alone', () => {
  const wrong = [
    'function check(n: number) { return n <= 0 }; check(size ? found : -1)',
    '0 < table.find()',
    'const { last: renamed } = table; renamed >> 9',
    'new Set().add(found >>> 0)',
    'Math.max(found, 0)',
    'found >>> 17',
    'found & 0x1ffff',
    'load(found + 8)',
    'load(view.getUint32(0))',
    'load(Math.floor(size / 64))',
  ]
  const right = [
    'found === -1',
    'size > 0',
    'load(found) > 0',
    'void ((found >>> 0) * 64)',
    'load((size / 64) | 0)',
  ]
  const names = `import { load, Table } from './table'
    var table = new Table(), found = table.find(), size = 1, view: DataView`
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-references-'))
  const root = realpathSync(folder.path)
  mkdirSync(join(root, 'server'))
  writeFileSync(join(root, 'tsconfig.json'), '{ "compilerOptions": { "lib": ["es2015"] } }')
  writeFileSync(join(root, 'server/table.ts'), table)
  writeFileSync(join(root, 'server/use.ts'), [...wrong, ...right, names].join('\n'))
  const found = misusedReferences(root, 'server').map(({ where }) => where)
  expect(found).toEqual(wrong.map((_, i) => `server/use.ts:${i + 1}`))
})
