/* Real processes go by the record, also beside a sentinel of Redis and one of the last release. */
import { expect, test } from 'vitest'
import { lastRelease, programOf } from '../../released/tree.ts'
import { agreedPrimary, masterName, startAppliance, until, untilSettled } from '../../support/appliance.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startProxy, startSentinel } from '../../support/servers.ts'

/** By default a split vote would be repeated only after six minutes. */
const monitor = ({ port }: ServerProcess): string =>
  `sentinel monitor ${masterName} 127.0.0.1 ${port} 2\nsentinel failover-timeout ${masterName} 10000`

async function ask(to: ServerProcess, ...words: string[]) {
  const client = await to.connect()
  const reply = await client.send(...words)
  client.close()
  return reply.kind === 'error' ? reply.text : plain(reply)
}

function untilSays(to: ServerProcess, words: string[], pattern: RegExp): Promise<string> {
  return until(
    words.join(' '),
    async () => String(await ask(to, ...words)),
    text => pattern.test(text),
  )
}

test('all sentinels are replaced, and a proxy that knew one of them follows the next failover', async () => {
  const { servers, sentinels: old } = await startAppliance('deployment-id one')
  const [primary] = servers
  const voters = []
  for (const server of servers) {
    const [, id] = /deployment_member_id:(\w+)/.exec(await ask(server, 'INFO', 'replication'))
    voters.push({ kind: 'server', host: '127.0.0.1', port: server.port, role: 'voter', id })
  }
  const write = (verb: string, version: number, sentinels: ServerProcess[]) => {
    const members = [
      ...voters,
      ...sentinels.map(({ port }) => ({ kind: 'sentinel', host: 'localhost', port })),
    ]
    return untilSays(
      primary,
      ['DEPLOYMENT', verb, JSON.stringify({ id: 'one', generation: 1, version, members })],
      /^OK$/,
    )
  }
  for (const each of old) {
    await ask(each, 'SENTINEL', 'CONFIG', 'SET', 'resolve-hostnames', 'yes')
    await ask(each, 'SENTINEL', 'SET', masterName, 'deployment-id', 'one')
  }
  await write('FOUND', 1, old)
  const proxy = await startProxy([old[0].port], { args: ['--deployment-id', 'one'] })
  expect(await ask(proxy, 'SET', 'k', 'v')).toBe('OK')

  // Its file names a replica as the primary.
  const ours = await startSentinel({
    config: `sentinel resolve-hostnames yes\n${monitor(servers[1])}\nsentinel deployment-id ${masterName} one`,
  })
  await write('SET', 2, [...old, ours])
  await untilSays(ours, ['SENTINEL', 'PROXIES', masterName], new RegExp(`${proxy.port},state,ok,listed,0`))
  await untilSays(ours, ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', masterName], new RegExp(`${primary.port}`))
  for (const each of old) await each.kill9()
  const config = monitor(primary)
  const sentinels = [
    ours,
    await startSentinel({ config }, 'redis'),
    await startSentinel({ config, program: programOf(lastRelease(), 'sentinel') }),
  ]
  await write('SET', 3, sentinels)
  await untilSettled({ servers, sentinels })
  await ours.kill9()
  await ours.start()
  await untilSettled({ servers, sentinels })

  await primary.kill9()
  await agreedPrimary({ servers, sentinels }, primary)
  expect(await ask(proxy, 'GET', 'k')).toBe('v')
  await proxy.stop()
  await untilSays(ours, ['SENTINEL', 'PROXIES', masterName], /^$/)
  const args = ['--logins-from', ours.configPath]
  expect(await ask(await startProxy([old[0].port], { args }), 'GET', 'k')).toBe('v')
  expect(await ask(ours, 'SENTINEL', 'PROXY', masterName, 'two', 'a', '1', 'ok')).toMatch('not the ID')
  expect(await ask(ours, 'SENTINEL', 'PROXY', masterName, 'one', 'a,b', '1', 'ok')).toMatch('Invalid')
})
