/** A clause of FT.HYBRID such as `KNN 4 K 10 EF_RUNTIME 50`: a count of words, which are names and values. */
import { quoted, SearchError } from '../error.ts'
import { numberOf, type Words } from '../words.ts'

export function isPositiveInteger(n: number): boolean {
  return Number.isSafeInteger(n) && n > 0
}

export class Clause<const Name extends string> {
  readonly values = new Map<Name, string>()

  /** After the clause's keyword. */
  constructor(words: Words, keyword: string, names: readonly Name[]) {
    if (!/^\d+$/.test(words.peek()))
      throw new SearchError(`Invalid argument count: expected an unsigned integer after ${keyword}`)
    const count = words.count()
    if (count % 2 !== 0) throw new SearchError(`Invalid argument count: ${keyword} takes pairs of words`)
    for (let n = 0; n < count; n += 2) {
      if (words.done) throw new SearchError(`Expected arguments ${count}, but ${n} were provided`)
      const name = words.peek() as Name
      if (!names.includes(name)) throw new SearchError(`${words.unknown().message} in ${keyword}`)
      if (this.values.has(name)) throw new SearchError(`Duplicate ${name} argument`)
      words.keyword()
      this.values.set(name, words.text())
    }
  }

  number(name: Name, isValid: (n: number) => boolean, label: string = name): number | undefined {
    const text = this.values.get(name)
    if (text === undefined) return undefined
    if (isValid(numberOf(text))) return numberOf(text)
    throw new SearchError(`Invalid ${label} value ${quoted(text)}`)
  }

  lacks(name: Name): never {
    throw new SearchError(`Missing required argument ${name}`)
  }
}
