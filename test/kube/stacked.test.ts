/* Changes on top of each other in a release with 200 MB. It prints the longest pause of a writer. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { expect, test } from 'vitest'
import { countDuring } from './counter.ts'
import { useRelease } from './release.ts'
import { useStore } from './store.ts'

const endpoint = useStore()
const release = useRelease('stacked', {})

test('password, memory, image and backups lose nothing, and raise no warning', async () => {
  await release.createSecret('store', { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' })
  await release.install()
  const [primary] = await release.settled()
  const redis = new Redis({ host: primary!.ip, password: release.password })
  for (let batch = 0; batch < 200; batch++)
    await redis.mset(Array.from({ length: 1000 }, (_, n) => [`${batch}:${n}`, randomBytes(1000)]).flat())
  redis.disconnect()
  const { wrong } = await countDuring(release, 'count', async () => {
    await release.patchSecret('holdfast-auth', { password: 'second' })
    for (const changed of [
      { 'server.resources.limits.memory': '1200Mi' },
      { 'image.repository': 'docker.io/library/holdfast' },
      { backup: { to: 's3://shop/stacked', credentialsSecret: 'store', s3: { endpoint } } },
    ]) {
      release.values = { ...release.values, ...changed }
      await release.apply('upgrade')
      await sleep(10_000)
    }
  })
  expect([wrong, (await release.events()).match(/^Warning.*/gm)]).toEqual([[], null])
})
