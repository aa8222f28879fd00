/** The basic functions that concern the collector. */
import { badArgument, checkOption, checkTable, optionalInt } from '../runtime/arguments.ts'
import { perform, type Task } from '../runtime/calls.ts'
import { type Collector, MODE } from '../runtime/collector.ts'
import { failure } from '../runtime/errors.ts'
import { unwindThen } from '../runtime/machine.ts'
import { Table } from '../runtime/table.ts'
import type { Argument, Result, Value } from '../runtime/values.ts'
import { PROTECTION, writable } from './base.ts'
import type { Members } from './library.ts'

const OPTIONS = ['stop', 'restart', 'collect', 'count', 'step', 'setpause', 'setstepmul'] as const

export function collectionFunctions(collector: Collector): Members {
  function kilobytes(): number {
    collector.observed = true
    return collector.bytes / 1024
  }

  function* collect(result: Value): Task {
    collector.stopped = false
    yield* collector.collect()
    return result
  }

  function collectgarbage(name?: Argument, argument?: Argument): Result {
    const option = checkOption(name ?? 'collect', 1, OPTIONS)
    const value = optionalInt(argument, 2, 0)
    if (option === 'count') return kilobytes()
    if (option === 'collect') return unwindThen(() => perform(collect(0)))
    // A step that a script makes in every round of a loop must not walk all its values each time.
    if (option === 'step') return collector.step(value) ? unwindThen(() => perform(collect(true))) : false
    if (option === 'stop' || option === 'restart') {
      collector.stopped = option === 'stop'
      return 0
    }
    const setting = option === 'setpause' ? 'pause' : 'stepMultiplier'
    const before = collector[setting]
    collector[setting] = value
    return before
  }

  function setmetatable(subject?: Argument, meta?: Argument): Result {
    const table = checkTable(subject, 1)
    if (meta !== null && !(meta instanceof Table)) throw badArgument(2, 'nil or table expected')
    if (table.meta !== null && PROTECTION.of(table.meta) !== null)
      throw failure('cannot change a protected metatable')
    writable(table).meta = meta
    if (meta !== null && MODE.of(meta) !== null) collector.hasWeakTables = true
    return table
  }

  return { collectgarbage, gcinfo: () => Math.floor(kilobytes()), setmetatable }
}
