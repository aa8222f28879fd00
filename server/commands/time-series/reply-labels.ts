/** The query of TS.QUERYLABELS. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Matcher } from '../../keyspace/label-index.ts'
import type { Found } from '../../search/cluster/series-query.ts'
import { refusal } from '../../values/time-series/limits.ts'
import { readMatchers } from './label-options.ts'
import { foundHere, type LabelQuery } from './label-query.ts'
import { wrongArity } from './series-command.ts'

export function readQuerylabels(args: Args): LabelQuery {
  const listsValues = args.is(1, 'VALUES')
  if (!listsValues && !args.is(1, 'LABELS')) throw refusal('unknown subtype, must be one of LABELS|VALUES')
  if (listsValues && args.argc === 2) throw wrongArity(args)
  const name = listsValues ? args.text(2) : null
  const filter = readFilter(args, listsValues ? 3 : 2)
  const collect: LabelQuery['collect'] = (matching, index) => matching.read(index)
  return {
    matchers: name === null ? filter : [...filter, { name, values: null, isNegated: false }],
    ifDenied: 'omit',
    needsLabels: true,
    collect,
    reply: ({ reply }, matching) => writeSet(reply, listed(foundHere(matching, collect), name)),
    answer: found => reply => {
      writeSet(reply, listed(found, name))
      return false
    },
  }
}

function readFilter(args: Args, at: number): Matcher[] {
  if (at === args.argc) return []
  if (!args.is(at, 'FILTER')) throw refusal('unknown argument, expected FILTER')
  if (at + 1 === args.argc) throw refusal('FILTER given with no filter expressions')
  return readMatchers(args, at + 1, args.argc)
}

/** The values of the label `name`, or for null the names of all labels. */
function listed({ keys, read }: Found, name: string | null): string[] {
  const texts = new Set<string>()
  for (const index of keys.keys()) {
    const { labels } = read(index)
    for (let i = 0; i < labels.length; i += 2) {
      if (name === null) texts.add(labels[i]!)
      else if (labels[i] === name) texts.add(labels[i + 1]!)
    }
  }
  return [...texts].sort()
}

function writeSet(reply: ReplyWriter, texts: readonly string[]): void {
  reply.set(texts.length)
  for (const text of texts) reply.bulkText(text)
}
