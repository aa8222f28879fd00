/* `helm install` with no value but the image's tag, and an application that has only its URL. */
import { expect, test } from 'vitest'
import { countDuring, replaceProxies } from './counter.ts'
import { kill, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

const release = useRelease('defaults', {})
const WHOLE = { quorumWrites: 'durable', proxies: 2 }
const primary = async () => (await release.settled())[0]!

test('it has quorum writes and proxies, and the notes begin with their URL', async () => {
  const notes = await release.install()
  expect(notes).toContain(`NOTES:\nURL: redis://${new URL(release.url).host}\n`)
  await release.helm('test')
  expect(await release.modes()).toEqual(WHOLE)
})

test('a connection outlasts the kill of the primary', async () => {
  const met = await countDuring(release, 'kill', async () => kill(await primary()))
  expect(met).toEqual({ wrong: [], closed: 0 })
})

test('a rolling update of the proxies loses and doubles nothing, and ioredis moves by itself', async () => {
  const met = await countDuring(release, 'restart', () => replaceProxies(release))
  expect(met).toEqual({ wrong: [], closed: 0 })
})

test('upgrades and a rollback replace no pod', async () => {
  const pods = async () => (await release.pods()).map(({ uid }) => uid)
  const before = await pods()
  await release.upgrade()
  await release.upgrade({}, '--reuse-values')
  await release.helm('rollback')
  expect([await release.modes(), await pods()]).toEqual([WHOLE, before])
})

test('a new installation over the volumes has the data and both modes', async () => {
  const count = await release.ask(await primary(), 'INCR kill')
  await release.helm('uninstall', '--wait', '--cascade=foreground')
  const node = { 'kubernetes.io/hostname': 'node-1' }
  release.values = { 'server.nodeSelector': node, 'sentinel.nodeSelector': node }
  await release.install()
  expect(await release.modes()).toEqual(WHOLE)
  expect(await release.ask(await primary(), 'GET kill')).toBe(count)
  await release.helm('test')
})

test('status knows that all pods of that installation are on one node', async () => {
  const failure = () => release.kubectl('exec holdfast-sentinel-0 -- holdfast status').then(() => '', String)
  // DNS may still remember that a pod had no address between the installations.
  const report = await until('DNS knows all pods', failure, text => !text.includes('cannot be resolved'))
  expect(report).toMatch(/what can fail now: no host.*warning: All servers run on one host, node-1/s)
})
