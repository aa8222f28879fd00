import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type Layout, layOut } from '../../values/json/layout.ts'
import { JsonError } from '../../values/json/limits.ts'
import { Output } from '../../values/json/output.ts'
import type { Path } from '../../values/json/path.ts'
import type { JsonText } from '../../values/json/text.ts'
import { jsonCommand, noPath, pathAt, readDocument } from './document.ts'
import {
  admit,
  type Format,
  find,
  formatAt,
  NEEDS_RESP3,
  replyText,
  replyValue,
  writeFound,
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
    const { paths, layout, format } = readOptions(ctx, args)
    const text = readDocument(ctx, args)
    if (text === null) return reply.null()
    if (format !== 'STRING') return replyExpanded(ctx, text, paths, format)
    const isLegacy = paths.every(path => path.isLegacy)
    const only = paths.length === 1 ? find(text, paths[0]!) : null
    if (layout === null && only?.matches[0] !== undefined && (only.isLegacy || only.matches.length === 1))
      return replyText(reply, only.text, only.matches[0].at, !only.isLegacy)
    const out = new Output()
    const write = (path: Path, found = find(text, path, isLegacy)): void => {
      if (!writeFound(found, out)) throw noPath(path)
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
function readOptions(ctx: NodeContext, args: Args): Options {
  const options: Options = { paths: [], layout: null, format: 'STRING' }
  const layout = (): Layout => (options.layout ??= { indent: '', newline: '', space: '' })
  for (let i = 2; i < args.argc; i++) {
    const hasValue = i + 1 < args.argc
    if (hasValue && args.is(i, 'INDENT')) layout().indent = args.text(++i)
    else if (hasValue && args.is(i, 'NEWLINE')) layout().newline = args.text(++i)
    else if (hasValue && args.is(i, 'SPACE')) layout().space = args.text(++i)
    else if (hasValue && args.is(i, 'FORMAT')) {
      if (ctx.reply.resp3) options.format = formatAt(args, i + 1, 'STRINGS')
      else if (options.paths.length === 0) throw new JsonError(NEEDS_RESP3)
      i++
    } else if (!args.is(i, 'NOESCAPE')) options.paths.push(pathAt(ctx, args, i, true))
  }
  if (options.paths.length === 0) options.paths.push(ctx.node.lazyCode.json().parsePath('.'))
  return options
}

function replyExpanded(
  { reply }: NodeContext,
  document: JsonText,
  paths: readonly Path[],
  format: Format,
): void {
  const all = admit(paths.values().map(path => find(document, path)))
  reply.array(all.length)
  for (const { text, matches } of all) {
    reply.array(matches.length)
    for (const { at } of matches) replyValue(reply, text, at, format)
  }
}
