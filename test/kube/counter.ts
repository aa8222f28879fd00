/* An application that has only the URL, and notices each request that is lost or runs twice. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { onTestFinished } from 'vitest'
import { until } from './kubernetes.ts'
import type { Release } from './release.ts'

/** Increments a new key during the scenario. Returns the wrong replies, and how often it was disconnected. */
export async function countDuring(release: Release, key: string, scenario: () => Promise<unknown>) {
  const redis = new Redis(release.url, release.tls ? { tls: release.tls } : {}).on('error', () => {})
  onTestFinished(() => redis.disconnect())
  await until('the URL leads to a proxy', () => redis.ping())
  const met = { wrong: [] as unknown[], closed: 0 }
  redis.on('close', () => met.closed++)
  let isOver = false
  let longestMs = 0
  const count = async () => {
    for (let n = 1; !isOver && met.wrong.length === 0; n++) {
      const sent = performance.now()
      const reply = await redis.incr(key).catch(String)
      longestMs = Math.max(longestMs, performance.now() - sent)
      if (reply !== n) met.wrong.push(`${reply} instead of ${n}`)
      await sleep(10)
    }
  }
  const run = async () => {
    try {
      await scenario()
      await release.settled()
    } finally {
      isOver = true
    }
  }
  await Promise.all([count(), run()])
  console.log(`${await redis.get(key)} increments; the longest took ${Math.round(longestMs)} ms`)
  return met
}

export async function replaceProxies(release: Release): Promise<void> {
  const old = (await release.pods('proxy')).map(({ name }) => name)
  await release.kubectl('rollout restart deployment/holdfast-proxy')
  const names = () => release.kubectl('get pods -o name')
  await until('the old pods are gone', names, text => !old.some(name => text.includes(name)))
}
