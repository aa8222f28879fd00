/** SENTINEL EVENTS reads a master's journal, and SENTINEL JOURNAL exchanges it. Only Holdfast has them. */
import { command } from '../../../shared/command/command.ts'
import { NO_JOURNAL, OTHER_JOURNAL } from '../../../shared/config/journal.ts'
import type { Journal } from '../../../shared/journal/journal.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { NO_SUCH_MASTER } from '../../core/admin/queries.ts'
import type { SentinelContext } from '../../engine/context.ts'

/** Undefined after an error reply. */
function journalOf(ctx: SentinelContext, args: Args): Journal | undefined {
  const { journals, state } = ctx.sentinel
  const kept = journals.get(args.text(2))
  if (kept === undefined) ctx.answer(state.masters.has(args.text(2)) ? { error: NO_JOURNAL } : NO_SUCH_MASTER)
  return kept?.journal
}

export const sentinelEvents = command<SentinelContext>({
  name: 'EVENTS',
  group: 'sentinel',
  since: '7.2.4',
  arity: -3,
  summary: "Returns a deployment's journal as JSON, or nil if it still has that digest.",
  complexity: 'O(N) for N entries.',
  syntax: 'master-name [digest]',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    if (args.argc > 4) return ctx.reply.error(errors.syntax)
    const listing = journalOf(ctx, args)?.listing(args.argc > 3 ? args.text(3) : '')
    if (listing === null) ctx.reply.null()
    else if (listing !== undefined) ctx.answer(listing)
  },
})

export const sentinelJournal = command<SentinelContext>({
  name: 'JOURNAL',
  group: 'sentinel',
  since: '7.2.4',
  arity: 4,
  summary: 'Carries entries of the journal between sentinels. Not for clients.',
  complexity: 'O(N) for N entries.',
  syntax: 'master-name request',
  flags: ['admin', 'only_sentinel'],
  run(ctx, args) {
    const journal = journalOf(ctx, args)
    if (journal !== undefined) ctx.answer(journal.answer(args.text(3, 2 ** 24)) ?? { error: OTHER_JOURNAL })
  },
})
