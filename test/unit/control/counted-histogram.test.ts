import { Histogram, Registry } from 'prom-client'
import { expect, test } from 'vitest'
import { countedHistogram } from '../../../shared/control/counted-histogram.ts'

test("it is exported like prom-client's own", async () => {
  const [ours, theirs, buckets] = [new Registry(), new Registry(), [0.0001, 0.5, 2]]
  const observe = countedHistogram(ours, 'wait_seconds', 'A wait.', buckets)
  const model = new Histogram({ name: 'wait_seconds', help: 'A wait.', buckets, registers: [theirs] })
  for (const value of [0, 0.0001, 0.3, 0.5, 2, 2.5]) {
    observe(value)
    model.observe(value)
    expect(await ours.metrics()).toBe(await theirs.metrics())
  }
})
