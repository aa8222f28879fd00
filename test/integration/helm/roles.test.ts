/* What the chart's pods may do in the Kubernetes API. */
import { describe, expect, test } from 'vitest'
import { type Manifest, render, type Values } from '../../support/kubernetes/manifest.ts'

interface Right {
  readonly verb: string
  readonly resource: string
  readonly names?: string[]
}

const READING = ['get', 'list', 'watch']

function rightsOf(roles: Manifest): Right[] {
  return roles.flatMap(({ rules = [] }) =>
    rules.flatMap(({ resources, verbs, resourceNames: names }) =>
      resources.flatMap((resource: string) => verbs.map((verb: string) => ({ verb, resource, names }))),
    ),
  )
}

/** What the pods of a workload may change. */
function changesOf(manifest: Manifest, workload: string): string[] {
  const { spec } = manifest.find(({ metadata, spec }) => metadata.name === workload && spec?.template)!
  const bound = manifest
    .filter(({ subjects }) => subjects?.some(({ name }) => name === spec.template.spec.serviceAccountName))
    .map(({ roleRef }) => roleRef.name)
  const rights = rightsOf(manifest.filter(({ metadata }) => bound.includes(metadata.name)))
  return rights
    .filter(({ verb }) => !READING.includes(verb))
    .map(({ verb, resource }) => `${verb} ${resource}`)
}

const MINE = { 'auth.existingSecret': 'mine', 'auth.usersSecret': 'users', 'events.webhookSecret': 'hook' }

describe.each<Values>([
  {},
  { ...MINE, 'proxy.enabled': false, tls: { enabled: true, existingSecret: 'certificate' } },
  { ...MINE, cluster: { enabled: true, existingSecret: 'bus' } },
  { cluster: { enabled: true, growth: { enabled: true } } },
])('with %j', values => {
  const manifest = render(values)
  const rights = rightsOf(manifest)

  test('no right reaches beyond the namespace, or has a wildcard', () => {
    expect(manifest.filter(({ kind }) => kind.startsWith('Cluster'))).toEqual([])
    expect(JSON.stringify(manifest.map(({ rules }) => rules))).not.toContain('*')
  })

  test("all rights on Secrets have names, and the user's are only read", () => {
    const onSecrets = rights.filter(({ resource }) => resource === 'secrets')
    expect(onSecrets).not.toEqual([])
    // An empty list stands for all names.
    expect(onSecrets.filter(({ names }) => !names?.length)).toEqual([])
    const foreign = onSecrets.filter(({ names }) => names!.some(name => !name.startsWith('holdfast-')))
    expect(foreign.map(({ verb }) => verb)).toEqual('auth.existingSecret' in values ? ['get'] : [])
  })

  test('no right makes a pod, runs a command in one, or changes a pod template', () => {
    const named =
      /^(patch (secrets|configmaps|pods|(statefulsets|deployments)\/scale)|create secrets|delete (pods|statefulsets|persistentvolumeclaims))$/
    const unnamed = /^(create (events|pods\/eviction)|watch endpointslices|list (?!secrets|configmaps)\w+)$/
    const isHarmless = ({ verb, resource, names }: Right): boolean =>
      unnamed.test(`${verb} ${resource}`) ||
      (Boolean(names?.length) &&
        (named.test(`${verb} ${resource}`) || (READING.includes(verb) && !resource.includes('/'))))
    expect(rights.filter(right => !isHarmless(right))).toEqual([])
  })
})

test('a sentinel may change nothing, a proxy only evicts, and a node of a cluster only mends the state', () => {
  const manifest = render()
  expect(changesOf(manifest, 'holdfast-sentinel')).toEqual([])
  expect(changesOf(manifest, 'holdfast-proxy')).toEqual(['create pods/eviction'])
  expect(changesOf(render({ 'cluster.enabled': true }), 'holdfast-shard-0')).toEqual(['patch secrets'])
})

test('the manager may delete only the claims of shards, and only while the release has none', () => {
  const claimsOf = (values: Values) =>
    rightsOf(render(values)).filter(({ verb, resource }) => verb === 'delete' && /claims/.test(resource))
  expect(claimsOf({})[0].names.filter(name => !name.startsWith('data-holdfast-shard-'))).toEqual([])
  expect(claimsOf({ 'cluster.enabled': true, 'cluster.growth.enabled': true })).toEqual([])
})

test.each<[Values, string[]]>([
  [{}, ['holdfast', 'holdfast-manager', 'holdfast-proxy', 'holdfast-sentinel']],
  [{ serviceAccount: { create: false, name: 'ours' } }, ['ours', 'ours', 'ours', 'ours']],
])('with %j, the pods that have a token have the accounts %j', (values, accounts) => {
  const holders = render(values).filter(object => JSON.stringify(object).includes('serviceAccountToken'))
  expect(holders.map(({ spec }) => spec.template.spec.serviceAccountName).sort()).toEqual(accounts)
})

test('rbac.create=false leaves out just what templates/rbac.yaml shows', () => {
  const [roles, rest] = [render({}, '--show-only=templates/rbac.yaml'), render({ 'rbac.create': false })]
  expect(new Set(roles.map(({ kind }) => kind))).toEqual(new Set(['Role', 'RoleBinding']))
  // The wish lists the Roles that the chart has made.
  const setOf = (all: Manifest) => new Set(all.filter(({ data }) => !data?.wish))
  expect(setOf([...roles, ...rest])).toEqual(setOf(render()))
})
