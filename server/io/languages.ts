/** The libraries for stems and sounds. */
import { doubleMetaphone } from 'double-metaphone'
// @ts-expect-error The package has no types.
import snowball from 'snowball-stemmers'
import type { Languages } from '../search/text/language.ts'

const stemmers = new Map<string, { stem(word: string): string }>()

export const languages: Languages = {
  stem(word, language) {
    if (!stemmers.has(language)) stemmers.set(language, snowball.newStemmer(language))
    return stemmers.get(language)!.stem(word)
  },
  sound: word => doubleMetaphone(word)[0],
}
