/* The chart's `server.sharedConfig`, with its pods as local processes. */
import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { find, render, type Values } from '../../support/kubernetes/manifest.ts'
import { password, sentinelValues } from './pod-values.ts'

test('a release is switched on; changes outlast its pods, until the values change', {
  timeout: 400_000,
}, async () => {
  const values: Values = { ...(await sentinelValues()), 'auth.usersSecret': '', 'auth.controlToken': 'token' }
  const kubernetes = new Kubernetes(render(values))
  onTestFinished(() => kubernetes.close())
  const roll = async (changed: Values, sets = ['holdfast-sentinel', 'holdfast']) => {
    kubernetes.manifest = render(Object.assign(values, changed))
    for (const set of sets) {
      for (const { name } of kubernetes.podsOf(set).reverse()) {
        if (name === 'holdfast-2') {
          await kubernetes.pod(name).remove(0)
          rmSync(kubernetes.volume(name), { recursive: true })
        }
        await kubernetes.replace(name)
        await kubernetes.untilReady(set)
      }
    }
    const { code, output } = await kubernetes.runOnce(find(kubernetes.manifest, 'Pod', 'holdfast-check'))
    expect(code, output + kubernetes.report()).toBe(0)
  }
  const ask = (pod: number, secret: string, line: string) =>
    Conversation.open(
      { host: kubernetes.pod(`holdfast-${pod}`).ip, port: Number(values['server.port']) },
      30_000,
      ['', secret],
    )
      .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
      .then(String, String)
  await kubernetes.install()
  await kubernetes.untilReady('holdfast')
  await roll({ 'server.sharedConfig': 'prepare' }, ['holdfast'])
  await roll({ 'server.sharedConfig': 'yes' })
  expect(await ask(1, password, 'CONFIG SET maxmemory 100mb timeout 500 requirepass hush')).toBe('OK')
  await roll({ 'server.maxmemory': '120mb' }, ['holdfast'])
  for (const pod of [0, 1, 2])
    expect(await ask(pod, 'hush', 'CONFIG GET maxmemory timeout')).toBe('maxmemory,125829120,timeout,500')
  const change = ['node', '/app/kubernetes/main.js', 'password']
  expect(kubernetes.pod('holdfast-sentinel-0').exec(change, 'next\n')).toContain('All take the new password')
  await roll({ 'auth.password': 'next' })
  for (const pod of [0, 1, 2])
    expect((await ask(pod, 'next', 'PING')) + (await ask(pod, 'hush', 'PING'))).toMatch(/^PONG.*WRONGPASS/)
})
