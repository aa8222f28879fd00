// All cases of the sweep, and their selection.
import { type Case, commandsOf, nameOf, type Suite } from './case.ts'
import { collectionSuites } from './cases/collections.ts'
import { keySuites } from './cases/keys.ts'
import { stringSuites } from './cases/strings.ts'

export const suites: Suite[] = [...stringSuites, ...collectionSuites, ...keySuites]

/** By `all`, `@group`, a command, or a piece of the case's name with `+` for each space. */
function isCalled(each: Case, { group }: Suite, word: string): boolean {
  if (word.includes('+')) return nameOf(each).toLowerCase().replaceAll(' ', '+').includes(word)
  return word === 'all' || word === `@${group}` || commandsOf(each).includes(word)
}

export function selectSuites(words: readonly string[]): Suite[] {
  return suites
    .map(suite => ({
      ...suite,
      cases: suite.cases.filter(each => words.some(w => isCalled(each, suite, w))),
    }))
    .filter(suite => suite.cases.length > 0)
}
