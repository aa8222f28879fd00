/** Which column of a row holds which property, while a request is read. Each GROUPBY begins new columns. */
import { quoted, SearchError } from '../error.ts'

const COLUMNS_MAX = 1024

export class Columns {
  /** The properties of the reply, in its order. */
  readonly byName = new Map<string, number>()
  count = 0
  private readonly supply: (name: string) => number | undefined

  /** `supply` may have a column for a property that is asked for and that no stage has made. */
  constructor(supply: (name: string) => number | undefined = () => undefined) {
    this.supply = supply
  }

  /** A new column. It hides an earlier one of that name from the later stages and from the reply. */
  add(name: string | null): number {
    if (this.count === COLUMNS_MAX)
      throw new SearchError(`ERR A row may have at most ${COLUMNS_MAX} properties`)
    if (name !== null) this.byName.set(name, this.count)
    return this.count++
  }

  /** A new column whose name must be new too. */
  addOnce(name: string): number {
    if (this.byName.has(name)) throw new SearchError(`Property ${quoted(name)} specified more than once`)
    return this.add(name)
  }

  /** `missing` makes the error of a quoted name. */
  find(
    name: string,
    missing = (name: string): string => `Property ${name} not loaded nor in schema`,
  ): number {
    const column = this.byName.get(name) ?? this.supply(name)
    if (column === undefined) throw new SearchError(missing(quoted(name)))
    this.byName.set(name, column)
    return column
  }
}
