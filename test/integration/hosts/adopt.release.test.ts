/* "On your own hosts" of docs/to-shards.md. */
import { readFileSync, writeFileSync } from 'node:fs'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { address, LoopbackHosts, PASSWORD } from './loopback-hosts.ts'

test('the hosts of init move to a cluster of init, and their proxies do without the old servers', async () => {
  const it = await LoopbackHosts.create()
  const holdfast = `HOLDFAST_ENCRYPT_LINKS=yes node '${it.main}'`
  const insist = (script: string) =>
    expect
      .poll(() => it.shell(script).then(() => 'done', String), { interval: 2000, timeout: 90_000 })
      .toBe('done')
  const founding = await it.init(1, 2, 3)
  it.launch(1, 2, 3)
  await insist(`export HOLDFAST_ENCRYPT_LINKS=yes\n${founding}`)
  const steps = await it.shell(
    'mkdir -p new/secrets && cp out/secrets/password out/secrets/node-secret new/secrets\n' +
      `${holdfast} init --hosts ${[4, 5, 6].map(address)} --shards 2 -o new -p ${it.port} --set warm-up=no`,
  )
  it.launchNodes('new')
  await insist(`${holdfast} ${/cluster create .*/.exec(steps)![0]}`)

  let closes = 0
  const client = new Redis({ host: address(1), port: it.port + 2, password: PASSWORD })
  onTestFinished(() => client.disconnect())
  await client
    .on('error', () => {})
    .on('reconnecting', () => closes++)
    .mset('a', 1, 'b', 2)
  const node = `${address(4)}:${it.port}`
  const said = await it.shell(`${holdfast} cluster adopt ${address(1)}:${it.port + 1} ${node} --for 0`)
  expect(said).toContain('The shards serve the URL now')
  expect([await client.incr('a'), await client.incr('b'), closes]).toEqual([2, 3, 0])

  await it.stop([1, 2, 3])
  const file = it.path('1/proxy.conf')
  const kept = readFileSync(file, 'utf8').replace(
    /^(sentinels|primary-name|deployment-id|logins-from) .*/gm,
    '',
  )
  const secret = readFileSync(it.path('new/secrets/node-secret'), 'utf8')
  writeFileSync(file, `${kept}\nshards ${node}\nmasteruser holdfast-node\nmasterauth ${secret}`)
  it.start(1, ['proxy'])
  await expect.poll(() => client.mget('a', 'b').catch(String), { timeout: 60_000 }).toEqual(['2', '3'])
}, 400_000)
