/**
 * Calls of the C library without the checks of `node:ffi`. Node wraps each function in one shared closure
 * that checks the arguments and hides the function from V8, so a call takes over 2,000 instructions instead
 * of about 50. It has no documented way to the function itself. But before it wraps one, it looks for a
 * symbol on it, and so shows it to whatever is on its prototype chain.
 *
 * Nothing checks the arguments of a bare call. So the only addresses that may be passed are those of buffers
 * that live as long as the process.
 */
import { loadFfi } from '../ffi.ts'

type Types = readonly ('i32' | 'u64')[]
type Arguments<Given extends Types> = { [At in keyof Given]: Given[At] extends 'u64' ? bigint : number }
/** Functions that return an int, by their names. */
export type Calls<Given extends Record<string, Types>> = {
  readonly [Name in keyof Given]: (...args: Arguments<Given[Name]>) => number
}

/** Their functions are freed with them. */
const libraries: unknown[] = []

/**
 * Binds the functions; they are Node's checked ones unless `areBare`. This makes V8 discard optimized code,
 * so it belongs to the start of a process.
 * @throws if the system lacks one of them
 */
export function bindCalls<const Given extends Record<string, Types>>(
  given: Given,
): { calls: Calls<Given>; areBare: boolean } {
  const ffi = loadFfi()
  const signatures = Object.entries({ ...given, abs: ['i32'] as const })
  const definitions = signatures.map(([name, types]) => [name, { return: 'i32', arguments: types }])
  const shown: Record<string, (value: number) => number> = {}
  const watcher = new Proxy(Object.prototype, {
    get(target, key, receiver) {
      if (typeof key === 'symbol' && Object.hasOwn(receiver, 'pointer')) shown[receiver.name] ??= receiver
      return Reflect.get(target, key, receiver)
    },
  })
  Object.setPrototypeOf(Function.prototype, watcher)
  try {
    const library = ffi.dlopen(null, Object.fromEntries(definitions))
    const checked: Record<string, unknown> = library.functions
    libraries.push(library)
    const areShown = signatures.every(([name]) => name in shown && shown[name] !== checked[name])
    const areBare = areShown && shown.abs!(-7) === 7
    return { calls: (areBare ? shown : checked) as Calls<Given>, areBare }
  } finally {
    Object.setPrototypeOf(Function.prototype, Object.prototype)
  }
}
