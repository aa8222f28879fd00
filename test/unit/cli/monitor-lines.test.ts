/* The reader of MONITOR's lines for `holdfast check --shards`. */
import { expect, test } from 'vitest'
import { type MonitorLine, MonitorLines } from '../../../cli/jobs/check/shards/monitor-lines.ts'
import { quoteArg } from '../../../shared/config/split-args.ts'

test('every byte of a key comes back, wherever the lines are cut, and another reply ends them', () => {
  const key = String.fromCharCode(...Array(256).keys())
  const text = `+1.5 [0 [::1]:50312] "get" ${quoteArg(key)}\r\n+1.6 [12 lua] "set" "" "\\\\"\r\n+PONG\r\n`
  const bytes = Buffer.from(text)
  for (let cut = 0; cut < bytes.length; cut++) {
    const [reader, lines] = [new MonitorLines(), [] as MonitorLine[]]
    reader.read(bytes.subarray(0, cut), line => lines.push(line))
    expect(reader.hasEnded).toBe(false)
    reader.read(bytes.subarray(cut), line => lines.push(line))
    expect(reader.hasEnded).toBe(true)
    expect(lines).toEqual([
      { atUs: 1_500_000, db: 0, from: '[::1]:50312', words: ['get', key] },
      { atUs: 1_600_000, db: 12, from: 'lua', words: ['set', '', '\\'] },
    ])
  }
})
