// The comparison of `make bench` runs from its command line to its tables. No figure is looked at.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { hasOracles } from '../../support/oracles.ts'
import { node } from '../../support/programs.ts'

test.skipIf(!hasOracles)('two rows, as an appliance', async () => {
  const main = ['--import', './shared/io/typescript-modules.ts', 'test/benchmark/main.ts']
  const args = '--rows lpop-p16,get-p1 --setup appliance --keys 1000 --scale 0.01 --rounds 1'.split(' ')
  const cwd = join(import.meta.dirname, '../../..')
  const { stdout, stderr } = await promisify(execFile)(node, [...main, ...args], { cwd })
  expect(stderr).toMatch(/^2\/2 after \d+ s: get-p1, appliance$/m)
  const text = stdout.replace(/ +/g, ' ')
  expect(text).toContain(
    '| row | Holdfast | Valkey 9.1 | Redis 8.8 | floor | ratio | control | bar | verdict |',
  )
  expect(text).toMatch(
    /^\| LPOP, pipeline 16 (\| (\*?\d[^|]+|too noisy )){6}\| <= 0.8 \| too few rounds \|$/m,
  )
  expect(text).toMatch(/^\| GET (\| (\*?\d[^|]+|too noisy )){6}\| <= 1.1 \| too few rounds \|$/m)
})
