/* What the chart makes of a release that is the standby of another. */
import { expect, test } from 'vitest'
import { find, render, type Values } from '../../support/kubernetes/manifest.ts'

const EAST = 'holdfast-sentinels.east.svc.cluster.local'
const NAMESAKE = 'holdfast-sentinels.default.svc.east.example'
const peers = [{ ipBlock: { cidr: '10.8.0.0/16' } }]
const alone: Values = {
  'auth.existingSecret': 'east',
  'server.quorumWrites': 'receipt',
  'proxy.enabled': true,
}
const standby: Values = { ...alone, 'site.standbyOf': EAST, 'networkPolicy.otherSite': peers }
const manifest = render(standby)

test('all pods learn of the value, and removing it restarts no server or sentinel', () => {
  for (const name of ['holdfast-members', 'holdfast-sentinel'])
    expect(find(manifest, 'ConfigMap', name).data).toMatchObject({ 'standby-of': `${EAST}:26379` })
  expect(JSON.stringify(find(manifest, 'Deployment', 'holdfast-proxy'))).toContain('HOLDFAST_STANDBY_OF')
  const sets = (objects: typeof manifest) => objects.filter(({ kind }) => kind === 'StatefulSet')
  expect(sets(manifest)).toEqual(sets(render({ ...alone, site: null })))
})

test.each([
  ['server', [6379]],
  ['sentinel', [26379]],
  ['proxy', []],
])('a %s reaches the other site, and admits it to %j', (part, admitted) => {
  type Rule = { ports: { port: number }[] }
  const { ingress, egress } = find(manifest, 'NetworkPolicy', `holdfast-${part}`).spec as Record<
    string,
    Rule[]
  >
  const portsIn = (rules: Rule[]) =>
    rules
      .filter(rule => JSON.stringify(rule).includes('10.8.'))
      .flatMap(({ ports }) => ports.map(({ port }) => port))
  expect([portsIn(ingress!), portsIn(egress!)]).toEqual([admitted, [6379, 26379]])
})

test('a namesake in another cluster is followed under another ID', () => {
  const objects = render({ ...standby, 'site.standbyOf': `${NAMESAKE}:5000`, deploymentId: 'west' })
  expect(find(objects, 'ConfigMap', 'holdfast-members').data).toMatchObject({
    'standby-of': `${NAMESAKE}:5000`,
  })
})

test.each<[Values, string]>([
  [{ 'cluster.enabled': true }, 'cluster.enabled'],
  [{ 'server.quorumWrites': 'no' }, 'server.quorumWrites'],
  [{ 'server.persistence.enabled': false }, 'server.persistence.enabled'],
  [{ 'server.persistence.appendonly': false }, 'server.persistence.appendonly'],
  [{ 'follow.host': 'redis', 'follow.existingSecret': 'redis' }, 'follow.host'],
  [{ 'backup.restore.from': 's3://old', 'backup.credentialsSecret': 'store' }, 'backup.restore.from'],
  [{ 'auth.existingSecret': '' }, 'auth.existingSecret'],
  [{ 'tls.enabled': true }, 'tls.existingSecret'],
  [{ 'networkPolicy.otherSite': [] }, 'networkPolicy.otherSite'],
  [{ 'site.standbyOf': NAMESAKE }, 'deploymentId'],
  [{ 'site.standbyOf': 'holdfast-sentinels.default.svc.cluster.local' }, 'is this release'],
])('a standby refuses %j', (values, reason) => {
  expect(() => render({ ...standby, 'proxy.enabled': false, ...values })).toThrow(
    new RegExp(`site.standbyOf: .*${reason}`),
  )
})
