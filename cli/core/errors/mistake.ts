/* How a subcommand fails: with one plain sentence on stderr and an exit code. */
import { systemReason } from '../../../shared/io/disk/config-files.ts'

/** Something that the user can put right. The message is a whole sentence that names the cause. */
export class Mistake extends Error {
  readonly exitCode: number

  constructor(sentence: string, exitCode = 1) {
    super(sentence)
    this.exitCode = exitCode
  }
}

/** Any error as the user reads it: without a stack trace. */
export function asMistake(error: unknown): Mistake {
  if (error instanceof Mistake) return error
  const { path } = error as NodeJS.ErrnoException
  const what = path === undefined ? 'This does not work' : `${path} cannot be used`
  return new Mistake(`${what}: ${systemReason(error).replace(/\.$/, '')}.`)
}
