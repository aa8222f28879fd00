/** Emits single operations. Each puts its result into the register `top`, and frees those above. */
import { hashString } from '../runtime/hash.ts'
import type { Site } from '../runtime/machine.ts'
import { Table } from '../runtime/table.ts'
import type { Arithmetic, Comparison } from '../syntax/tree.ts'
import type { Emitter, Operand } from './emitter.ts'
import { areNumbers, constantOperand } from './operands.ts'

/** For each operator: its code for two numbers, and the function of operators.ts for other values. */
const ARITHMETIC: Record<Arithmetic, [(a: string, b: string) => string, string]> = {
  '+': [(a, b) => `${a}+${b}`, 'add'],
  '-': [(a, b) => `${a}-${b}`, 'subtract'],
  '*': [(a, b) => `${a}*${b}`, 'multiply'],
  '/': [(a, b) => `${a}/${b}`, 'divide'],
  '%': [(a, b) => `modulo(${a},${b})`, 'remainder'],
  '^': [(a, b) => `power(${a},${b})`, 'raise'],
}

export function result(out: Emitter, top: number, code: string, type: string | null): Operand {
  out.top = top
  return out.push({ code, type })
}

/** Calls a function of operators.ts; unless `quick` is given and its condition holds. */
function operate(
  out: Emitter,
  top: number,
  site: Site,
  call: string,
  quick?: [when: string, code: string],
): string {
  out.top = top
  const to = out.register()
  if (quick?.[0] === '') out.emit(`${to}=${quick[1]};`)
  else {
    const before = quick === undefined ? '' : `if(${quick[0]})${to}=${quick[1]};else `
    out.point(
      site,
      stop => `${before}if((${to}=${call},${out.constant(site)}))===undefined)${stop}`,
      `${to}=v;`,
    )
  }
  return to
}

/** The arguments of `getField` and `setField`, if the key is a constant string. */
function fieldOf(out: Emitter, { code, value }: Operand): string | null {
  return typeof value === 'string' ? `${code},${out.constant(hashString(value))}` : null
}

export function read(out: Emitter, top: number, site: Site, object: Operand, key: Operand): Operand {
  const known = object.value
  const fixed =
    known instanceof Table && known !== out.chunk.globals && known.readOnly
      ? known.get(key.value ?? null)
      : null
  if (fixed !== null) return constantOperand(out, fixed)
  const field = fieldOf(out, key)
  const call = field === null ? `getIndex(${object.code},${key.code}` : `getField(${object.code},${field}`
  return { code: operate(out, top, site, call), type: null }
}

export function write(out: Emitter, site: Site, object: Operand, key: Operand, value: Operand): void {
  const field = fieldOf(out, key)
  const call = field === null ? `setIndex(${object.code},${key.code}` : `setField(${object.code},${field}`
  out.point(site, stop => `if(${call},${value.code},${out.constant(site)})===undefined)${stop}`, '')
}

export function arithmetic(
  out: Emitter,
  top: number,
  site: Site,
  operator: Arithmetic,
  a: Operand,
  b: Operand,
): Operand {
  const [compute, slowly] = ARITHMETIC[operator]
  const when = areNumbers(a, b)
  const code = operate(out, top, site, `${slowly}(${a.code},${b.code}`, [when, compute(a.code, b.code)])
  return { code, type: when === '' ? 'number' : null }
}

export function negation(out: Emitter, top: number, site: Site, a: Operand): Operand {
  const when = areNumbers(a)
  const code = operate(out, top, site, `negate(${a.code},${a.code}`, [when, `-${a.code}`])
  return { code, type: when === '' ? 'number' : null }
}

export function concatenation(out: Emitter, top: number, site: Site, a: Operand, b: Operand): Operand {
  const areTexts = [a, b].every(({ type }) => type === 'string' || type === 'number')
  return { code: operate(out, top, site, `concat(${a.code},${b.code}`), type: areTexts ? 'string' : null }
}

/** Whether comparing it for equality is quick and calls no metamethod. */
function isPlain({ type, value }: Operand): boolean {
  return value !== undefined || type === 'number' || type === 'boolean'
}

export function comparison(
  out: Emitter,
  top: number,
  site: Site,
  operator: Comparison,
  a: Operand,
  b: Operand,
): Operand {
  if (operator === '==' || operator === '~=') {
    const when = (isPlain(a) && a.type !== 'table') || (isPlain(b) && b.type !== 'table') ? '' : areNumbers(a)
    const code = operate(out, top, site, `equals(${a.code},${b.code}`, [when, `${a.code}===${b.code}`])
    if (operator === '~=') out.emit(`${code}=${code}===false;`)
    return { code, type: 'boolean' }
  }
  const [x, y] = operator[0] === '<' ? [a.code, b.code] : [b.code, a.code]
  const [sign, slowly] = operator.length === 1 ? ['<', 'less'] : ['<=', 'lessOrEqual']
  return {
    code: operate(out, top, site, `${slowly}(${x},${y}`, [areNumbers(a, b), x + sign + y]),
    type: 'boolean',
  }
}

/** A list of values; `rest` is an array with any number of further ones. */
export interface Values {
  readonly fixed: Operand[]
  readonly rest: string | null
}

export function arrayOf({ fixed, rest }: Values): string {
  const codes = fixed.map(({ code }) => code)
  if (rest === null) return `[${codes}]`
  return fixed.length === 0 ? rest : `[${codes},...${rest}]`
}

/** What becomes of the results of a call. With `all`, the register holds an array. */
export type Use = 'first' | 'all' | 'drop' | 'return'

export function call(
  out: Emitter,
  top: number,
  site: Site,
  callee: Operand,
  args: Values,
  use: Use,
): Operand {
  const { code, type } = callee
  const target = type === 'function' ? code : `${code} instanceof LuaFunction?${code}:callable(${code})`
  const before = `vm.room=d;vm.site=${out.constant(site)};f=${target};`
  const made =
    args.rest === null ? `f.code(${args.fixed.map(each => each.code)})` : `spread(f,${arrayOf(args)})`
  out.top = top
  const to = out.register()
  const suspended = `(${to}=${made})===undefined&&vm.results===null`
  if (use === 'first') {
    const test = `(${to}=${made})===undefined&&(${to}=first())===undefined`
    out.point(site, stop => `${before}if(${test})${stop}`, `${to}=first(v);`)
  } else if (use === 'all') {
    out.point(site, stop => `${before}if((${to}=all(${made}))===undefined)${stop}`, `${to}=all(v);`)
  } else if (use === 'drop') out.point(site, stop => `${before}if(${suspended})${stop}`, '')
  else {
    // A tail call saves no frame; but as in Lua, the caller of a library function stays.
    const ended = 'if(f.upvalues!==null)return suspend(TAIL);'
    out.point(site, stop => `${before}if(${suspended}){${ended}${stop}}return ${to};`, 'return v;')
  }
  return { code: to, type: null }
}
