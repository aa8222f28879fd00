/** The attributes that follow a clause, as in `=>{$weight: 2; $slop: 1}`. Each must be used. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { quoted, SearchError } from '../error.ts'
import { numberOf } from '../words.ts'
import type { Scanner } from './scanner.ts'

const OPENING = /[\0- ]*=>[\0- ]*\{/y
const NUMERAL = /[-+]?[\d.]+(?:e[-+]?\d+)?(?![\w\\])/iy

export class Attributes {
  private readonly values = new Map<string, string>()

  get isEmpty(): boolean {
    return this.values.size === 0
  }

  /** Reads all that come next. */
  read(scanner: Scanner): this {
    while (scanner.match(OPENING) !== null) {
      while (scanner.skipBlanks().take('$')) {
        const name = scanner.word()
        scanner.expect(':')
        this.readValue(name, scanner)
        if (!scanner.skipBlanks().take(';')) break
      }
      scanner.expect('}')
    }
    return this
  }

  readValue(name: string, scanner: Scanner): void {
    this.values.set(lowerCase(name), scanner.skipBlanks().match(NUMERAL) ?? scanner.value())
  }

  text(name: string): string | undefined {
    const value = this.values.get(name)
    this.values.delete(name)
    if (value === '') throw invalid(name, value)
    return value
  }

  number(name: string, least: number, most: number = Number.MAX_SAFE_INTEGER): number | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    const number = numberOf(text)
    if (number >= least && number <= most) return number
    throw invalid(name, text)
  }

  flag(name: string): boolean | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    if (!/^(true|false|1|0)$/i.test(text)) throw invalid(name, text)
    return /^[t1]/i.test(text)
  }

  /** Refuses those that were not asked for. */
  end(): void {
    for (const name of this.values.keys())
      throw new SearchError(`Invalid attribute ${name.slice(0, 128)} at this place`)
  }
}

function invalid(name: string, text: string): SearchError {
  return new SearchError(`Invalid value (${text.slice(0, 128)}) for ${quoted(name)}`)
}
