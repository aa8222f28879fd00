/* The tables of test/rules/areas fit the code and the manual. `make test SUITE=rules` runs their scenarios. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInThisContext } from 'node:vm'
import { expect, test } from 'vitest'
import { EDITED_FILES, ROOT, RULES, type Rule, switchedOff } from '../rules/rules.ts'
import { without, withSwitches } from '../rules/switches.ts'
import { OF_THE_SIMULATOR, SUPERSEDED } from '../rules/unswitched.ts'

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

test('every edit applies, and every scenario has its file', () => {
  for (const file of EDITED_FILES) expect.soft(() => withSwitches(file, read(file))).not.toThrow()
  for (const rule of RULES.values()) {
    expect.soft(existsSync(join(ROOT, 'test', rule.scenario[0])), rule.scenario[0]).toBe(true)
  }
})

test('an edit needs exactly one place, however that is formatted', () => {
  const rule: Rule = { name: 'r', off: [['f', 'a && b', '$&']], scenario: ['', ''], fails: /./ }
  expect(switchedOff(rule, 'f', '(a &&\n  b)')).toBe('($&)')
  expect(() => switchedOff(rule, 'f', 'a || b')).toThrow('f has 0 times')
  expect(() => switchedOff(rule, 'f', 'a && b, a && b')).toThrow('f has 2 times')
})

test('a switch changes only its own edits, and only while its rule is off', async () => {
  const [a, b] = RULES.keys()
  const source = 'const é = 1, f = () => ({ n: 2 }); () => { return [é, f().n, 3, 4] }'
  const rule = (...numbers: number[]) => ({ name: 'r', off: numbers.map(n => ['f', `${n}`, '0']) })
  const run = runInThisContext(
    withSwitches(
      'f',
      `{${source}}`,
      new Map([
        [a, rule(2, 3)],
        [b, rule(4)],
      ]),
    ),
  )
  expect([await without(a, run), await without(b, run), run()].map(String)).toEqual([
    '1,0,0,4',
    '1,2,3,0',
    '1,2,3,4',
  ])
  expect(() => withSwitches('f', source, new Map([[a, rule(1)]]))).toThrow('outside the body')
})

test.each(['quorum', 'proxy', 'resends', 'members', 'shards'])(
  'each numbered rule of docs/internals/%s.md has a switch',
  area => {
    const sentences = [...read(`docs/internals/${area}.md`).matchAll(/^\d+\. \*\*(.)([^*]+?)\.?\*\*/gm)]
    const ids = sentences.map(([, first, rest]) => `${first!.toLowerCase()}${rest!.replace(/\s+/g, ' ')}`)
    expect(ids.length).toBeGreaterThan(0)
    expect(ids.filter(id => !RULES.values().some(({ name }) => name === id))).toEqual([])
  },
)

test('each pinned find has a switch of its name, or a reason in test/rules/unswitched.ts', () => {
  const names = [...RULES.values()].map(({ name }) => name)
  const excused = [...Object.values(SUPERSEDED).flat(), ...OF_THE_SIMULATOR]
  const files = globSync('test/simulation/**/*finds.test.ts', { cwd: ROOT })
  const finds = files.flatMap(file =>
    [...read(file).matchAll(/^ {2}\[\s*(['"])(.+?)\1,/gm)].map(match => match[2]!),
  )
  expect(finds.filter(title => !names.includes(title)).sort()).toEqual(excused.sort())
  expect(Object.keys(SUPERSEDED).filter(name => !names.includes(name))).toEqual([])
})
