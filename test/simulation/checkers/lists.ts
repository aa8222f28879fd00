/*
 * Judges a history of appends and reads by the lists as they are at the end, and knows nothing else of the
 * servers. Lists only grow, so the final one is the order of all appends, and each read must be a prefix of it.
 */
import { type Append, describe, type Operation, type Read } from './operation.ts'
import { Violation } from './violation.ts'

export interface AcceptedLoss {
  /** From the operator's command until the appliance was whole again, in virtual ms. */
  readonly from: number
  readonly until: number
  /** All that it may have cost. */
  readonly elements: ReadonlySet<string>
}

/** The history is judged as if the elements of an accepted loss had never been shown before its end. */
export function checkLists(
  history: readonly Operation[],
  lists: ReadonlyMap<string, readonly string[]>,
  loss: AcceptedLoss | null = null,
): Violation[] {
  const names = new Set([...lists.keys(), ...history.map(({ list }) => list)])
  return [...names].flatMap(name => {
    const operations = history.filter(({ list }) => list === name)
    const final = lists.get(name) ?? []
    const promised = operations.filter(({ promised }) => promised)
    const gone = loss?.elements.difference(new Set(final))
    const binding = promised.map(each => (loss && each.invokedAt < loss.until ? without(each, gone!) : each))
    const earlier = promised.filter(({ completedAt }) => loss !== null && completedAt < loss.from)
    return [
      ...lost(binding, final),
      ...unwanted(name, operations, final),
      ...dirty(binding, final),
      ...stale(earlier),
      ...stale(binding),
    ]
  })
}

/** How many elements that clients were promised the loss has cost. */
export function costOf(history: readonly Operation[], loss: AcceptedLoss | null): number {
  const promised = history.filter(({ promised }) => promised)
  return loss?.elements.intersection(new Set(promised.flatMap(shown))).size ?? 0
}

function without(operation: Operation, gone: ReadonlySet<string>): Operation {
  if (operation.kind === 'append')
    return gone.has(operation.element) ? { ...operation, outcome: 'unknown' } : operation
  return { ...operation, elements: operation.elements.filter(element => !gone.has(element)) }
}

/** What a client knows to be in the list after this. */
function shown(operation: Operation): readonly string[] {
  if (operation.kind === 'read') return operation.elements
  return operation.outcome === 'acknowledged' ? [operation.element] : []
}

function* lost(operations: readonly Operation[], final: readonly string[]): Generator<Violation> {
  const accounted = new Set(final)
  for (const operation of operations) {
    if (operation.kind === 'read' && departure(operation, final) < 0) continue
    for (const element of shown(operation)) {
      if (accounted.has(element)) continue
      accounted.add(element)
      yield new Violation('lost', `${element} is gone after ${describe(operation)}`)
    }
  }
}

function* unwanted(
  name: string,
  operations: readonly Operation[],
  final: readonly string[],
): Generator<Violation> {
  const appends = new Map<string, Append>()
  for (const operation of operations)
    if (operation.kind === 'append') appends.set(operation.element, operation)
  const seen = new Set<string>()
  for (const element of final) {
    const append = appends.get(element)
    if (seen.has(element)) yield new Violation('duplicated', `${element} is in ${name} twice`)
    else if (append === undefined)
      yield new Violation('invented', `nobody has appended ${element} to ${name}`)
    else if (append.outcome === 'refused')
      yield new Violation('refused', `${describe(append)} was refused, but is there`)
    seen.add(element)
  }
}

function* dirty(operations: readonly Operation[], final: readonly string[]): Generator<Violation> {
  for (const operation of operations) {
    const at = operation.kind === 'read' ? departure(operation, final) : misplacement(operation, final)
    if (at < 0) continue
    const element = operation.kind === 'read' ? operation.elements[at] : operation.element
    const text = `${describe(operation)} has ${element} at index ${at}, the final list ${final[at] ?? 'nothing'}`
    yield new Violation('dirty', text)
  }
}

function departure({ elements }: Read, final: readonly string[]): number {
  return elements.findIndex((element, at) => element !== final[at])
}

/** The length in an acknowledgement is a read too. An element that is absent is lost instead. */
function misplacement({ outcome, element, length }: Append, final: readonly string[]): number {
  return outcome === 'acknowledged' && final[length - 1] !== element && final.includes(element)
    ? length - 1
    : -1
}

function* stale(operations: readonly Operation[]): Generator<Violation> {
  /** For each element the operation that has shown it first, in the order of their ends. */
  const witnesses = new Map<string, Operation>()
  for (const operation of operations.toSorted((a, b) => a.completedAt - b.completedAt)) {
    for (const element of shown(operation)) witnesses.getOrInsert(element, operation)
  }
  for (const read of operations) {
    if (read.kind !== 'read' || !read.fromPrimary) continue
    const has = new Set(read.elements)
    for (const [element, witness] of witnesses) {
      if (witness.completedAt >= read.invokedAt) break
      if (has.has(element)) continue
      yield new Violation('stale', `${describe(read)} misses ${element}, after ${describe(witness)}`)
      break
    }
  }
}
