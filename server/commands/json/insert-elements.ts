/** JSON.ARRAPPEND and JSON.ARRINSERT. */
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { JsonError } from '../../values/json/limits.ts'
import { Output } from '../../values/json/output.ts'
import { checkDepth, pathAt, valueAt } from './document.ts'
import { changeEach, replyIntegers } from './each-match.ts'

/** Inserts the values from argument `first` on; before the element `index`, or with null at the end. */
export function insertElements(ctx: NodeContext, args: Args, first: number, index: number | null): void {
  const path = pathAt(ctx, args, 2)
  const out = new Output()
  let depth = 0
  for (let i = first; i < args.argc; i++) {
    const value = valueAt(ctx, args, i)
    depth = Math.max(depth, value.depth)
    out.write(',')
    out.add(value.bytes)
  }
  out.write(',')
  const { bytes: between } = out
  const event = index === null ? 'json.arrappend' : 'json.arrinsert'
  const sizes = changeEach(ctx, args, { path, kind: 'array', event }, (text, match, edits) => {
    checkDepth(ctx, match.depth + 1, { depth })
    const size = text.size(match.at)
    const place = index === null ? size : index < 0 ? index + size : index
    if (place < 0 || place > size) throw new JsonError('ERR index out of bounds')
    const from = place === size ? text.end(match.at) - 1 : text.element(match.at, place)
    const bytes = place < size ? between.subarray(1) : between.subarray(size === 0 ? 1 : 0, -1)
    edits.push({ from, to: from, bytes })
    return size + args.argc - first
  })
  replyIntegers(ctx, path, sizes)
}
