/*
 * Records what a release on Kubernetes stores: the key `state` of its Secret, and a server's copy and
 * configuration. The manager and the pods of that checkout run as processes, so it needs dist/ and
 * node_modules.
 *
 *   node test/released/record-states.ts <checkout> <name>
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { freePorts } from '../support/free-port.ts'
import { until } from './tree.ts'

const [checkout, name] = process.argv.slice(2)
const support = resolve(checkout, 'test/support/kubernetes')
const { LocalRelease } = await import(join(support, 'local-release.ts'))
const { stateIn, textsOf } = await import(join(support, 'manager.ts'))

const isServing = state => state.stage === 'serving' && state.needs.limit > 0

/** The values of each variant, and those of a change that is under way when it is recorded. */
const VARIANTS = {
  default: { values: {} },
  tls: { values: { 'tls.enabled': true } },
  cluster: { values: { 'cluster.enabled': true, 'server.replicas': 1, 'proxy.enabled': false } },
  plain: {
    values: {
      'auth.enabled': false,
      'proxy.enabled': false,
      'server.quorumWrites': 'no',
      'server.sharedConfig': 'no',
    },
  },
  rotating: { values: {}, change: { 'auth.password': 'sésame' }, isReached: state => state.rotation?.since },
  preparing: {
    values: { 'server.sharedConfig': 'no' },
    change: { 'server.sharedConfig': 'yes' },
    isReached: state => state.sharing === 'prepare',
  },
  'stand-in': {
    values: {},
    change: { tls: { enabled: true, existingSecret: 'absent' } },
    isReached: state => state.standIn,
  },
}

for (const [variant, { values, change, isReached }] of Object.entries(VARIANTS)) {
  const release = new LocalRelease()
  const port = await freePorts(3)
  const ports = { port, controlPort: port + 1 }
  const isCluster = variant === 'cluster'
  const common = {
    server: { ...ports, primaryPort: port + 2, config: { 'warm-up': 'no' } },
    ...(isCluster ? { 'cluster.busPort': port + 2 } : { sentinel: { ...ports, replicas: 1 } }),
    proxy: { ...ports, replicas: 1 },
  }
  const root = join(release.directory, isCluster ? 'holdfast-shard-0-0' : 'holdfast-0')
  const onVolume = file => readFileSync(join(root, 'data', file), 'utf8')
  const reach = (what, holds) => until(what, async () => holds(stateIn(release.objects)))
  try {
    release.apply({ ...common, ...values })
    for (const pod of release.pods) if (pod.component !== 'proxy') await release.start(pod.name)
    await until('a server starts', async () => onVolume('holdfast.conf'))
    release.isReady = true
    await reach('it serves', isServing)
    if (change) {
      release.apply({ ...common, ...values, ...change })
      await reach('the change is under way', isReached)
    }
    await until('the copy follows', async () =>
      (isReached ?? (({ stage }) => stage === 'serving'))(JSON.parse(onVolume('release.json'))),
    )
    const directory = join(import.meta.dirname, 'states', name, variant)
    const files = {
      state: textsOf(release.objects, 'holdfast-state').state,
      'release.json': onVolume('release.json'),
      'holdfast.conf': onVolume('holdfast.conf').replaceAll(root, ''),
    }
    mkdirSync(directory, { recursive: true })
    for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text)
    console.log(`${variant} is recorded.`)
  } catch (error) {
    console.log(release.logs)
    throw error
  } finally {
    await release.remove()
  }
}
