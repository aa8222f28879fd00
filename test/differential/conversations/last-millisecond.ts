/*
 * The millisecond in which a key expires, on Holdfast and on a real redis-server: a key that already has this
 * expiry still exists, with a TTL of 0 ms; a key that gets it then is deleted at once. Inside a transaction
 * the time does not change, so keys with expiries around it show both cases.
 */
import { beforeAll, expect, test } from 'vitest'
import type { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import type { Request } from '../streams/generate.ts'
import type { Subject } from './subject.ts'

/** Expiries range from this many ms before the transaction is sent to this many ms after it. */
const before = 5
const after = 50

export function lastMillisecond(subject: Subject): void {
  let client: RawClient
  let dump: string
  beforeAll(async () => {
    client = await subject.server.connect()
    await client.send('SET', 'k', 'v')
    dump = plain(await client.send('DUMP', 'k')) as string
  })

  /** The TTL of each key, by the ms from the transaction to its expiry. */
  async function transaction(give: (key: string, time: number) => Request[]): Promise<Map<number, unknown>> {
    await client.send('FLUSHALL')
    const first = Date.now() - before
    const times = Array.from({ length: before + after }, (_, at) => first + at)
    const keys = times.map(time => `k${time}`)
    const clock = first + 1_000_000
    await client.send('SET', 'clock', 'v', 'PXAT', clock)
    await client.pipeline([['MULTI'], ['PTTL', 'clock'], ...times.flatMap(time => give(`k${time}`, time))])
    await client.pipeline([...keys.map(key => ['PTTL', key]), ['KEYS', 'k*'], ['PTTL', 'clock']])
    const sentAt = Date.now()
    const replies = plain(await client.send('EXEC')) as unknown[]
    const now = clock - (replies[0] as number)
    // Only redis-server's clock may have advanced, before its first command or between two.
    const mayHaveAdvanced = !subject.isHoldfast && (now !== sentAt || replies.at(-1) !== replies[0])
    if (mayHaveAdvanced || now >= first + before + after - 1) return transaction(give)
    const left = replies.slice(-2 - keys.length, -2)
    expect((replies.at(-2) as unknown[]).toSorted()).toEqual(keys.filter((_, at) => left[at] !== -2))
    return new Map(times.map((time, at) => [time - now, left[at]]))
  }

  test('a key that has the time', async () => {
    const left = await transaction((key, time) => [['SET', key, 'v', 'PXAT', String(time)]])
    expect([...left]).toEqual([...left.keys()].map(ms => [ms, ms < 0 ? -2 : ms]))
  })

  test.each(['PEXPIREAT', 'GETEX', 'RESTORE'])('a key that %s gives the time', async name => {
    const left = await transaction((key, time) => {
      if (name === 'RESTORE') return [['RESTORE', key, String(time), dump, 'ABSTTL']]
      const set = ['SET', key, 'v']
      return [set, name === 'GETEX' ? ['GETEX', key, 'PXAT', String(time)] : [name, key, String(time)]]
    })
    expect([...left]).toEqual([...left.keys()].map(ms => [ms, ms <= 0 ? -2 : ms]))
  })
}
