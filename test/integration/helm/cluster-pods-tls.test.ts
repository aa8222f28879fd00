/* The chart's cluster mode as local processes with TLS and quorum writes. */
import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { find, render, type Values } from '../../support/kubernetes/manifest.ts'
import { certificate, clusterValues } from './pod-values.ts'

test('the cluster forms; after a new password, a primary that has lost its volume rejoins', async () => {
  const own = {
    'tls.enabled': true,
    'server.sharedConfig': 'yes',
    'tls.clientCertificates': true,
    'server.minReadySeconds': 1,
    'server.quorumWrites': 'receipt',
  }
  const values = { ...(await clusterValues()), 'auth.controlToken': 'token', ...own }
  const make = (changed: Values) => [...render({ ...values, ...changed }), certificate]
  const kubernetes = new Kubernetes(make({}))
  onTestFinished(() => kubernetes.close())
  const passes = async () => {
    for (const set of [0, 1, 2]) await kubernetes.untilReady(`holdfast-shard-${set}`)
    await kubernetes.untilReady('holdfast-manager')
    const { code, output } = await kubernetes.runOnce(find(kubernetes.manifest, 'Pod', 'holdfast-check'))
    expect(code, output + kubernetes.report()).toBe(0)
    expect(output).toContain('ok: every primary leads a sync set')
  }
  await kubernetes.install()
  await passes()
  const change = ['node', '/app/kubernetes/main.js', 'password']
  expect(kubernetes.pod('holdfast-shard-0-0').exec(change, 'another one\n')).toContain(
    'All take the new password',
  )
  // The secret of the bus follows from the password here, so it changes too.
  await kubernetes.apply(make({ 'auth.password': 'another one' }), 'helm')
  await kubernetes.pod('holdfast-shard-1-0').remove(0)
  rmSync(kubernetes.volume('holdfast-shard-1-0'), { recursive: true })
  await kubernetes.replace('holdfast-shard-1-0')
  await passes()
})
