/** From the text of a chunk to a function. */
import { spend } from '../runtime/machine.ts'
import { beforeZero } from '../runtime/text-builder.ts'
import { Lexer, shownName, TOKEN_BYTES } from '../syntax/lexer.ts'
import { parse } from '../syntax/parser.ts'
import type { Chunk } from './emitter.ts'
import { Prototype } from './prototype.ts'

/** The globals that code runs with. */
export type Environment = Pick<Chunk, 'globals' | 'fixed'>

export interface Compiled {
  readonly main: Prototype
  /** About how much memory it takes. */
  readonly bytes: number
}

/** @throws LuaError with the text of a syntax error */
export function compile(
  text: string,
  chunkName: string,
  environment: Environment,
  debugged = false,
): Compiled {
  const name = beforeZero(chunkName)
  const source = { name, shown: shownName(name, 60) }
  const lexer = new Lexer(text, source)
  spend(text.length)
  const body = parse(lexer)
  const chunk = { source, globals: environment.globals, fixed: environment.fixed, debugged }
  return { main: new Prototype(chunk, body, null), bytes: text.length + lexer.count * TOKEN_BYTES }
}
