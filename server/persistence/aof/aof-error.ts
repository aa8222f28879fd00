/** Why a file of an append only file cannot be loaded. */
import type { RdbError } from '../../rdb/rdb-error.ts'

/** A file that cannot be loaded: what is wrong, and where. */
export class AofError extends Error {
  /** Whether the cause is a key of a type that this server lacks. */
  isUnsupported = false
  /** How to undo the damage, if that is possible without loss. */
  remedy: string | null = null
  readonly offset: number
  /** The error in its RDB image; null when the error is in the commands. */
  readonly image: RdbError | null
  /** redis-server's log line for a file of this name. */
  readonly lastWords: (name: string) => string

  constructor(
    reason: string,
    offset: number,
    lastWords: (name: string) => string = badFormat,
    image: RdbError | null = null,
  ) {
    super(reason)
    this.offset = offset
    this.lastWords = lastWords
    this.image = image
  }

  /** Whether the bytes are wrong, as opposed to a sound command that this server cannot run. */
  get isDamage(): boolean {
    return this.lastWords === badFormat
  }
}

export function badFormat(name: string): string {
  return (
    `Bad file format reading the append only file ${name}: make a backup of your AOF file, then use ` +
    'holdfast check --fix <filename.manifest>'
  )
}
