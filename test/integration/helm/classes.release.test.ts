/* Each value does to a running release what helm/classes.ts says. */
import { describe, expect, test } from 'vitest'
import { newCertificate } from '../../../cli/kubernetes/manager/certificate.ts'
import { CHANGES } from '../../../helm/classes.ts'
import { Manager, managed, stateIn, textsOf, wishIn } from '../../support/kubernetes/manager.ts'
import { type Manifest, render, type Values } from '../../support/kubernetes/manifest.ts'
import { ApiServer } from './api-server.ts'

const { ca, cert, key } = await newCertificate('ca', 'mine', { names: ['mine'], addresses: [] })
const TEXTS = {
  password: 'mine',
  secret: 'the-secret-that-is-mine',
  'ca.crt': ca,
  'tls.crt': cert,
  'tls.key': key,
}
const data = Object.fromEntries(Object.entries(TEXTS).map(([name, text]) => [name, btoa(text)]))
/** What the samples name as a Secret of the user's. */
const MINE = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'mine' }, data }

const specsOf = (objects: Manifest) =>
  objects
    .filter(({ kind }) => kind === 'StatefulSet')
    .toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name))
    .map(({ spec }) => spec)
const templatesOf = (objects: Manifest) => specsOf(objects).map(({ template }) => template)

/** The fields of which Kubernetes refuses a change. */
const immutableOf = (objects: Manifest) =>
  specsOf(objects).map(spec => [
    spec.selector,
    spec.serviceName,
    spec.podManagementPolicy,
    spec.volumeClaimTemplates,
  ])

/** What the manager has put in force, and what its rotation and its keeper of shards go by. */
function goalOf(objects: Manifest) {
  const { modes, sharing, usesProxy, controlToken, busSecret, hasTls, certificate } = stateIn(objects)!
  const { auth, servers, growing } = wishIn(objects)!
  const password = textsOf(objects, auth!.secret)![auth!.passwordKey]
  const { encryptsLinks } = stateIn(objects)!
  return [
    modes,
    sharing,
    usesProxy,
    controlToken,
    busSecret,
    hasTls,
    certificate,
    encryptsLinks,
    password,
    servers,
    growing,
  ]
}

describe.each([...Map.groupBy(CHANGES, ({ from }) => from)])('in a release with %j', (from, changes) => {
  let release: Promise<Manifest>
  const running = () => (release ??= managed([...render(from), MINE]))
  const ofClass = (kind: string) =>
    changes.filter(each => each.class === kind).map(({ name, sample }) => [name, sample] as const)

  async function upgrade(values: Values): Promise<[ApiServer, Manifest]> {
    const api = new ApiServer()
    api.objects = structuredClone(await running())
    return [api, await api.render({ ...from, ...values })]
  }

  if (ofClass('live').length > 0) {
    test('the live values together replace no server or sentinel', async () => {
      const factsOf = (objects: Manifest) => [templatesOf(objects), immutableOf(objects)]
      const after = render({ ...from, ...Object.fromEntries(ofClass('live')) })
      expect(factsOf(after)).toEqual(factsOf(await running()))
    })
  }

  test.each(ofClass('rolling'))('%s is rolling', async (name, sample) => {
    // Without a look into the cluster and without the other objects, it takes half the time.
    const shown = ['server', 'members', ...(from['cluster.enabled'] ? [] : ['sentinel'])]
    const after = render({ ...from, [name]: sample }, ...shown.map(file => `-s=templates/${file}.yaml`))
    const before = await running()
    expect(templatesOf(after)).not.toEqual(templatesOf(before))
    expect(immutableOf(after)).toEqual(immutableOf(before))
    expect(wishIn(after)!.fixed).toEqual(wishIn(before)!.fixed)
  })

  test.each(ofClass('a job'))('%s is a job', async (name, sample) => {
    const [api, after] = await upgrade({ [name]: sample })
    for (const object of after) api.apply(object)
    const manager = new Manager()
    expect(goalOf(await manager.settle(api.objects))).not.toEqual(goalOf(await running()))
    expect(manager.said.join()).not.toContain('refused')
  })

  test.each(ofClass('refused'))('%s is refused', async (name, sample) => {
    const outcome = await upgrade({ [name]: sample }).catch(error => error.stderr)
    if (typeof outcome === 'string') expect(outcome).toMatch(new RegExp(`\\): (\\w+, )*${name}(, \\w+)*: `))
    else expect(immutableOf(outcome[1])).not.toEqual(immutableOf(await running()))
  })
})
