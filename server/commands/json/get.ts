import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type Layout, layOut } from '../../values/json/layout.ts'
import { JsonError } from '../../values/json/limits.ts'
import { Output } from '../../values/json/output.ts'
import { type Path, parsePath } from '../../values/json/path.ts'
import { select } from '../../values/json/select.ts'
import type { JsonText } from '../../values/json/text.ts'
import { jsonCommand, noPath, pathAt, readDocument } from './document.ts'
import {
  admit,
  type Format,
  formatAt,
  NEEDS_RESP3,
  replyText,
  replyValue,
  writeArray,
} from './reply-value.ts'

export const jsonGet = jsonCommand({
  name: 'JSON.GET',
  arity: -2,
  summary: 'Gives the text of a document, or of the values at some paths.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT format] [path...]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const { paths, layout, format } = readOptions(args, reply.resp3)
    const text = readDocument(ctx, args)
    if (text === null) return reply.null()
    if (format !== 'STRING') return replyExpanded(ctx, text, paths, format)
    const isLegacy = paths.every(path => path.isLegacy)
    const only = paths.length === 1 ? select(text, paths[0]!.steps) : null
    if (layout === null && only !== null && only.length > 0 && (isLegacy || only.length === 1))
      return replyText(reply, text, only[0]!.at, !isLegacy)
    const out = new Output()
    const write = (path: Path, matches = select(text, path.steps)): void => {
      if (!isLegacy) return writeArray(text, matches, out)
      if (matches.length === 0) throw noPath(path)
      out.copy(text, matches[0]!.at, text.end(matches[0]!.at))
    }
    if (only !== null) write(paths[0]!, only)
    else {
      for (const [n, path] of [...new Map(paths.map(each => [each.source, each])).values()].entries()) {
        out.write(`${n === 0 ? '{' : ','}${JSON.stringify(path.source)}:`)
        write(path)
      }
      out.write('}')
    }
    reply.bulkBytes(layout === null ? out.bytes : layOut(out.bytes, layout))
  },
})

interface Options {
  paths: Path[]
  layout: Layout | null
  format: Format
}

/** An option's name that nothing follows is a path. */
function readOptions(args: Args, isResp3: boolean): Options {
  const options: Options = { paths: [], layout: null, format: 'STRING' }
  const layout = (): Layout => (options.layout ??= { indent: '', newline: '', space: '' })
  for (let i = 2; i < args.argc; i++) {
    const hasValue = i + 1 < args.argc
    if (hasValue && args.is(i, 'INDENT')) layout().indent = args.text(++i)
    else if (hasValue && args.is(i, 'NEWLINE')) layout().newline = args.text(++i)
    else if (hasValue && args.is(i, 'SPACE')) layout().space = args.text(++i)
    else if (hasValue && args.is(i, 'FORMAT')) {
      if (isResp3) options.format = formatAt(args, i + 1, 'STRINGS')
      else if (options.paths.length === 0) throw new JsonError(NEEDS_RESP3)
      i++
    } else if (!args.is(i, 'NOESCAPE')) options.paths.push(pathAt(args, i))
  }
  if (options.paths.length === 0) options.paths.push(parsePath('.'))
  return options
}

function replyExpanded({ reply }: NodeContext, text: JsonText, paths: readonly Path[], format: Format): void {
  const all = paths.map(({ steps }) => select(text, steps))
  admit(text, all.flat())
  reply.array(all.length)
  for (const matches of all) {
    reply.array(matches.length)
    for (const { at } of matches) replyValue(reply, text, at, format)
  }
}
