/* `holdfast import` does not call two sides equal that have changed behind its comparison. */
import type { AddressInfo } from 'node:net'
import { describe, expect, onTestFinished, test } from 'vitest'
import { hasOracles } from '../../../support/oracles.ts'
import type { ServerProcess } from '../../../support/servers.ts'
import { ask, at, holdfast } from '../tool.ts'
import { ours, redis, through, url, useServers, withUsers } from './sides.ts'

/** A write precedes the next request every two seconds, at any load. */
function withSlowWriter(server: ServerProcess): Promise<AddressInfo> {
  let last = performance.now()
  return through(server, async text => {
    if (performance.now() - last > 2000) {
      last = performance.now()
      await ask(server, 'INCR n')
    }
    return text
  })
}

/** Acts when a comparison of a new import has read all keys, and asks whether the source is in place. */
function afterComparisons(server: ServerProcess, act: (round: number) => unknown): Promise<AddressInfo> {
  let round = -1
  let isDue = false
  return through(server, async text => {
    if (/SCAN.*COUNT\r\n\$[2-9]/s.test(text)) isDue = ++round > 0
    else if (isDue && text.includes('replication')) {
      isDue = false
      await act(round)
    }
    return text
  })
}

describe.skipIf(!hasOracles)('the verdict', () => {
  useServers()

  test.each(['dump', 'least'])('the user %s notices a slow writer', async user => {
    await ask(redis, 'SET n 0')
    const source = `redis://${user}:s3cret@${at(await withSlowWriter(redis))}`
    expect(await holdfast('import', source, at(ours))).toMatchObject({
      code: 2,
      out: expect.stringContaining('still being written to'),
    })
  })

  test('a save does not hide a late write', async () => {
    await ask(redis, 'SET n 0', 'SAVE')
    const way = await afterComparisons(redis, round => round === 2 && ask(redis, 'INCR n', 'SAVE'))
    expect(await holdfast('import', at(way), at(ours), '--method', 'dump')).toMatchObject({
      code: 2,
      out: expect.stringContaining('still being written to'),
    })
  })

  test.each([
    ['INCR n', 2],
    ['SET new 1', 2],
    ['SET passing 1 PX 1', 0],
  ])('without INFO, a late %s ends with %i', async (request, code) => {
    await ask(redis, 'SET n 0')
    const way = await afterComparisons(redis, round => round === 2 && ask(redis, request))
    const result = await holdfast('import', url(way, 'least'), at(ours))
    expect(result.code, result.out).toBe(code)
    expect(result.out).not.toContain('as of')
    expect(await ask(ours, 'MGET n new')).toEqual(await ask(redis, 'MGET n new'))
  })

  test.each([
    ['SET new 1', ''],
    ['INCR n', 'EA'],
  ])('without INFO and tracking, a late %s is noticed with the events "%s"', async (request, events) => {
    onTestFinished(() => ask(redis, ['CONFIG', 'SET', 'notify-keyspace-events', '']))
    await ask(redis, 'SET n 0', ['CONFIG', 'SET', 'notify-keyspace-events', events])
    const way = await afterComparisons(redis, round => round === 2 && ask(redis, request))
    expect(await holdfast('import', url(way, 'blind'), at(ours))).toMatchObject({
      code: 2,
      out: expect.stringContaining('still being written to'),
    })
  })

  test('without INFO, a late write is noticed although the token has expired during the copy', async () => {
    onTestFinished(() => withUsers(redis))
    await ask(redis, 'SET n 0')
    const late = await afterComparisons(redis, round => round === 2 && ask(redis, 'INCR n'))
    const way = await through(late, async text => {
      if (text.includes('MGET')) await ask(redis, 'ACL SETUSER least resetpass >next')
      return text
    })
    expect(await holdfast('import', url(way, 'least'), at(ours))).toMatchObject({
      code: 2,
      out: expect.stringContaining('still being written to'),
    })
  })

  test('without INFO and notifications, the verdict names a time before the late write', async () => {
    await ask(redis, 'SET n 0')
    let writtenMs = 0
    const way = await afterComparisons(redis, async round => {
      if (round !== 2) return
      writtenMs = Date.now()
      await ask(redis, 'INCR n')
    })
    const { out } = await holdfast('import', url(way, 'blind'), at(ours), '--quiet')
    expect(Date.parse(/^Equal: .* as of (\S+Z)/.exec(out)?.[1]), out).toBeLessThan(writtenMs)
  })

  test('a target that cannot refuse writers, and loses compared keys, is not equal', async () => {
    await ask(ours, 'MSET a 1 b 2')
    const way = await afterComparisons(ours, () => ask(redis, 'FLUSHALL'))
    expect(
      await holdfast('import', at(way), at(redis), '--method', 'dump', '--merge', '--unlocked'),
    ).toMatchObject({
      code: 2,
      out: expect.stringContaining('lacks at least 2 keys'),
      err: expect.stringContaining('Comparing again'),
    })
  })
})
