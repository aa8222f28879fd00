/** JSON.NUMINCRBY, JSON.NUMMULTBY and JSON.NUMPOWBY. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { JsonError } from '../../values/json/limits.ts'
import { calculate, formatNumber, type Operation } from '../../values/json/numbers.ts'
import { JsonText } from '../../values/json/text.ts'
import { pathAt, valueAt } from './document.ts'
import { changeEach, replyEach } from './each-match.ts'
import { replyNumber } from './reply-value.ts'

export function changeNumbers(ctx: NodeContext, args: Args, operation: Operation, event: string): void {
  const { reply } = ctx
  const given = pathAt(ctx, args, 2)
  // In RESP3 both kinds of path answer with an array.
  const path = reply.resp3 ? { ...given, isLegacy: false } : given
  let operand: JsonText | undefined
  const results = changeEach(ctx, args, { path, kind: 'number', event }, (text, { at }, edits) => {
    operand ??= JsonText.of(valueAt(ctx, args, 3).bytes)
    if (operand.kind(0) !== 'number') throw new JsonError('ERR bad input number')
    const n = calculate(operation, text.number(at), operand.number(0))
    edits.push({ from: at, to: text.end(at), bytes: latin1Bytes(formatNumber(n)) })
    return n
  })
  if (reply.resp3) return replyEach(ctx, path, results, n => replyNumber(reply, n))
  const texts = results.map(n => (n === null ? 'null' : formatNumber(n)))
  reply.bulkText(path.isLegacy ? texts[0]! : `[${texts}]`)
}
