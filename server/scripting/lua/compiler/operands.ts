/** What the compiler can tell about an operand without running it. */
import type { Naming } from '../runtime/machine.ts'
import { beforeZero } from '../runtime/text-builder.ts'
import { isTrue, typeOf, type Value } from '../runtime/values.ts'
import type { Expression } from '../syntax/tree.ts'
import type { Emitter, Operand } from './emitter.ts'

export const NIL: Operand = { code: 'null', type: 'nil', value: null }

export function constantOperand(out: Emitter, value: Value): Operand {
  if (value === null) return NIL
  const code = value === true ? 'true' : value === false ? 'false' : out.constant(value)
  return { code, type: typeOf(value), value }
}

/** A condition that holds unless the operand is nil or false. */
export function truth({ code, type, value }: Operand): string {
  if (value !== undefined) return isTrue(value) ? 'true' : 'false'
  return type === 'boolean' ? `${code}===true` : `(${code}!==null&&${code}!==false)`
}

export function falsity(operand: Operand): string {
  return `!(${truth(operand)})`
}

/** A condition that holds if all are numbers; empty if they are known to be. */
export function areNumbers(...operands: Operand[]): string {
  const unknown = operands.filter(({ type }) => type !== 'number')
  return unknown.map(({ code }) => `typeof ${code}==='number'`).join('&&')
}

function withoutParentheses(expression: Expression): Expression {
  let inner = expression
  while (inner.kind === 'parentheses') inner = inner.inner
  return inner
}

/** How error messages refer to the value of an expression. */
export function naming(expression: Expression): Naming | null {
  const inner = withoutParentheses(expression)
  if (inner.kind === 'local' || inner.kind === 'upvalue')
    return { kind: inner.kind, name: inner.variable.name }
  if (inner.kind === 'global') return { kind: 'global', name: inner.name }
  if (inner.kind !== 'index') return null
  const key = withoutParentheses(inner.key)
  return {
    kind: 'field',
    name: key.kind === 'literal' && typeof key.value === 'string' ? beforeZero(key.value) : '?',
  }
}
