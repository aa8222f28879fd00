/*
 * Each real server as our primary, with every write command that it has: what it propagates is applied here
 * without an error, and both end with the same data.
 */
import { expect, test } from 'vitest'
import { until } from '../support/appliance.ts'
import { splitWords } from '../support/conversation.ts'
import { hasOracles } from '../support/oracles.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { startHoldfast, startServer } from '../support/servers.ts'
import { MISSING_COMMANDS } from './missing-commands.ts'
import { WRITES } from './writes.ts'

/** Commands that count as writes and that no line can run with success. */
const NOT_RUN = ['migrate', 'cluster|flushslot', ...Object.values(MISSING_COMMANDS).flat()]

/** The data in a form that does not depend on the maker: DEBUG DIGEST covers neither times nor groups. */
async function contents(client: RawClient, fieldTimes: boolean): Promise<unknown[]> {
  const ask = async (...argv: (string | number)[]) => plain(await client.send(...argv))
  const found: unknown[] = [
    await ask('FUNCTION', 'LIST', 'LIBRARYNAME', 'lib').then(list => (list as []).length),
  ]
  for (const db of [1, 2, 0]) {
    await ask('SELECT', db)
    for (const key of ((await ask('KEYS', '*')) as string[]).sort()) {
      const type = await ask('TYPE', key)
      found.push(`${db} ${key}`, type, await ask('PEXPIRETIME', key))
      if (type === 'hash') {
        for (const field of ((await ask('HKEYS', key)) as string[]).sort()) {
          found.push(field, await ask('HGET', key, field))
          if (fieldTimes) found.push(await ask('HPEXPIRETIME', key, 'FIELDS', 1, field))
        }
      } else if (type === 'stream') {
        found.push(await ask('XRANGE', key, '-', '+'))
        for (const [, group, , , , , , last] of (await ask('XINFO', 'GROUPS', key)) as string[][]) {
          const pending = (await ask('XPENDING', key, group!, '-', '+', 100)) as unknown[][]
          found.push(
            group,
            last,
            pending.map(([id, consumer, , deliveries]) => [id, consumer, deliveries]),
          )
        }
      } else if (type === 'vectorset') {
        for (const name of (await ask('VRANGE', key, '-', '+')) as string[])
          found.push(name, await ask('VEMB', key, name, 'RAW'), await ask('VGETATTR', key, name))
      } else if (type === 'zset') {
        // The makers print scores differently, also for their digests.
        const items = (await ask('ZRANGE', key, 0, -1, 'WITHSCORES')) as string[]
        found.push(items.map((item, i) => (i % 2 === 0 ? item : Number(item))))
      } else found.push(await ask('DEBUG', 'DIGEST-VALUE', key))
    }
  }
  return found
}

test.for(['redis', 'redis-8.8', 'valkey-9.1'] as const)('every write of %s', async (maker, { skip }) => {
  skip(maker !== 'redis' && !hasOracles)
  const primary = await startServer(maker, { args: ['--repl-diskless-sync-delay', '0'] })
  const replica = await startHoldfast({ args: ['--replicaof', `127.0.0.1 ${primary.port}`] })
  const [theirs, ours] = await Promise.all([primary.connect(), replica.connect()])
  const info = async (client: RawClient, section: string) => String(plain(await client.send('INFO', section)))
  await until(
    'it follows',
    () => info(ours, 'replication'),
    text => text.includes('master_link_status:up'),
  )
  await until(
    'it counts',
    async () =>
      plain(
        (
          await theirs.pipeline([
            ['SET', 'k', 1],
            ['WAIT', 1, 100],
          ])
        )[1]!,
      ),
    n => n === 1,
  )

  // A second time in transactions, which a primary propagates differently.
  for (const [before, after] of [
    [[], []],
    [[['MULTI'], ['INCR', 'first']], [['EXEC']]],
  ]) {
    for (const line of WRITES) {
      const requests = []
      for (const text of line.split('; ')) {
        const words = splitWords(text)
        const at = words.findIndex(word => word.startsWith('<'))
        if (at >= 0) words[at] = String(plain(await theirs.send(...words[at]!.slice(1, -1).split(','))))
        requests.push(words)
      }
      const replies = await theirs.pipeline([...before!, ...requests, ...after!, ['WAIT', 1, 5000]])
      expect(plain(replies.at(-1)!), `${line}\n${replica.output.slice(-600)}`).toBe(1)
      expect(await info(ours, 'stats'), line).toContain('unexpected_error_replies:0\r')
      expect(await contents(ours, maker !== 'redis'), line).toEqual(await contents(theirs, maker !== 'redis'))
    }
  }
  expect(await info(theirs, 'stats')).toContain('sync_full:1\r')

  const writes = plain(await theirs.send('COMMAND', 'LIST', 'FILTERBY', 'ACLCAT', 'write')) as string[]
  const stats = [
    ...(await info(theirs, 'commandstats')).matchAll(/^cmdstat_(.*):calls=(\d+),.*failed_calls=(\d+)/gm),
  ]
  const succeeded = stats
    .filter(([, , calls, failed]) => Number(calls) > Number(failed))
    .map(([, name]) => name)
  const unrun = writes.map(name => name.toLowerCase()).filter(name => !succeeded.includes(name))
  expect(unrun.filter(name => !NOT_RUN.includes(name))).toEqual([])
  await Promise.all([primary.stop(), replica.stop()])
})
