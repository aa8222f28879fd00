/* The ring of kept messages, against a list. */
import { expect, test } from 'vitest'
import { MESSAGE_BYTES_MAX, MessageLog } from '../../../server/log/message-log.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'

test('it has the latest messages whole and without a gap, whatever their sizes', () => {
  const log = new MessageLog({ wallMs: () => 0, wallUs: () => 0, monotonicUs: () => 0 })
  const large = [30 << 20, 40 << 20, MESSAGE_BYTES_MAX]
  const sizeOf = (n: number): number =>
    n % 300 === 0 ? large[n / 300 - 1]! : n % 3 === 0 ? (n * 77_773) % 2e6 : n % 50
  log.countFrom(1)
  for (let n = 2; n < 1000; n++) {
    log.add(
      Args.ofList([Buffer.from('PUBLISH'), Buffer.from(`${n}`), Buffer.alloc(sizeOf(n), n)]),
      false,
      n,
      false,
    )
    let [number, bytes] = [log.keptAfter, 0]
    for (const page of log.pages) {
      for (let at = page.start; at < page.end;) {
        const { channel, end, text } = log.read(at)
        const isWhole = text.length === sizeOf(++number) && (text.at(-1) ?? number & 255) === (number & 255)
        if (!isWhole || latin1(channel) !== `${number}`) expect.fail(`${number} is damaged after ${n}`)
        bytes += end - at
        at = end
      }
    }
    expect(number).toBe(n)
    if (n === 299) expect([log.keptAfter > 1, bytes > 58 << 20]).toEqual([true, true])
  }
  expect(log.keptAfter).toBe(900)
})
