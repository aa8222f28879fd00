/* The chart's cluster mode as local processes that speak TLS. */
import { expect, onTestFinished, test } from 'vitest'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { find, render, type Values } from '../../support/kubernetes/manifest.ts'
import { certificate, clusterValues } from './pod-values.ts'

test('with TLS the cluster forms, helm test gets everywhere, and a new password needs no pause', async () => {
  const own = {
    'tls.enabled': true,
    'tls.clientCertificates': true,
    'server.minReadySeconds': 1,
    'server.replicas': 1,
  }
  const values = { ...(await clusterValues()), 'auth.controlToken': 'token', ...own }
  const make = (changed: Values) => [...render({ ...values, ...changed }), certificate]
  const kubernetes = new Kubernetes(make({}))
  onTestFinished(() => kubernetes.close())
  const passes = async () => {
    for (const set of ['manager', 'shard-0', 'shard-1', 'shard-2'])
      await kubernetes.untilReady(`holdfast-${set}`)
    const { code, output } = await kubernetes.runOnce(find(kubernetes.manifest, 'Pod', 'holdfast-check'))
    expect(code, output + kubernetes.report()).toBe(0)
  }
  await kubernetes.install()
  await passes()
  const change = ['node', '/app/kubernetes/main.js', 'password']
  expect(kubernetes.pod('holdfast-shard-0-0').exec(change, 'another one\n')).toContain(
    'All take the new password',
  )
  // The secret of the bus follows from the password here, so it changes too.
  await kubernetes.apply(make({ 'auth.password': 'another one' }), 'helm')
  await kubernetes.replace('holdfast-shard-1-0')
  await passes()
})
