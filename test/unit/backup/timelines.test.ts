/* Which timeline a restore takes when a primary that has been replaced went on archiving. */
import { describe, expect, test } from 'vitest'
import { Timelines } from '../../../cli/jobs/backups/timelines.ts'

const segment = (timeline, parent, [firstMs, lastMs], [start, end]) => ({
  timeline,
  parent,
  firstMs,
  lastMs,
  start,
  end,
  isFirst: false,
})

describe.each([
  ['before', 1000],
  ['after', 1200],
])("the replaced primary's first stored mark is %s that of its successor", (_, firstMs) => {
  function timelinesOf(...more) {
    const timelines = new Timelines()
    timelines.add([
      segment('replaced', 'replaced', [firstMs, 1400], [50, 300]),
      segment('successor', 'replaced', [1100, 1300], [100, 200]),
      segment('successor', 'successor', [1500, 2000], [200, 400]),
      ...more,
    ])
    return timelines
  }
  const timelineAt = (timelines, ms) => timelines.at(ms, new Set()).segment.timeline

  test('the successor counts from its first mark on', () => {
    const times = [1100, 1300, 1450, 9000]
    expect(times.map(ms => timelineAt(timelinesOf(), ms))).toEqual(times.map(() => 'successor'))
  })

  test('the timeline that the target names counts, and not its parent', () => {
    const timelines = timelinesOf()
    timelines.preferred.push('successor')
    expect(timelineAt(timelines, 9000)).toBe('successor')
  })

  test('a third primary whose clock is behind counts, and not its ancestors', () => {
    const timelines = timelinesOf(segment('third', 'successor', [1050, 2500], [400, 500]))
    expect(timelineAt(timelines, 9000)).toBe('third')
  })
})
