/* The judge allows nothing that the manual does not. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { EXCUSES, STEPS } from './checkers/excuses.ts'

test.each([
  ['guarantees.md', EXCUSES],
  ['runbook.md', STEPS],
])('%s has the sentences that the judge relies on', (page, sentences) => {
  const text = readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8').replace(/\s+/g, ' ')
  expect(Object.values(sentences).filter(sentence => !text.includes(sentence))).toEqual([])
})
