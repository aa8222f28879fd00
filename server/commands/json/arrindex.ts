import { oneKey } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import { isSame } from '../../values/json/compare.ts'
import { JsonError } from '../../values/json/limits.ts'
import { JsonText } from '../../values/json/text.ts'
import { integerAt, jsonCommand, noPath, pathAt, readDocument, valueAt } from './document.ts'
import { readEach, replyIntegers } from './each-match.ts'

export const jsonArrindex = jsonCommand({
  name: 'JSON.ARRINDEX',
  arity: -4,
  summary: 'Finds the first index of a value in each array at a path, or -1.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key path value [start:integer [stop:integer]]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    if (args.argc > 6) throw new JsonError(wrongArity('json.arrindex'))
    const [path, wanted] = [pathAt(ctx, args, 2), JsonText.of(valueAt(ctx, args, 3).bytes)]
    const [start, stop] = [4, 5].map(i => (i < args.argc ? integerAt(args, i) : 0)) as [number, number]
    const text = readDocument(ctx, args)
    if (text === null) throw noPath(path)
    const indexes = readEach(text, path, 'array', array => {
      const size = text.size(array)
      const end = stop > 0 ? Math.min(stop, size) : size + stop
      let index = Math.max(0, start < 0 ? size + start : Math.min(start, size - 1))
      for (let at = text.element(array, index); index < end; index++, at = text.end(at) + 1)
        if (isSame(text, at, wanted, 0)) return index
      return -1
    })
    replyIntegers(ctx, path, indexes)
  },
})
