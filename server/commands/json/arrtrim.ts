import { oneKey } from '../../../shared/command/command.ts'
import { NO_BYTES } from '../../values/json/documents.ts'
import { integerAt, jsonCommand, pathAt } from './document.ts'
import { changeEach, replyIntegers } from './each-match.ts'

export const jsonArrtrim = jsonCommand({
  name: 'JSON.ARRTRIM',
  arity: 5,
  summary: 'Keeps only a range of the elements of each array at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key path start:integer stop:integer',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    const [path, start, stop] = [pathAt(ctx, args, 2), integerAt(args, 3), integerAt(args, 4)]
    const sizes = changeEach(
      ctx,
      args,
      { path, kind: 'array', event: 'json.arrtrim' },
      (text, { at }, edits) => {
        const [size, end] = [text.size(at), text.end(at) - 1]
        const first = start < 0 ? Math.max(0, size + start) : start
        const last = Math.min(stop < 0 ? Math.max(0, size + stop) : stop, size - 1)
        const remove = (from: number, to: number): void =>
          void (from < to && edits.push({ from, to, bytes: NO_BYTES }))
        remove(at + 1, first > last ? end : text.element(at, first))
        if (first <= last) remove(text.end(text.element(at, last)), end)
        return Math.max(0, last - first + 1)
      },
    )
    replyIntegers(ctx, path, sizes)
  },
})
