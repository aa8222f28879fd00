/** The options HIGHLIGHT and SUMMARIZE of FT.SEARCH. Each may come several times, for different fields. */
import { quoted, SearchError } from '../error.ts'
import { type Definition, fieldNamed } from '../schema/definition.ts'
import type { Words } from '../words.ts'

export type Tags = readonly [open: string, close: string]

export interface Summary {
  fragments: number
  /** About how many words a fragment has besides those that match. */
  context: number
  separator: string
}

/** By the name of a field; null stands for all others. */
export class Highlighting {
  readonly tags = new Map<string | null, Tags>()
  readonly summaries = new Map<string | null, Summary>()
  /** The fields that FIELDS has named. */
  readonly named = new Set<string>()

  get isWanted(): boolean {
    return this.tags.size + this.summaries.size > 0
  }

  /** Takes the next option if it is one of these. @throws SearchError */
  read(words: Words, definition: Definition): boolean {
    const option = words.peek()
    if (!words.take('HIGHLIGHT') && !words.take('SUMMARIZE')) return false
    if (definition.on === 'JSON')
      throw new SearchError('HIGHLIGHT/SUMMARIZE is not supported with JSON indexes')
    if (definition.hints.includes('NOHL'))
      throw new SearchError('Cannot use HIGHLIGHT/SUMMARIZE because the index has NOOFFSETS or NOHL')
    // Errors name the option, not its parts.
    const takes = (part: string): boolean => words.peek() === part && words.text() !== ''
    const names = takes('FIELDS') ? words.list() : []
    for (const name of names) {
      if (fieldNamed(definition, name) === undefined)
        throw new SearchError(`No such property ${quoted(name)}`)
      this.named.add(name)
    }
    const targets = names.length === 0 ? [null] : names
    if (option === 'HIGHLIGHT') {
      const tags: Tags = takes('TAGS') ? [words.text(), words.text()] : ['<b>', '</b>']
      for (const name of targets) this.tags.set(name, tags)
      return true
    }
    const summary = { fragments: 3, context: 20, separator: '... ' }
    for (const name of targets) this.summaries.set(name, summary)
    for (;;) {
      if (takes('FRAGS')) summary.fragments = words.count()
      else if (takes('LEN')) summary.context = words.count()
      else if (takes('SEPARATOR')) summary.separator = words.text()
      else return true
    }
  }
}
