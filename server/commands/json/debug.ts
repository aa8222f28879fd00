import { command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { NodeContext } from '../../subsystems.ts'
import { select } from '../../values/json/select.ts'
import { jsonCommand, noPath, pathAt, readDocument } from './document.ts'
import { replyIntegers } from './each-match.ts'

const memory = jsonCommand({
  name: 'MEMORY',
  arity: -3,
  summary: 'Gives the bytes that each value at a path takes.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key [path]',
  flags: ['readonly'],
  keys: [{ flags: ['RO'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const path = pathAt(ctx, args, 3)
    const text = readDocument(ctx, args, 2)
    if (text === null) return replyIntegers(ctx, path, path.isLegacy ? [0] : [])
    const sizes = select(text, path.steps).map(({ at }) => text.end(at) - at)
    if (path.isLegacy && sizes.length === 0) throw noPath(path)
    replyIntegers(ctx, path, path.isLegacy ? sizes.slice(0, 1) : sizes)
  },
})

export const jsonDebug = command<NodeContext>({
  name: 'JSON.DEBUG',
  group: 'json',
  since: '8.0.0',
  arity: -2,
  summary: 'Looks at how documents are stored.',
  flags: [],
  subcommands: [memory, helpCommand({ group: 'json', since: '8.0.0' })],
})
