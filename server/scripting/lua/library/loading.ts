/** `load` and `loadstring`. They take source only: there is no bytecode. */
import { compile, type Environment } from '../compiler/compile.ts'
import { checkFunction, checkString, optionalString } from '../runtime/arguments.ts'
import { callBack, perform, type Task } from '../runtime/calls.ts'
import { failure } from '../runtime/errors.ts'
import { first, LuaError, many, mustStop } from '../runtime/machine.ts'
import { toText } from '../runtime/number-text.ts'
import { TextBuilder } from '../runtime/text-builder.ts'
import { type Argument, LuaFunction, type Result } from '../runtime/values.ts'
import type { Members } from './library.ts'
import { guard } from './protected-calls.ts'

function refused({ value }: LuaError): Result {
  return many([null, value])
}

export function loadingFunctions(environment: Environment): Members {
  function compiled(text: string, name: string): Result {
    try {
      return compile(text, name, environment).main.close([])
    } catch (thrown) {
      if (thrown instanceof LuaError) return refused(thrown)
      throw thrown
    }
  }

  function loadstring(code?: Argument, name?: Argument): Result {
    const text = checkString(code, 1)
    return compiled(text, optionalString(name, 2, text))
  }

  function* read(reader: LuaFunction, name: string, notText: LuaError): Task {
    const text = new TextBuilder()
    for (;;) {
      let piece = first(callBack(reader, []))
      if (piece === undefined) piece = yield
      if (piece === null || piece === '') return compiled(text.finish(), name)
      if (toText(piece) === null) throw notText
      text.text(toText(piece)!)
      if (mustStop(1)) yield
    }
  }

  function load(source?: Argument, chunkName?: Argument): Result {
    const name = optionalString(chunkName, 2, '=(load)')
    const reader = checkFunction(source, 1)
    const notText = failure('reader function must return a string')
    const reading = new LuaFunction(() => perform(read(reader, name, notText), reader))
    return guard(reading, [], result => result, refused)
  }

  return { load, loadstring }
}
