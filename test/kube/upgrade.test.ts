/* From the chart and the image of the last release to these, while applications write. */
import { describe, expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { useRelease } from './release.ts'

describe.each([
  ['sentinels', {}],
  ['cluster', { 'cluster.enabled': true }],
])('%s', (mode, values) => {
  const release = useRelease(`upgrade-${mode}`, { ...values, 'server.quorumWrites': 'receipt' })
  const applications = new Applications(release)

  test('every pod is replaced, and no write is lost', async () => {
    release.version = 'released'
    await release.install()
    await release.settled()
    await applications.start()
    const before = (await release.pods()).map(({ uid }) => uid)
    release.version = 'current'
    await applications.through('upgrade', 'planned', () => release.upgrade())
    expect((await release.pods()).filter(({ uid }) => before.includes(uid))).toEqual([])
    await release.helm('test')
  })

  test('it rolls back', async () => {
    release.version = 'released'
    await applications.through('rollback', 'planned', () => release.helm('rollback'))
  })
})
