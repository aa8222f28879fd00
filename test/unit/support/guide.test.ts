/* The comparison of a command's output with a guide. */
import { expect, test } from 'vitest'
import { isShown, pageOf, stepsOf } from '../../support/guide.ts'

const shown = '\nprimary  127.0.0.1:6379  up (...)\n...\n0 lost\n'

test.each([
  ['primary 127.0.0.1:7001 up (1 key)\r\n\x1b[32m0 lost\x1b[0m\r\n', true],
  ['primary 127.0.0.1:6379 up ()\n\none\ntwo\n0 lost', true],
  ['primary 127.0.0.1:6379 down ()\n0 lost', false],
  ['primary 127.0.0.1:6379 up ()\n10 lost', false],
  ['primary 127.0.0.1:6379 up ()\n0 lost\nan error', false],
  ['', false],
])('%j: %s', (output, expected) => {
  expect(isShown({ command: '', shown }, output)).toBe(expected)
})

test('a command without output is shown without any', () => {
  const step = stepsOf('docs/getting-started.md').find(({ command }) => command.startsWith('kill'))!
  expect([isShown(step, ''), isShown(step, 'No such process')]).toEqual([true, false])
})

test("the README's way through the manual has 12,000 words at most", () => {
  const way = pageOf('README.md')
    .match(/^\d\. .*/gm)!
    .join()
  const pages = [...way.matchAll(/\]\((docs[^)#]*)/g)].map(([, path]) => path!)
  expect(pages).toHaveLength(6)
  const text = ['README.md', ...pages].map(page => pageOf(page).split('\n## Using this page')[0]).join(' ')
  expect(text.match(/\S+/g)!.length).toBeLessThanOrEqual(12_000)
})
