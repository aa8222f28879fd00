/** An entry of the journal, as files, peers, the API and the webhook have it (docs/events.md). */

import { printable } from '../bytes/printable.ts'
import {
  anyString,
  assumed,
  count,
  type Infer,
  listOf,
  matching,
  oneOf,
  optional,
  record,
  type Schema,
  where,
} from '../replication/schema.ts'

export const KINDS = [
  'failover',
  'condition',
  'member',
  'setting',
  'user',
  'flush',
  'restore',
  'job',
  'test',
] as const

const TEXT_MAX = 600

/** The last words of a member's removal, by which other processes know it. */
export const WAS_REMOVED = 'was removed'

const line: Schema<string> = where(anyString, value => value.length <= TEXT_MAX && printable(value) === value)

const actor = record({
  user: line,
  address: line,
  /** From CLIENT SETNAME; '' without one. */
  name: line,
})
export interface Actor extends Infer<typeof actor> {}

const conditionChange = record({
  code: line,
  /** That of a process, the name of a host, or '' for the whole deployment. */
  address: line,
  state: assumed<'began' | 'ended'>(line),
  /** See `Occurrence`. */
  processes: optional(listOf(line)),
  shard: optional(line),
  /** The codes of what its witness saw beneath it when it began. */
  effects: optional(listOf(line)),
})

export const journalEntry = record({
  id: matching(/^[\w-]{1,64}$/),
  /** ISO 8601, by the clock of `node`. */
  at: matching(/^\d{4}-\d\d-\d\dT[\d:.]{12}Z$/),
  /** Greater than that of every entry that `node` knew, whatever the clocks say. */
  order: count,
  /** A later release may have further kinds. */
  kind: assumed<(typeof KINDS)[number]>(matching(/^[a-z-]{1,32}$/)),
  /** Entries of one topic repeat or continue each other, and share their limits. */
  topic: line,
  severity: assumed<'info' | 'warning' | 'critical'>(matching(/^[a-z]{1,16}$/)),
  /** The process that has recorded it. */
  node: line,
  /** Whole sentences. */
  text: line,
  by: optional(actor),
  /** A command for a shell, without a target. */
  undo: optional(matching(/^holdfast [\w:. -]{1,200}$/)),
  condition: optional(conditionChange),
  /** The name of the job that it is a step of, or that it sums up. */
  job: optional(line),
  /** How many events it stands for, if more than one. It describes the last. */
  count: optional(count),
  webhook: optional(oneOf(['delivered', 'abandoned'])),
})
export interface JournalEntry extends Infer<typeof journalEntry> {}

/** What its witness says of an event. Witnesses that give the same `id` make one entry. */
export type Draft = Omit<JournalEntry, 'id' | 'at' | 'order' | 'node' | 'webhook'> & { readonly id?: string }

/** Any text, as an entry may have it. */
export function tidy(text: string, most: number = TEXT_MAX): string {
  const shown = printable(text.slice(0, most + 1))
  return (shown.length > most ? `${shown.slice(0, most - 3)}...` : shown).toWellFormed()
}

/** The names are quoted, so that they cannot pass for our own words. */
export function actorText({ user, address, name }: Actor): string {
  return `user ${JSON.stringify(user)} at ${address}${name && ` (client ${JSON.stringify(name)})`}`
}

/** For a log or a chat. */
export function entryText({ text, by, undo }: JournalEntry): string {
  return [text, by && `By ${actorText(by)}.`, undo && `To undo it: ${undo}`].filter(Boolean).join(' ')
}

/** Who asks for an action of the control plane. */
export function httpActor(address: string): Actor {
  return { user: '(control-token)', address, name: 'HTTP API' }
}

/** If that is a step of a job: the entry that sums it up, once there is one. */
export function summaryOf(entries: readonly JournalEntry[], step: JournalEntry): JournalEntry | undefined {
  if (step.job === undefined || step.kind === 'job') return undefined
  return entries.find(({ kind, job, order }) => kind === 'job' && job === step.job && order > step.order)
}

/** An event as people read it, and as the webhook gets it. */
export interface Message {
  readonly entry: JournalEntry
  readonly steps: readonly JournalEntry[]
}

/** Puts the steps of each job beneath its summary. */
export function withSteps(entries: readonly JournalEntry[]): Message[] {
  const beneath = Map.groupBy(entries, each => summaryOf(entries, each))
  return (beneath.get(undefined) ?? []).map(entry => ({ entry, steps: beneath.get(entry) ?? [] }))
}
