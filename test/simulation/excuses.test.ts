/* The judge allows nothing that the manual does not. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { EXCUSES, STEPS } from './checkers/excuses.ts'

test.each([
  [['guarantees.md', 'migration.md'], EXCUSES],
  [['runbook.md'], STEPS],
])('%j: the sentences that the judge relies on are there', (pages, sentences) => {
  const read = (page: string) => readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8')
  const text = pages.map(read).join(' ').replace(/\s+/g, ' ')
  expect(Object.values(sentences).filter(sentence => !text.includes(sentence))).toEqual([])
})
