/**
 * Which entries make one message of the webhook. The steps of a job go with its summary, and the restarts
 * of a host with the end of its alarm. What comes too late for that goes alone.
 */
import { isAmong, isLoss, processesOf } from '../../health/causes.ts'
import type { Code } from '../../health/conditions.ts'
import { type JournalEntry, summaryOf } from '../entry.ts'
import { fingerprint, idAfter } from '../fingerprint.ts'
import { horizonOf } from '../job-watch.ts'
import type { Journal } from '../journal.ts'

/** Two witnesses of one event agree within this time whose entry stands. */
const AGREE_MS = 500
/** A process that has restarted learns within this time that it was missed. */
const LEARN_MS = 6000
/** Nothing waits longer for the entry that would carry it. */
const CARRIER_MS = 900_000
/** The two sides of a partition notice it, and its end, within this time of each other. */
const SIDES_MS = 30_000

/** Beside losses, this is what a host sees while it is cut off. */
const OF_ISOLATION: readonly Code[] = [
  'no-quorum',
  'no-leader',
  'no-proxy',
  'nobody-promotable',
  'link-down',
  'cluster-down',
  'webhook-failing',
]

export interface Routing {
  /** The entry in whose message it goes. */
  readonly carrier?: JournalEntry
  /** Without one: how long it waits before it goes alone. */
  readonly waitMs: number
  /** It is given up without a try. */
  readonly isMoot?: boolean
}

export const NEVER: Routing = { waitMs: Infinity, isMoot: true }

/** Whether the receiver does not take an entry, so that waiting for it is of no use. */
type IsRefused = (entry: JournalEntry) => boolean

export function routingOf(
  journal: Journal,
  entry: JournalEntry,
  wallMs: number,
  isRefused: IsRefused,
): Routing {
  const { kind, topic, job } = entry
  if (job !== undefined && kind !== 'job') {
    const summary = summaryOf(journal.entries, entry)
    return summary || entry.order > horizonOf(journal.entries) ? goingWith(summary, isRefused) : { waitMs: 0 }
  }
  if (kind === 'member' && topic.startsWith('start ')) {
    const loss = lossAround(journal, topic.slice('start '.length), entry.order, 0)
    return loss === undefined ? { waitMs: LEARN_MS } : goingWith(endOf(journal, loss), isRefused)
  }
  if (entry.condition === undefined) return { waitMs: kind === 'job' ? AGREE_MS : 0 }
  const began = beginningOf(journal, entry)
  if (began === undefined) return { waitMs: AGREE_MS }
  // Out of order, a receiver would keep an alarm that has ended, or resolve one that has returned.
  const previous =
    began === entry
      ? journal.entries.find(each => each.topic === topic && idAfter(topic, each.id) === entry.id)
      : began
  const isEarly = previous !== undefined && previous.webhook === undefined && !isRefused(previous)
  return ofIsolation(journal, began, wallMs) ?? { waitMs: isEarly ? Infinity : AGREE_MS }
}

function goingWith(carrier: JournalEntry | undefined, isRefused: IsRefused): Routing {
  if (carrier === undefined) return { waitMs: CARRIER_MS }
  return carrier.webhook === undefined && !isRefused(carrier) ? { carrier, waitMs: Infinity } : { waitMs: 0 }
}

export function beginningOf(journal: Journal, entry: JournalEntry): JournalEntry | undefined {
  if (entry.condition === undefined) return undefined
  if (entry.condition.state === 'began') return entry
  return journal.entries.find(({ id, topic }) => topic === entry.topic && fingerprint(id) === entry.id)
}

function endOf(journal: Journal, began: JournalEntry): JournalEntry | undefined {
  return journal.get(fingerprint(began.id))
}

/** The alarm that says that this process was gone at that point of the journal. */
function lossAround(
  journal: Journal,
  address: string,
  order: number,
  earlyMs: number,
): JournalEntry | undefined {
  return journal.entries.findLast(
    each =>
      each.condition?.state === 'began' &&
      isLoss(each.condition) &&
      processesOf(each.condition).includes(address) &&
      each.order - earlyMs < order &&
      order < (endOf(journal, each)?.order ?? Infinity),
  )
}

/** A host that was cut off, from the receiver too, returns with alarms about all the others. */
function ofIsolation(journal: Journal, began: JournalEntry, wallMs: number): Routing | null {
  const { condition, webhook } = began
  if (webhook === 'delivered' || !(isLoss(condition!) || isAmong(OF_ISOLATION, condition!))) return null
  const loss = lossAround(journal, began.node, began.order, SIDES_MS)
  // A fresh alarm is from a process that has heard of its own loss, and so is no longer cut off.
  if (loss?.webhook !== 'delivered' || wallMs - Date.parse(began.at) < LEARN_MS) return null
  if (endOf(journal, began) !== undefined) return NEVER
  return { waitMs: SIDES_MS }
}
