/** The library `coroutine` (section 5.2 of the reference manual). */
import { badArgument } from '../runtime/arguments.ts'
import { spread } from '../runtime/calls.ts'
import { THREAD_BYTES } from '../runtime/collector.ts'
import { failure, raised } from '../runtime/errors.ts'
import { all, type Frame, IN_LIBRARY, type LuaError, many, unwindThen, vm } from '../runtime/machine.ts'
import { allocate } from '../runtime/memory.ts'
import { toText } from '../runtime/number-text.ts'
import { Execution, Thread } from '../runtime/threads.ts'
import { type Argument, LuaFunction, type Result, type Value } from '../runtime/values.ts'
import { library } from './library.ts'
import { succeeded } from './protected-calls.ts'

function checkThread(argument: Argument): Thread {
  if (argument instanceof Thread) return argument
  throw badArgument(1, 'coroutine expected')
}

function create(body?: Argument): Thread {
  if (!(body instanceof LuaFunction) || body.upvalues === null) throw badArgument(1, 'Lua function expected')
  allocate(THREAD_BYTES)
  const thread = new Thread()
  thread.push({
    kind: 'tail',
    site: IN_LIBRARY,
    resume: args => spread(body, all(args)!),
    held: () => [body],
  })
  return thread
}

/** Runs a coroutine until it yields or ends: then `resume` gets its values, or `fail` its error. */
function enter(
  thread: Thread,
  args: Value[],
  resume: Frame['resume'],
  fail: (error: Value) => Result,
): Result {
  if (thread.status !== 'suspended') return fail(`cannot resume ${thread.status} coroutine`)
  const recover = ({ value }: LuaError): Result => fail(value)
  const waiting: Frame = { kind: 'library', site: vm.site, resume, recover }
  return unwindThen(() => {
    Execution.current.enter(thread, waiting)
    return many(args)
  })
}

const failed = (error: Value): Result => many([false, error])
const passed = (result: Result): Result => result

function raise(error: Value): never {
  const text = toText(error)
  throw text === null ? raised(error) : failure(text)
}

function wrap(body?: Argument): Result {
  const thread = create(body)
  return new LuaFunction((...args) => enter(thread, args, passed, raise), [thread])
}

function yieldValues(...values: Value[]): Result {
  return unwindThen(() => {
    const execution = Execution.current
    const { parent, boundaries } = execution.thread
    if (parent === null || boundaries > 0) throw raised('attempt to yield across metamethod/C-call boundary')
    execution.leave('suspended')
    return many(values)
  })
}

function running(): Result {
  const { thread } = Execution.current
  return thread.parent === null ? null : thread
}

export const coroutineLibrary = library({
  create,
  resume: (thread?: Argument, ...args: Value[]) => enter(checkThread(thread), args, succeeded, failed),
  running,
  status: (thread?: Argument) => checkThread(thread).status,
  wrap,
  yield: yieldValues,
})
