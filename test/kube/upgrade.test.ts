/* From the chart and the image of the last release to these, while applications write. */
import { describe, expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { countDuring } from './counter.ts'
import { useRelease } from './release.ts'

const plain = { 'server.quorumWrites': 'no', 'proxy.enabled': false }

// The upgrade does not repeat the values in the third column.
describe.each([
  ['defaults', {}, {}, { quorumWrites: 'receipt', proxies: 2 }],
  ['asynchronous', {}, plain, { quorumWrites: 'no', proxies: 0 }],
  ['cluster', { 'cluster.enabled': true }, {}, { quorumWrites: 'receipt', proxies: 0 }],
])('%s', (name, values, once, modes) => {
  const release = useRelease(`upgrade-${name}`, { ...values, ...once })
  const applications = new Applications(release)
  const pods = async () => (await release.pods()).map(({ uid }) => uid)

  async function through(what: string, change: () => Promise<unknown>): Promise<void> {
    const scenario = () => applications.through(what, 'planned', change)
    if (modes.proxies === 0) await scenario()
    else expect((await countDuring(release, what, scenario)).wrong).toEqual([])
    expect(await release.modes()).toEqual(modes)
  }

  test('every pod is replaced, and no write is lost', async () => {
    release.version = 'released'
    await release.install()
    await release.settled()
    await applications.start()
    const before = await pods()
    release.version = 'current'
    release.values = values
    await through('upgrade', () => release.upgrade())
    expect((await pods()).filter(uid => before.includes(uid))).toEqual([])
    await release.helm('test')
  })

  test('a second upgrade replaces no pod', async () => {
    const before = await pods()
    await release.upgrade()
    expect(await pods()).toEqual(before)
  })

  if (release.isCluster)
    test('it gets a URL when it asks, which holds through a failover', async () => {
      await applications.through('proxies added', 'planned', () => release.upgrade({ 'proxy.enabled': true }))
      await release.readBinding()
      const { name } = (await release.settled())[0]!
      // This hash tag is in the first shard.
      const met = await countDuring(release, '{b}asked', () => release.kubectl(`delete pod ${name}`))
      expect(met).toEqual({ wrong: [], closed: 0 })
      await release.helm('test')
    })

  test('it rolls back', async () => {
    release.version = 'released'
    await through('rollback', () => release.helm('rollback', '1'))
  })
})
