/** The library `cjson`. */
import { badArgument, checkInt, checkOption, checkString, isAbsent } from '../../runtime/arguments.ts'
import { many } from '../../runtime/machine.ts'
import { allocate } from '../../runtime/memory.ts'
import { Table } from '../../runtime/table.ts'
import { type Argument, type Code, JSON_NULL, type Value } from '../../runtime/values.ts'
import { addMembers } from '../library.ts'
import { JsonDecoder } from './json-decoder.ts'
import { JsonEncoder } from './json-encoder.ts'
import { JsonSettings } from './json-settings.ts'

const INT_MAX = 2 ** 31 - 1
const LIBRARY_BYTES = 4096

/** Reads the new value of a setting from an argument. */
type Reader = (argument: Value, position: number) => boolean | number | 'null'

function integer(least: number, most = INT_MAX): Reader {
  return (argument, position) => {
    const n = checkInt(argument, position)
    if (n < least || n > most) throw badArgument(1, `expected integer between ${least} and ${most}`)
    return n
  }
}

function choice(...options: ('off' | 'on' | 'null')[]): Reader {
  return (argument, position) => {
    if (typeof argument === 'boolean') return argument
    const option = checkOption(argument, position, options)
    return option === 'null' ? option : option === 'on'
  }
}

const flag = choice('off', 'on')

function checkOnly(argument: Argument, extra: Argument): Value {
  if (argument === undefined || extra !== undefined) throw badArgument(1, 'expected 1 argument')
  return argument
}

export function jsonLibrary(): Table {
  allocate(LIBRARY_BYTES)
  const settings = new JsonSettings()

  /** A function that changes these settings to its arguments, unless they are nil, and returns them. */
  function setter(readers: Partial<Record<keyof JsonSettings, Reader>>): Code {
    const entries = Object.entries(readers) as [keyof JsonSettings, Reader][]
    return (...args) => {
      if (args.length > entries.length) throw badArgument(entries.length + 1, 'found too many arguments')
      for (const [i, [name, read]] of entries.entries()) {
        if (!isAbsent(args[i])) Object.assign(settings, { [name]: read(args[i], i + 1) })
      }
      return many(entries.map(([name]) => settings[name]))
    }
  }

  return addMembers(new Table(), {
    encode: (value?: Argument, extra?: Argument) =>
      new JsonEncoder(settings, checkOnly(value, extra)).resume(),
    decode: (text?: Argument, extra?: Argument) =>
      new JsonDecoder(settings, checkString(checkOnly(text, extra), 1)).resume(),
    decode_array_with_array_mt: setter({ marksArrays: flag }),
    encode_sparse_array: setter({ sparseConverts: flag, sparseRatio: integer(0), sparseSafe: integer(0) }),
    encode_max_depth: setter({ encodeDepth: integer(1) }),
    decode_max_depth: setter({ decodeDepth: integer(1) }),
    encode_number_precision: setter({ precision: integer(1, 14) }),
    encode_keep_buffer: setter({ keepsBuffer: flag }),
    encode_invalid_numbers: setter({ encodesInvalid: choice('off', 'on', 'null') }),
    decode_invalid_numbers: setter({ decodesInvalid: flag }),
    new: jsonLibrary,
    null: JSON_NULL,
    _NAME: 'cjson',
    _VERSION: '2.1.0',
  })
}
