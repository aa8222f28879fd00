/* Which server of a real Redis with a sentinel a following pod takes for the primary. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { SourcePrimary } from '../../../cli/kubernetes/follow/source-primary.ts'
import type { Pod } from '../../../cli/kubernetes/pod.ts'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { startRedis, startSentinel } from '../../support/servers.ts'

const host = '127.0.0.1'
/** The pod does not have it, so it hears only the hellos. */
const OF_THE_SENTINEL = 'of-the-sentinel'

async function startSource() {
  const first = await startRedis({ args: ['--repl-diskless-sync-delay', '0'] })
  const second = await startRedis({ args: ['--replicaof', host, `${first.port}`] })
  await second.says(/Finished with success/)
  const config = `requirepass ${OF_THE_SENTINEL}\nsentinel monitor shop ${host} ${first.port} 1`
  const sentinel = await startSentinel({ config }, 'redis')
  await sentinel.says(/\+slave/)
  onTestFinished(async () => void (await Promise.all([first, second, sentinel].map(each => each.kill9()))))
  return { first, second, sentinel }
}

async function follow(port: number): Promise<SourcePrimary> {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-follow-'))
  const logins = { serverUser: '', password: '', sentinelPassword: '', secure: null }
  const lines: string[] = []
  const source = { host, port, primaryName: '', ...logins }
  const primary = new SourcePrimary({ dataDirectory } as Pod, source, line => lines.push(line))
  onTestFinished(() => {
    primary[Symbol.dispose]()
    rmSync(dataDirectory, { recursive: true })
  })
  await expect.poll(() => String(lines)).toContain('as the primary of')
  return primary
}

test('a Service of all servers is not taken for the primary, although it has once led there', async () => {
  const { first } = await startSource()
  const service = createServer(near => {
    const far = connect(first.port, host)
    for (const socket of [near, far]) socket.on('error', () => {})
    near.pipe(far).pipe(near)
  })
  await once(service.listen(0, host), 'listening')
  onTestFinished(() => void service.close())
  const primary = await follow((service.address() as AddressInfo).port)
  expect(primary.present?.port).toBe(first.port)
})

test('the hellos at follow.host tell of the next primary when the present one has died', async () => {
  const { first, second, sentinel } = await startSource()
  const primary = await follow(second.port)
  expect(primary.present?.port).toBe(first.port)
  await first.kill9()
  const talk = await Conversation.open({ host, port: sentinel.port }, 60_000, ['', OF_THE_SENTINEL])
  onTestFinished(() => talk.close())
  await expect.poll(() => talk.ask('SENTINEL', 'FAILOVER', 'shop')).toBe('OK')
  await expect.poll(() => primary.present?.port).toBe(second.port)
})
