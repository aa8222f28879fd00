/** The error for a request that cannot be served, and the texts that clients compare. */

/** Its message is the reply. As in Redis, most have no code before their words. */
export class SearchError extends Error {}

/** A value that keeps its document out of an index. */
export class UnfitValue extends SearchError {
  /** Its number in the schema. */
  readonly field: number

  constructor(field: number, message: string) {
    super(message)
    this.field = field
  }
}

/** For what Redis has and we lack. */
export function notBuilt(what: string): SearchError {
  return new SearchError(`ERR ${what} is not supported`)
}

/** A word of a request, short enough to repeat it in an error. */
export function quoted(word: string): string {
  return `\`${word.slice(0, 128)}\``
}
