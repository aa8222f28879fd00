/** What depends on a text's language: stop words, stems and sounds. */
import { lowerCase, wordsOf } from '../../../shared/bytes/ascii.ts'
import { notBuilt, quoted, SearchError } from '../error.ts'
import type { Words } from '../words.ts'
import { decoded, encoded } from './unicode.ts'

/** The libraries, which take and give Unicode text. */
export interface Languages {
  stem(word: string, language: string): string
  /** The first code of Double Metaphone. */
  sound(word: string): string
}

const LANGUAGES = wordsOf(`arabic armenian basque catalan danish dutch english finnish french german hungarian
  irish italian norwegian portuguese romanian russian spanish swedish tamil turkish`)
/** Redis has stemmers for these. A document that names one is indexed without stems. */
const NOT_BUILT = wordsOf('chinese greek hindi indonesian lithuanian nepali serbian tagalog yiddish')
const WITHOUT_STEMS = 'none'

export const STOP_WORDS: ReadonlySet<string> = new Set(
  wordsOf(`a an and are as at be but by for if in into is it no not of on or such that the their then there
    these they this to was will with`),
)

/** In bytes. As in Redis, shorter words have no stem or sound; longer ones belong to no language. */
const STEMMED_MIN = 4
const SOUNDED_MIN = 3
const WORD_MAX = 128

export function readLanguage(words: Words): string {
  const language = lowerCase(words.text())
  if (NOT_BUILT.includes(language)) throw notBuilt(`The language ${quoted(language)}`)
  if (languageNamed(language) === null) throw new SearchError('Invalid language')
  return language
}

/** For a document that names its language; null if that is none. */
export function languageNamed(name: string): string | null {
  const language = lowerCase(name.slice(0, WORD_MAX))
  if (NOT_BUILT.includes(language)) return WITHOUT_STEMS
  return LANGUAGES.find(each => each === language) ?? null
}

/** Loads the libraries at the first word that needs them. */
export class Linguist {
  private readonly load: () => Languages

  constructor(load: () => Languages) {
    this.load = load
  }

  /** A word of fewer than `least` bytes is its own stem. */
  stem(word: string, language: string, least: number = STEMMED_MIN): string {
    if (word.length < least || word.length > WORD_MAX || language === WITHOUT_STEMS) return word
    return encoded(this.load().stem(decoded(word), language))
  }

  /** '' for none. */
  sound(word: string): string {
    return word.length < SOUNDED_MIN || word.length > WORD_MAX ? '' : this.load().sound(decoded(word))
  }
}
