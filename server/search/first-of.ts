/** Sorting in steps. */
import { Pace } from './steps.ts'
import { TopCollector } from './top-collector.ts'

/** Of a step of a heap, in units of `Pace`. */
const HEAP_WORK = 4

/** The first `count` in the order. */
export function* firstOf<Each>(
  all: Iterable<Each>,
  count: number,
  order: (a: Each, b: Each) => number,
): Generator<undefined, Each[]> {
  const pace = new Pace()
  const top = new TopCollector(count, order)
  for (const each of all) {
    if (top.wants(each)) top.add(each)
    if (pace.isDue(HEAP_WORK)) yield
  }
  const lastFirst: Each[] = []
  while (top.size > 0) {
    lastFirst.push(top.pop())
    if (pace.isDue(HEAP_WORK)) yield
  }
  return lastFirst.reverse()
}

export function byText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b)
}
