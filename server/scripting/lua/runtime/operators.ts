/**
 * Lua's operators with their metamethods. Each takes the site of the operation, and returns its value, or
 * `undefined` if a metamethod was suspended. Compiled code handles two numbers itself.
 */
import { callMetamethod, metamethod } from './calls.ts'
import { failure, violation, wrongOperand } from './errors.ts'
import { type Site, spend, vm } from './machine.ts'
import { allocateString } from './memory.ts'
import { toNumber } from './number-parse.ts'
import { toText } from './number-text.ts'
import { Field, Table } from './table.ts'
import { isTrue, LuaFunction, type Result, typeOf, type Value } from './values.ts'

const INDEX = new Field('__index')
const NEW_INDEX = new Field('__newindex')
const CONCAT = new Field('__concat')
const EQUAL = new Field('__eq')
const LESS = new Field('__lt')
const LESS_EQUAL = new Field('__le')

export const READ_ONLY = 'Attempt to modify a readonly table'
/** The longest chain of tables that stand in for each other. */
const CHAIN_MAX = 100
/** V8 joins strings lazily. From this length on we make it do so at once, while the memory is counted. */
const JOINED_FROM = 2048
/** A shorter one is joined whenever it has grown by 2^this bytes: each lazy piece takes 32 bytes. */
const LAZY_BITS = 7

const same = (value: Value): Value => value
const isFalse = (value: Value): boolean => !isTrue(value)

export function getField(object: Value, name: string, hash: number, site: Site): Result {
  if (object instanceof Table) {
    const value = object.field(name, hash)
    if (value !== null || object.meta === null) return value
  }
  return inherited(object, name, hash, site)
}

/** The usual ways to a method: a string's library, or a chain of tables. */
function inherited(object: Value, name: string, hash: number, site: Site): Result {
  const parent = metamethod(object, INDEX)
  const value = parent instanceof Table ? parent.field(name, hash) : null
  return value !== null ? value : getSlowly(object, name, site)
}

/** A field of a table or of the tables that it inherits from. It runs no code. */
export function inheritedField(table: Table, field: Field): Value {
  let object: Value = table
  for (let i = 0; i < CHAIN_MAX && object instanceof Table; i++) {
    const value = field.of(object)
    if (value !== null) return value
    object = metamethod(object, INDEX)
  }
  return null
}

export function getIndex(object: Value, key: Value, site: Site): Result {
  if (object instanceof Table) {
    const value = typeof key === 'number' ? object.at(key) : object.get(key)
    if (value !== null || object.meta === null) return value
  }
  return getSlowly(object, key, site)
}

function getSlowly(first: Value, key: Value, site: Site): Result {
  vm.site = site
  let object = first
  for (let i = 0; i < CHAIN_MAX; i++) {
    const handler = metamethod(object, INDEX)
    if (object instanceof Table) {
      const value = object.get(key)
      if (value !== null || handler === null) return value
    } else if (handler === null) throw notIndexable(object, i === 0)
    if (handler instanceof LuaFunction) return callMetamethod(handler, [object, key], same)
    object = handler
  }
  throw violation('loop in gettable')
}

function notIndexable(object: Value, isOperand: boolean): unknown {
  const { kind, left } = vm.site
  return violation(wrongOperand('index', object, isOperand && kind === 'operation' ? left : null))
}

export function setField(object: Value, name: string, hash: number, value: Value, site: Site): Result {
  if (!(object instanceof Table) || object.readOnly) return setSlowly(object, name, value, site)
  if (object.meta !== null && NEW_INDEX.of(object.meta) !== null) return setSlowly(object, name, value, site)
  object.setHashed(name, hash, value)
  return null
}

export function setIndex(object: Value, key: Value, value: Value, site: Site): Result {
  if (object instanceof Table && object.meta === null && !object.readOnly) {
    if (typeof key === 'number' && !Number.isNaN(key)) {
      object.setAt(key, value)
      return null
    }
  }
  return setSlowly(object, key, value, site)
}

function setSlowly(first: Value, key: Value, value: Value, site: Site): Result {
  vm.site = site
  let object = first
  for (let i = 0; i < CHAIN_MAX; i++) {
    const handler = metamethod(object, NEW_INDEX)
    if (object instanceof Table) {
      if (object.readOnly) throw violation(READ_ONLY)
      const isOwn = handler === null || object.get(key) !== null
      // The key is checked, and takes its place, even if the metamethod gets the value.
      object.set(key, isOwn ? value : null)
      if (isOwn) return null
    } else if (handler === null) throw notIndexable(object, i === 0)
    if (handler instanceof LuaFunction) return callMetamethod(handler, [object, key, value], same)
    object = handler
  }
  throw violation('loop in settable')
}

export function modulo(a: number, b: number): number {
  return a - Math.floor(a / b) * b
}

/** C's pow, which differs from JavaScript's for the bases 1 and -1. */
export function power(a: number, b: number): number {
  return a === 1 || (a === -1 && Math.abs(b) === Number.POSITIVE_INFINITY) ? 1 : a ** b
}

function eitherMetamethod(a: Value, b: Value, event: Field): Value {
  return metamethod(a, event) ?? metamethod(b, event)
}

function arithmetic(event: string, compute: (a: number, b: number) => number) {
  const field = new Field(event)
  return (a: Value, b: Value, site: Site): Result => {
    const x = toNumber(a)
    const y = toNumber(b)
    if (x !== null && y !== null) return compute(x, y)
    vm.site = site
    const handler = eitherMetamethod(a, b, field)
    if (handler !== null) return callMetamethod(handler, [a, b], same)
    const action = 'perform arithmetic on'
    throw failure(x === null ? wrongOperand(action, a, site.left) : wrongOperand(action, b, site.right))
  }
}

export const add = arithmetic('__add', (a, b) => a + b)
export const subtract = arithmetic('__sub', (a, b) => a - b)
export const multiply = arithmetic('__mul', (a, b) => a * b)
export const divide = arithmetic('__div', (a, b) => a / b)
export const remainder = arithmetic('__mod', modulo)
export const raise = arithmetic('__pow', power)
/** Takes its operand twice, as its metamethod does. */
export const negate = arithmetic('__unm', a => -a)

/** `#`. It has no metamethod for tables and strings, and no other value can have one. */
export function lengthOf(value: Value, site: Site): number {
  if (value instanceof Table) return value.length()
  if (typeof value === 'string') return value.length
  vm.site = site
  throw failure(wrongOperand('get length of', value, site.left))
}

export function concat(a: Value, b: Value, site: Site): Result {
  const left = toText(a)
  const right = toText(b)
  if (left === null || right === null) return concatSlowly(a, b, site)
  const length = left.length + right.length
  allocateString(length)
  const longer = Math.max(left.length, right.length)
  if (length < JOINED_FROM && length >> LAZY_BITS === longer >> LAZY_BITS) return left + right
  spend(length >> 4)
  return [left, right].join('')
}

function concatSlowly(a: Value, b: Value, site: Site): Result {
  vm.site = site
  const handler = eitherMetamethod(a, b, CONCAT)
  if (handler !== null) return callMetamethod(handler, [a, b], same)
  const isLeft = typeof a !== 'string' && typeof a !== 'number'
  throw failure(wrongOperand('concatenate', isLeft ? a : b, isLeft ? site.left : site.right))
}

/** The metamethod for a comparison, which both operands must have. */
function sharedMetamethod(a: Value, b: Value, event: Field): Value {
  const handler = metamethod(a, event)
  return handler === metamethod(b, event) ? handler : null
}

export function rawEquals(a: Value, b: Value): boolean {
  if (typeof a === 'string' && a.length > JOINED_FROM) spend(a.length >> 6)
  return a === b
}

export function equals(a: Value, b: Value, site: Site): Result {
  if (rawEquals(a, b)) return true
  if (!(a instanceof Table && b instanceof Table) || a.meta === null) return false
  const handler = sharedMetamethod(a, b, EQUAL)
  vm.site = site
  return handler !== null && callMetamethod(handler, [a, b], isTrue)
}

export function less(a: Value, b: Value, site: Site): Result {
  if (typeof a === 'string' && typeof b === 'string') {
    spend(a.length >> 6)
    return a < b
  }
  vm.site = site
  const handler = sharedMetamethod(a, b, LESS)
  if (handler === null) throw incomparable(a, b)
  return callMetamethod(handler, [a, b], isTrue)
}

export function lessOrEqual(a: Value, b: Value, site: Site): Result {
  if (typeof a === 'string' && typeof b === 'string') {
    spend(a.length >> 6)
    return a <= b
  }
  vm.site = site
  const handler = sharedMetamethod(a, b, LESS_EQUAL)
  if (handler !== null) return callMetamethod(handler, [a, b], isTrue)
  const opposite = sharedMetamethod(a, b, LESS)
  if (opposite === null) throw incomparable(a, b)
  return callMetamethod(opposite, [b, a], isFalse)
}

function incomparable(a: Value, b: Value): unknown {
  const [left, right] = [typeOf(a), typeOf(b)]
  // Lua tells types apart by their third letter, so it takes a string and a thread for the same.
  const what = left[2] === right[2] ? `two ${left} values` : `${left} with ${right}`
  return violation(`attempt to compare ${what}`)
}
