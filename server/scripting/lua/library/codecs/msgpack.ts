/** The library `cmsgpack`. */
import { badArgument, checkLong, checkString, optionalLong, STACK_MAX } from '../../runtime/arguments.ts'
import { failure } from '../../runtime/errors.ts'
import type { Argument, Result, Value } from '../../runtime/values.ts'
import { library } from '../library.ts'
import { Packer } from './msgpack-packer.ts'
import { Unpacker } from './msgpack-unpacker.ts'

function pack(...values: Value[]): Result {
  if (values.length === 0) throw badArgument(0, 'MessagePack pack needs input.')
  if (2 * values.length > STACK_MAX) throw badArgument(0, 'Too many arguments for MessagePack pack.')
  return new Packer(values).resume()
}

/** Reads up to `limit` values from an offset; without both, all values and no offset before them. */
function unpackFrom(subject: Argument, limit: number, offset: number): Result {
  const text = checkString(subject, 1)
  if (offset < 0 || limit < 0) {
    throw failure(`Invalid request to unpack with offset of ${offset | 0} and limit of ${text.length}.`)
  }
  if (offset > text.length)
    throw failure(`Start offset ${offset | 0} greater than input length ${text.length}.`)
  return new Unpacker(text, offset, limit === 0 && offset === 0 ? null : limit).resume()
}

export const msgpackLibrary = library({
  pack,
  unpack: (text?: Argument) => unpackFrom(text, 0, 0),
  unpack_one: (text?: Argument, offset?: Argument) => unpackFrom(text, 1, optionalLong(offset, 2, 0)),
  unpack_limit: (text?: Argument, limit?: Argument, offset?: Argument) =>
    unpackFrom(text, checkLong(limit, 2), optionalLong(offset, 3, 0)),
  // What scripts find in Redis. They describe the library that this one is compatible with.
  _NAME: 'cmsgpack',
  _VERSION: 'lua-cmsgpack 0.4.0',
  _COPYRIGHT: 'Copyright (C) 2012, Salvatore Sanfilippo',
  _DESCRIPTION: 'MessagePack C implementation for Lua',
})
