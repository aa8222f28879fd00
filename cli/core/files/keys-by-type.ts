/** Counts keys by the name of their type, and remembers the first few of each. */
import { count } from '../output/output.ts'

const NAMED_MAX = 5
/** A damaged file can name any number of types. */
const TYPES_MAX = 64

export class KeysByType {
  private readonly byType = new Map<string, { keys: number; names: string[] }>()

  /** @param key its name as it is printed */
  add(type: string, key: string, db: number): void {
    const { byType } = this
    const name = byType.has(type) || byType.size < TYPES_MAX ? type : 'other'
    const found = byType.get(name) ?? { keys: 0, names: [] }
    byType.set(name, found)
    if (found.keys++ < NAMED_MAX) found.names.push(db === 0 ? key : `${key} in database ${db}`)
  }

  /** For each type: `2 keys of type graphdata ("a", "b")`. */
  describe(preposition = 'of type '): string[] {
    return [...this.byType].map(([type, { keys, names }]) => {
      const more = keys > names.length ? ', ...' : ''
      return `${count(keys, 'key')} ${preposition}${type} (${names.join(', ')}${more})`
    })
  }
}
