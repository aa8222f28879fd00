/* The tables of test/rules/areas fit the code and the manual. `make test SUITE=rules` runs their scenarios. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT, RULES, type Rule, switchedOff } from '../rules/rules.ts'
import { OF_THE_SIMULATOR, SUPERSEDED } from '../rules/unswitched.ts'

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

test('every edit applies, and every scenario has its file', () => {
  for (const rule of RULES.values()) {
    for (const [file] of rule.off) expect.soft(() => switchedOff(rule, file, read(file))).not.toThrow()
    expect.soft(existsSync(join(ROOT, 'test', rule.scenario[0])), rule.scenario[0]).toBe(true)
  }
})

test('an edit needs exactly one place, however that is formatted', () => {
  const rule: Rule = { name: 'r', off: [['f', 'a && b', '$&']], scenario: ['', ''], fails: /./ }
  expect(switchedOff(rule, 'f', '(a &&\n  b)')).toBe('($&)')
  expect(() => switchedOff(rule, 'f', 'a || b')).toThrow('f has 0 times')
  expect(() => switchedOff(rule, 'f', 'a && b, a && b')).toThrow('f has 2 times')
})

test.each(['quorum', 'proxy', 'members'])('each numbered rule of docs/internals/%s.md has a switch', area => {
  const sentences = [...read(`docs/internals/${area}.md`).matchAll(/^\d+\. \*\*(.)([^*]+?)\.?\*\*/gm)]
  const ids = sentences.map(([, first, rest]) => `${first!.toLowerCase()}${rest!.replace(/\s+/g, ' ')}`)
  expect(ids.length).toBeGreaterThan(0)
  expect(ids.filter(id => !RULES.values().some(({ name }) => name === id))).toEqual([])
})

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
