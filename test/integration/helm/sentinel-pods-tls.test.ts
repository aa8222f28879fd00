/* The chart's servers and sentinels as local processes that speak TLS. */
import { expect, test } from 'vitest'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { find, render, type Values } from '../../support/kubernetes/manifest.ts'
import { certificate, sentinelValues } from './pod-values.ts'

test('with TLS and quorum writes helm test gets everywhere, and a new password needs no pause', async () => {
  const own = { 'server.quorumWrites': 'receipt', 'tls.enabled': true }
  const values = { ...(await sentinelValues()), 'auth.usersSecret': '', 'auth.controlToken': 'token', ...own }
  const make = (changed: Values) => [...render({ ...values, ...changed }), certificate]
  const secure = new Kubernetes(make({}))
  const passes = async () => {
    const { code, output } = await secure.runOnce(find(secure.manifest, 'Pod', 'holdfast-check'))
    expect(output).not.toContain('FAILED')
    expect(code, secure.report()).toBe(0)
  }
  try {
    await secure.install()
    await secure.untilReady('holdfast')
    await passes()
    const sets = ['holdfast-sentinel', 'holdfast']
    const [sentinel] = secure.podsOf('holdfast-sentinel')
    const change = ['node', '/app/kubernetes/main.js', 'password']
    expect(sentinel!.exec(change, 'an "other" one\n')).toContain('All take the new password')
    secure.manifest = make({ 'auth.password': 'an "other" one' })
    // Pods that were started with the old password serve applications that already have the new one.
    await passes()
    for (const set of sets) {
      for (const { name } of secure.podsOf(set).reverse()) {
        await secure.replace(name)
        await secure.untilReady(set)
      }
    }
    await passes()
    const [pod] = secure.podsOf('holdfast')
    expect(pod!.exec(change, '')).toContain('as one line of input')
  } finally {
    await secure.close()
  }
})
