/**
 * The two phases of CONFIG SET. First everything that can fail is prepared, and nothing else hears of the new
 * values. Only when all of that has succeeded do they take effect, which cannot fail. Departs from Redis,
 * which applies the values one by one, and after a failure the old ones again.
 */
import { type Args, type Directive, Refusal, sameArgs, setArguments } from './directive.ts'

/** Applies a changed value. */
export type Applier = (value: string, previous: string, name: string) => void

/** Acts on a value at once, in a way that the old value undoes; returns null, or why it is refused. */
export type Putter = (value: string, previous: string, name: string) => string | null

/** A change that is ready. One of its functions is called, and neither can fail. */
export interface Prepared {
  commit?(): void
  /** Releases what was prepared; the store has the old values again. */
  abandon?(): void
}

/** Why a change is impossible, and the directive at fault if that need not be the first. */
export interface Objection {
  readonly reason: string
  readonly name?: string
}

/** Gets the names of those of its directives that change. */
export type Preparer = (changed: readonly string[]) => Prepared | Objection

interface Preparation {
  readonly prepare: Preparer
  readonly last: boolean
}

/** A directive, its current value, and what a change of it calls. */
export class Slot {
  readonly directive: Directive
  value: Args
  number: number
  /** Whether the file or the command line contained it. */
  given = false
  /** See `ConfigLine.isElsewhere`; of its last line. */
  givenElsewhere = false
  /** The value in the main file, if such a line overrides it. */
  overridden: Args | null = null
  readonly putters: Putter[] = []
  readonly preparations: Preparation[] = []
  readonly appliers: Applier[] = []

  constructor(directive: Directive) {
    this.directive = directive
    this.value = directive.initial
    this.number = directive.kind.number(directive.initial)
  }

  put(value: Args): void {
    this.value = value
    this.number = this.directive.kind.number(value)
  }
}

/** A pair of CONFIG SET. */
export interface Change {
  readonly name: string
  readonly slot: Slot
  readonly text: string
  readonly previous: Args
}

/** Stores the new values and prepares their effects; or restores the old ones and returns the error. */
export function prepareAll(changes: readonly Change[]): Prepared[] | string {
  for (const [i, change] of changes.entries()) {
    const reason = put(change)
    if (reason === null) continue
    restore(changes.slice(0, i + 1))
    return setFailed(change.name, reason)
  }
  const effective = changes.filter(takesEffect)
  const due = [...new Set(effective.flatMap(({ slot }) => slot.preparations))]
  const prepared: Prepared[] = []
  for (const preparation of due.sort((a, b) => Number(a.last) - Number(b.last))) {
    const own = effective.filter(({ slot }) => slot.preparations.includes(preparation))
    const result = preparation.prepare(own.map(({ slot }) => slot.directive.name))
    if ('reason' in result) {
      restore(changes)
      for (const each of prepared.reverse()) each.abandon?.()
      return setFailed(result.name ?? own[0]!.name, result.reason)
    }
    prepared.push(result)
  }
  return prepared
}

/** Calls each applier of the changed directives once. */
export function applyAll(changes: readonly Change[]): void {
  const ran = new Set<Applier>()
  for (const { slot, previous } of changes.filter(takesEffect)) {
    for (const applier of slot.appliers) {
      if (ran.has(applier)) continue
      ran.add(applier)
      applier(slot.value.join(' '), previous.join(' '), slot.directive.name)
    }
  }
}

function put({ slot, text, previous }: Change): string | null {
  const { kind, name } = slot.directive
  const value = kind.parse(setArguments(kind, text), slot.value, true)
  if (value instanceof Refusal) return value.reason
  slot.put(value)
  if (sameArgs(value, previous)) return null
  for (const putter of slot.putters) {
    const reason = putter(value.join(' '), previous.join(' '), name)
    if (reason !== null) return reason
  }
  return null
}

function restore(changes: readonly Change[]): void {
  for (const { slot, previous } of changes.toReversed()) {
    const failed = slot.value
    slot.put(previous)
    if (sameArgs(failed, previous)) continue
    for (const putter of slot.putters) putter(previous.join(' '), failed.join(' '), slot.directive.name)
  }
}

function takesEffect({ slot, previous }: Change): boolean {
  return slot.directive.reloads || !sameArgs(slot.value, previous)
}

export function setFailed(name: string, reason: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`
}
