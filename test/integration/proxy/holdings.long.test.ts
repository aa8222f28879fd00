// Cursors and IDs behind a proxy, when the server restarts, also as another release.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { here, programOf } from '../../released/tree.ts'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import { plain } from '../../support/reply.ts'
import { startHoldfast, startProxy } from '../../support/servers.ts'

const built = execFileSync(join(here, 'test/released/build-last.sh'), ['44e9611d'], { encoding: 'utf8' })
const programs = { '0.4.0': programOf(built.trim(), 'server'), this: undefined }
const KEYS = 2000

test.each([
  ['0.4.0', 'this', KEYS, 'PONG'],
  ['this', 'this', KEYS, 'PONG'],
  ['this', '0.4.0', 'closed', 'PONG'],
  ['0.4.0', '0.4.0', 'closed', 'closed'],
] as const)('from %s to %s release: a scan %s, the holder of an ID %s', async (from, to, ...wanted) => {
  const server = await startHoldfast({ program: programs[from] })
  const proxy = await startProxy([await fixedSentinel(server.port)])
  const [scanner, holder, finished] = await Promise.all([1, 2, 3].map(() => proxy.connect()))
  await holder.pipeline([['DEBUG', 'POPULATE', KEYS], ['SAVE'], ['CLIENT', 'ID']])
  const [cursor, first] = plain(await scanner.send('SCAN', 0, 'COUNT', KEYS / 2)) as [string, string[]]
  const rest = ['SCAN', cursor, 'COUNT', 2 * KEYS]
  await finished.pipeline([['SCAN', 0], rest])
  await server.kill9()
  server.program = programs[to]
  await server.start()
  const outcomes = [
    scanner.send(...rest).then(reply => new Set([...first, ...(plain(reply) as string[][])[1]]).size),
    ...[holder, finished].map(client => client.send('PING').then(plain)),
  ]
  expect(await Promise.all(outcomes.map(each => each.catch(() => 'closed')))).toEqual([...wanted, 'PONG'])
})
