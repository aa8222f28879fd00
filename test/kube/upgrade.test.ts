/* From the chart and the image of 0.7.0 to these and back, by each route, while applications write. */
import { describe, expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { countDuring } from './counter.ts'
import { until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const plain = { 'server.quorumWrites': 'no', 'server.sharedConfig': 'no', 'proxy.enabled': false }
const quick = { 'server.minReadySeconds': 5, 'sentinel.minReadySeconds': 5 }
/** Its maxmemory leaves room for the proxies, which a rendering without the cluster cannot know. */
const small = { ...quick, 'server.resources.limits.memory': '512Mi' }

// The upgrade does not repeat the values in the column `once`.
describe.each([
  ['defaults', 'helm', 'helm', {}, {}, 'receipt', 'proxy', 2],
  ['asynchronous', 'helm', 'helm', quick, plain, 'no', 'primary', 0],
  [
    'cluster',
    'helm',
    'helm',
    { 'cluster.enabled': true },
    { 'proxy.enabled': false },
    'receipt',
    'cluster',
    0,
  ],
  ['moved', 'helm', 'manifests', small, {}, 'receipt', 'proxy', 2],
  ['cache', 'helm', 'manifests', { ...quick, cache: true }, {}, 'no', 'proxy', 2],
  ['rendered', 'manifests', 'manifests', quick, {}, 'receipt', 'proxy', 2],
] as const)('%s, from %s to %s', (name, from, to, values, once, quorumWrites, service, proxies) => {
  const release = useRelease(`upgrade-${name}`, { ...values, ...once }, from)
  const applications = new Applications(release)
  const pods = async () => (await release.pods()).map(({ uid }) => uid)
  const kept = async () => {
    await release.readBinding()
    const servers = await release.pods('server')
    const config = (pod: (typeof servers)[number]) =>
      Promise.all(
        ['maxmemory', 'shared-config', 'masteruser'].map(each => release.ask(pod, `CONFIG GET ${each}`)),
      )
    return [release.url, await Promise.all(servers.map(config))]
  }

  async function through(what: string, change: () => Promise<unknown>): Promise<void> {
    const before = await kept()
    const scenario = () => applications.through(what, 'planned', change)
    if (service === 'proxy') expect((await countDuring(release, what, scenario)).wrong).toEqual([])
    else await scenario()
    expect([(await release.modes()).quorumWrites, await kept()]).toEqual([quorumWrites, before])
    expect(new URL(release.url).hostname).toBe(release.service(service))
  }

  test('every pod is replaced, and no write is lost', async () => {
    release.version = 'released'
    await release.install()
    await release.settled()
    await applications.start()
    const before = await pods()
    Object.assign(release, { version: 'current', route: to, values })
    await through('upgrade', () => release.upgrade())
    expect((await pods()).filter(uid => before.includes(uid))).toEqual([])
    expect((await release.modes()).proxies).toBe(proxies)
    if (to === 'helm') await release.helm('test')
  })

  test('a second upgrade replaces no pod', async () => {
    const before = await pods()
    await through('second upgrade', async () => {
      const output = await release.apply('upgrade')
      if (to === 'manifests') expect(output).not.toMatch(/created|pruned/)
      await release.readBinding()
    })
    expect(await pods()).toEqual(before)
  })

  if (from !== to) return

  if (release.isCluster)
    test('it gets a URL when it asks, which holds through a failover', async () => {
      await applications.through('proxies added', 'planned', () => release.upgrade({ 'proxy.enabled': true }))
      await release.readBinding()
      const { name } = (await release.settled())[0]!
      // This hash tag is in the first shard.
      const met = await countDuring(release, '{b}asked', () => release.kubectl(`delete pod ${name}`))
      expect(met).toEqual({ wrong: [], closed: 0 })
      await release.helm('test')
      await release.helm('rollback')
      await release.settled()
    })

  test('it goes back', async () => {
    release.version = 'released'
    await through('rollback', () => (to === 'helm' ? release.helm('rollback', '1') : release.upgrade()))
  })

  if (name === 'defaults')
    test('upgraded again, it gets the protections of a new release by what status names', async () => {
      const status = () => release.kubectl('exec holdfast-0 -- holdfast status').catch(String)
      release.version = 'current'
      await release.upgrade({ ...quick, 'auth.oldPasswordSeconds': 0 })
      expect(await status()).toMatch(/server.quorumWrites=durable.*tls.encryptLinks=true.*node-seed/s)
      await applications.through('closed', 'planned', async () => {
        await release.upgrade({ 'server.quorumWrites': 'durable', 'tls.encryptLinks': true })
        await until('all links are encrypted', status, text => /healthy/.test(text) && !/clear/.test(text))
      })
      await applications.stop()
      await release.patchSecret('holdfast-auth', { password: 'second', 'node-seed': 'a seed' })
      await release.untilEvent(/old password is no longer valid/)
      await release.readBinding()
      await release.kubectl(`delete pod ${(await release.settled())[0]!.name}`)
      const [primary] = await release.settled()
      expect(await release.ask(primary!, 'CONFIG GET masterauth')).toMatch(/^masterauth,\w{64}$/)
      expect(await applications.lostIn(release)).toEqual([])
      expect(await status()).not.toMatch(/loss of power|in the clear|node-seed/)
    })
})
