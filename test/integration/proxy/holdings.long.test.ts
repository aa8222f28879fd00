// Cursors and IDs behind a proxy, when the server restarts.
import { expect, test } from 'vitest'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import { plain } from '../../support/reply.ts'
import { startProxy, startServer } from '../../support/servers.ts'

const KEYS = 2000

test.each([
  ['holdfast', KEYS, 'PONG'],
  ['redis', 'closed', 'closed'],
] as const)('%s: a scan %s, the holder of an ID %s', async (maker, ...wanted) => {
  const server = await startServer(maker, { args: ['--enable-debug-command', 'yes'] })
  const proxy = await startProxy([await fixedSentinel(server.port)])
  const [scanner, holder, finished] = await Promise.all([1, 2, 3].map(() => proxy.connect()))
  await holder.pipeline([['DEBUG', 'POPULATE', KEYS], ['SAVE'], ['CLIENT', 'ID']])
  const [cursor, first] = plain(await scanner.send('SCAN', 0, 'COUNT', KEYS / 2)) as [string, string[]]
  const rest = ['SCAN', cursor, 'COUNT', 2 * KEYS]
  await finished.pipeline([['SCAN', 0], rest])
  await server.kill9()
  await server.start()
  const outcomes = [
    scanner.send(...rest).then(reply => new Set([...first, ...(plain(reply) as string[][])[1]]).size),
    ...[holder, finished].map(client => client.send('PING').then(plain)),
  ]
  expect(await Promise.all(outcomes.map(each => each.catch(() => 'closed')))).toEqual([...wanted, 'PONG'])
})
