/** DEPLOYMENT: the journal, and how `holdfast members` writes the record of the deployment. */
import { command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import { NO_JOURNAL } from '../../../shared/config/journal.ts'
import { type DeploymentRecord, readRecord } from '../../../shared/replication/deployment.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'

const RECORD_BYTES_MAX = 64 * 1024

export const NOT_A_RECORD = 'ERR not a record of a deployment: at most 64 KiB of JSON in ASCII, as in INFO'

export function recordArg(args: Args): DeploymentRecord | null {
  const record = args.len[2]! > RECORD_BYTES_MAX ? null : readRecord(args.text(2))
  return /[^ -~]/.test(JSON.stringify(record)) ? null : record
}

function write(how: 'found' | 'change' | 'recall', { node, reply }: NodeContext, args: Args): void {
  const record = recordArg(args)
  if (record === null) return reply.error(NOT_A_RECORD)
  const acceptsLoss = args.argc === 4 && args.is(3, 'ACCEPT-LOSS')
  if (args.argc > 3 && !acceptsLoss) return reply.error(errors.syntax)
  if (how !== 'recall' && node.replication.isReplica()) return reply.error(errors.readOnly)
  const { deployment, pairing } = node
  const ofSite = how === 'found' && pairing.isPaired ? pairing.site!.refuseFounding(acceptsLoss) : null
  const error = ofSite ?? deployment[how](record)
  if (error === null) reply.ok()
  else reply.error(error)
}

const events = command<NodeContext>({
  name: 'EVENTS',
  group: 'server',
  since: '7.2.4',
  arity: -2,
  summary: "Returns the deployment's journal as JSON, or nil if it still has that digest.",
  complexity: 'O(N) for N entries',
  syntax: '[digest]',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  run({ reply, server }, args) {
    if (args.argc > 3) return reply.error(errors.syntax)
    if (server.journal === null) return reply.error(NO_JOURNAL)
    const listing = server.journal.kept.journal.listing(args.argc > 2 ? args.text(2, 64) : '')
    if (listing === null) reply.null()
    else reply.bulkText(listing)
  },
})

const testWebhook = command<NodeContext>({
  name: 'TEST-WEBHOOK',
  group: 'server',
  since: '7.2.4',
  arity: 2,
  summary: 'Records an event that only tests the webhook, and returns its ID.',
  complexity: 'O(N) for N entries',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  run({ reply, server }) {
    const kept = server.journal?.kept
    if (kept === undefined || kept.webhookState === 'none')
      return reply.error('ERR This server has no webhook; start it with journal-webhook')
    const entry = kept.record({ kind: 'test', topic: 'webhook', severity: 'info', text: 'This is a test.' })
    if (entry === null) reply.error('ERR There were too many tests; try again in a minute')
    else reply.bulkText(entry.id)
  },
})

const found = command<NodeContext>({
  name: 'FOUND',
  group: 'server',
  since: '7.2.4',
  arity: -3,
  summary: 'Gives a deployment its first record. All voters in it must follow this primary.',
  complexity: 'O(N^2) for N members',
  syntax: 'record [ACCEPT-LOSS]',
  flags: ['admin', 'noscript', 'stale', 'no_multi'],
  run: (ctx, args) => write('found', ctx, args),
})

const recall = command<NodeContext>({
  name: 'RECALL',
  group: 'server',
  since: '7.2.4',
  arity: 3,
  summary: 'Returns its record to a server of a cache that has lost it. Sentinels send this.',
  complexity: 'O(N^2) for N members',
  syntax: 'record',
  flags: ['admin', 'noscript', 'stale', 'no_multi'],
  run: (ctx, args) => write('recall', ctx, args),
})

const set = command<NodeContext>({
  name: 'SET',
  group: 'server',
  since: '7.2.4',
  arity: 3,
  summary: "Replaces the deployment's record by its next version.",
  complexity: 'O(N^2) for N members',
  syntax: 'record',
  flags: ['admin', 'noscript', 'may_replicate', 'no_multi'],
  run: (ctx, args) => write('change', ctx, args),
})

export const deployment = command<NodeContext>({
  name: 'DEPLOYMENT',
  group: 'server',
  since: '7.2.4',
  arity: -2,
  summary: 'Holds the journal, and the changes to the record of the members.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [events, found, helpCommand({ group: 'server', since: '7.2.4' }), recall, set, testWebhook],
})
