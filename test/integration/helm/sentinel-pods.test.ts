/*
 * The chart's servers and sentinels as local processes, with their own commands, configurations, probes and
 * signals: installed, killed, updated, scaled, restarted from old volumes, with and without the Kubernetes
 * API. An application writes through the primary's Service all the time; the test prints how long it waited
 * and what was lost.
 */
import { readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { Conversation, type Peer } from '../../../shared/io/net/conversation.ts'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { find, type Manifest, render, type Values } from '../../support/kubernetes/manifest.ts'
import type { PodProcess } from '../../support/kubernetes/pod-process.ts'
import { ServiceLoad } from '../../support/kubernetes/service-load.ts'
import { password, sentinelValues } from './pod-values.ts'

const label = 'holdfast.io/role'
const domain = 'default.svc.cluster.local'

let values: Values
let cluster: Kubernetes
let load: ServiceLoad
/** Another application, which asks the sentinels for the primary. */
let informed: ServiceLoad

/** The objects that the chart renders, and the Secret that they refer to. */
function manifest(): Manifest {
  const acl = (text: string) => Buffer.from(text).toString('base64')
  const data = {
    'server.acl': acl('user shop on >sesame ~shop:* +@all'),
    'sentinel.acl': acl('user shop on >sesame +sentinel|get-master-addr-by-name'),
  }
  return [...render(values), { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'users' }, data }]
}

async function ask(pod: PodProcess, ...words: string[]): Promise<unknown> {
  try {
    const port = pod.container.ports![0]!.containerPort
    const conversation = await Conversation.open({ host: pod.ip, port }, 2000, ['', password])
    return await conversation.ask(...words).finally(() => conversation.close())
  } catch (error) {
    return (error as Error).message
  }
}

const servers = () => cluster.podsOf('holdfast')
const sentinels = () => cluster.podsOf('holdfast-sentinel')

/** Pods that report the role of primary. */
async function primaries(): Promise<PodProcess[]> {
  const roles = await Promise.all(servers().map(pod => ask(pod, 'ROLE')))
  return servers().filter((_, at) => Array.isArray(roles[at]) && roles[at][0] === 'master')
}

/** Kills the primary, and restarts it when another pod has taken its place; returns that pod. */
async function replaceKilled(old: PodProcess): Promise<PodProcess> {
  const replaced = Promise.withResolvers<void>()
  old.kill9(replaced.promise)
  const isAnother = (found: PodProcess[]) => found.length === 1 && found[0] !== old
  const [promoted] = await cluster.until('another primary', primaries, isAnother)
  replaced.resolve()
  return promoted!
}

const labelled = (role: string) =>
  servers()
    .filter(pod => cluster.labelsOf(pod)[label] === role)
    .map(({ name }) => name)

/** There is one primary, which its label, the Service and all sentinels name, and all replicas follow it. */
async function settled(not = ''): Promise<PodProcess> {
  const view = async () => {
    const found = await primaries()
    const name = found.length === 1 ? found[0]!.name : `${found.length} primaries`
    const named = await Promise.all(
      sentinels().map(pod => ask(pod, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')),
    )
    const links = await Promise.all(servers().map(pod => ask(pod, 'INFO', 'replication')))
    const up = links.filter(text => /role:master|master_link_status:up/.test(String(text))).length
    const hosts = [...new Set(named.map(address => String(address).split('.')[0]))].join()
    const behind = cluster.endpoints('holdfast-primary').map(pod => pod.name)
    return [name, hosts, labelled('primary').join(), behind.join(), `${up} of ${servers().length}`]
  }
  const [name] = await cluster.until(
    'one primary, for everybody',
    view,
    ([name, hosts, ...rest]) =>
      name !== not &&
      hosts === name &&
      rest[0] === name &&
      rest[1] === name &&
      rest[2] === `${servers().length} of ${servers().length}`,
  )
  return cluster.pod(name!)
}

/** Waits until each sentinel knows all others and can run a failover. */
async function watched(): Promise<void> {
  // They learn of replicas from INFO, which they request every 10 s by default.
  await Promise.all(sentinels().map(pod => ask(pod, 'SENTINEL', 'DEBUG', 'INFO-PERIOD', '500')))
  await cluster.until(
    'the sentinels know everybody',
    () => Promise.all(sentinels().map(pod => ask(pod, 'SENTINEL', 'MASTER', 'mymaster'))),
    views =>
      views.every(view => {
        const fields = (Array.isArray(view) ? view : []) as string[]
        const field = (name: string) => Number(fields[fields.indexOf(name) + 1])
        return (
          field('num-slaves') >= servers().length - 1 &&
          field('num-other-sentinels') === sentinels().length - 1
        )
      }),
  )
}

async function namedPrimary(sentinel: Peer): Promise<Peer> {
  const conversation = await Conversation.open(sentinel, 1000, ['', password])
  const answer = await conversation.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')
  conversation.close()
  if (!Array.isArray(answer)) throw new Error(String(answer))
  return { host: String(answer[0]), port: Number(answer[1]) }
}

/** Moves the role of primary to a pod by a planned failover. */
async function moveTo(name: string): Promise<void> {
  if ((await settled()).name === name) return
  const to = [`${name}.holdfast-data.${domain}`, String(values['server.port'])]
  const request = () => ask(sentinels()[0]!, 'SENTINEL', 'FAILOVER', 'mymaster', 'TO', ...to)
  await cluster.until('a failover begins', request, reply => reply === 'OK')
  await cluster.until(`${name} is the primary`, settled, pod => pod.name === name)
}

/** Waits until the primary's INFO has all these lines about quorum writes, and returns it. */
async function untilQuorum(...lines: string[]): Promise<PodProcess> {
  const look = async () => {
    const primary = await settled()
    return { primary, info: String(await ask(primary, 'INFO', 'quorum')) }
  }
  const hasAll = ({ info }: { info: string }) => lines.every(line => info.includes(`quorum_${line}\r\n`))
  return (await cluster.until(lines.join(), look, hasAll)).primary
}

const leading = (members: number) =>
  untilQuorum('state:leader', `members:${members}`, `members_online:${members}`)

/** The number of cluster events that were already checked. */
let told = 0

/** Prints how long the applications waited and what they lost; returns the number of lost writes. */
async function account(what: string, primary: PodProcess): Promise<number> {
  await Promise.all([load.more(50), informed.more(50)])
  const gaps = [load.takeGap(), informed.takeGap()]
  const at = { host: primary.ip, port: primary.port('redis') }
  const lost = (await load.lost(at)) + (await informed.lost(at))
  console.log(
    `${what}: writes waited ${gaps[0]} ms at most by the Service, ${gaps[1]} ms by the sentinels; ` +
      `${lost} acknowledged writes lost`,
  )
  for (const event of cluster.events.slice(told)) if (/Handed over|Nobody/.test(event)) console.log(event)
  told = cluster.events.length
  return lost
}

/** Earlier events are not counted. */
function forgetGaps(): void {
  load.takeGap()
  informed.takeGap()
}

/** Rendering blocks this process and its applications, so gaps count only after it. */
async function upgrade(): Promise<void> {
  const next = manifest()
  await Promise.all([load.more(2), informed.more(2)])
  forgetGaps()
  await cluster.upgrade(next)
}

beforeAll(async () => {
  values = await sentinelValues()
  cluster = new Kubernetes(manifest())
})

// Each test continues with the state that the last one left.
let broken = false
beforeEach(() => {
  if (broken) throw new Error('the test before this one failed')
})

afterEach(({ task }) => {
  if (task.result?.state !== 'fail' || broken) return
  broken = true
  console.log(cluster.report())
})

afterAll(async () => {
  await Promise.all([load?.stop(), informed?.stop()])
  await cluster?.close()
})

test('all pods at once, from empty volumes: one primary, which the Service leads to', async () => {
  const started = performance.now()
  await cluster.install()
  const first = await settled()
  expect(first.name).toBe('holdfast-0')
  await cluster.untilReady('holdfast')
  await watched()
  console.log(`installed in ${Math.round(performance.now() - started)} ms`)
  expect(labelled('replica')).toEqual(['holdfast-1', 'holdfast-2'])
  expect(cluster.api.refused()).toEqual([])
  for (const pod of [...servers(), ...sentinels()]) {
    expect(await ask(pod, 'AUTH', 'shop', 'sesame')).toBe('OK')
    expect(String(await ask(pod, 'AUTH', 'shop', 'other'))).toContain('WRONGPASS')
  }
  const { code, output } = await cluster.runOnce(find(cluster.manifest, 'Pod', 'holdfast-check'))
  expect(output).not.toContain('FAILED')
  expect(code).toBe(0)
  const service = (name: string, port: string) => ({ host: `${name}.${domain}`, port: Number(values[port]) })
  load = new ServiceLoad(async () => service('holdfast-primary', 'services.primary.port'), password, 'k')
  const sentinel = service('holdfast-sentinel', 'services.sentinel.port')
  informed = new ServiceLoad(() => namedPrimary(sentinel), password, 'i', true)
  await informed.more(50)
  await load.more(50)
})

test('the primary is killed while the API is away: the sentinels promote, the Service follows later', async () => {
  const old = await settled()
  forgetGaps()
  await cluster.api.stop()
  const promoted = await replaceKilled(old)
  await cluster.until(
    'the old one is a replica',
    () => ask(old, 'ROLE'),
    role => String(role).startsWith('slave'),
  )
  expect(labelled('primary')).toEqual([old.name])
  await cluster.api.start()
  expect((await settled()).name).toBe(promoted.name)
  const lost = await account('kill -9 of the primary without the API (until it is back)', promoted)
  // One write for each application, because replication is asynchronous.
  expect(lost).toBeLessThanOrEqual(2)
})

test('the primary is killed: the Service leads to the next one', async () => {
  const old = await settled()
  await watched()
  await load.more(50)
  forgetGaps()
  await replaceKilled(old)
  const promoted = await settled(old.name)
  const lost = await account('kill -9 of the primary', promoted)
  expect(lost).toBeLessThanOrEqual(2)
})

test('a node dies with the primary on it: the next primary takes the label off its pod', async () => {
  const old = await settled()
  await watched()
  await load.more(50)
  forgetGaps()
  // Its probes have stopped too: for Kubernetes it is ready until the node is missed.
  old.loseNode()
  const others = () => cluster.endpoints('holdfast-primary').map(({ name }) => name)
  const [next] = await cluster.until('another pod behind the Service', others, ([name, ...rest]) => {
    return name !== undefined && name !== old.name && rest.length === 0
  })
  expect(old.ready).toBe(true)
  expect(await account('a node that dies with the primary', cluster.pod(next!))).toBeLessThanOrEqual(2)
  await cluster.replace(old.name, 0)
  await settled()
})

test('a primary over maxmemory, or without its min-replicas, keeps its endpoint', async () => {
  const primary = await settled()
  const status = async (path: string) =>
    (await fetch(`http://${primary.ip}:${primary.port('control')}${path}`)).status
  for (const name of ['maxmemory', 'min-replicas-to-write']) {
    const [, before] = (await ask(primary, 'CONFIG', 'GET', name)) as string[]
    await ask(primary, 'CONFIG', 'SET', name, '5')
    await cluster.until(
      'writes are refused',
      () => status('/readyz'),
      code => code === 503,
    )
    const { probes } = primary
    const enough = probes + primary.container.readinessProbe!.failureThreshold
    await cluster.until(
      'the kubelet has probed',
      () => primary.probes,
      count => count > enough,
    )
    expect(cluster.endpoints('holdfast-primary')).toEqual([primary])
    await ask(primary, 'CONFIG', 'SET', name, before!)
  }
  await Promise.all([load.more(2), informed.more(2)])
})

test('a new pod is not ready until the sentinels have found it at its new address', async () => {
  const primary = await settled()
  await watched()
  const expire = cluster.cacheNames()
  const names = [servers().find(pod => pod !== primary)!.name, 'holdfast-sentinel-2']
  const pods = await Promise.all(names.map(name => cluster.replace(name)))
  for (const pod of pods) {
    const serving = () =>
      fetch(`http://${pod.ip}:${pod.port('control')}/servingz`).then(got => got.text(), String)
    await cluster.until(`${pod.name} waits`, serving, text =>
      /not found yet by holdfast-sentinel-0/.test(text),
    )
    expect(pod.ready).toBe(false)
  }
  expire()
  await Promise.all([cluster.untilReady('holdfast'), cluster.untilReady('holdfast-sentinel')])
  for (const listing of ['REPLICAS', 'SENTINELS']) {
    expect(String(await ask(sentinels()[0]!, 'SENTINEL', listing, 'mymaster'))).not.toContain('disconnected')
  }
  for (const { output } of pods) expect(output).not.toContain('waits no longer')
})

test('a sync that replaces no server leaves the primary where it is', async () => {
  await watched()
  await moveTo('holdfast-2')
  values = { ...values, 'commonAnnotations.note': 'changed', 'services.replica.annotations.note': 'changed' }
  await upgrade()
  expect(cluster.events.at(-1)).toContain('The servers are not replaced')
  expect((await settled()).name).toBe('holdfast-2')
})

test('a rolling update to quorum writes: the replicas first and the primary last, without a loss or an error', async () => {
  const volumes = servers().map(pod => pod.ip)
  await watched()
  await moveTo('holdfast-2')
  const updated: string[] = []
  cluster.onUpdate = async pod => {
    updated.push(`${pod.name} ${((await ask(pod, 'ROLE')) as string[])[0]}`)
    // It contains the passwords, and the failovers have not rewritten it.
    expect(statSync(join(cluster.volume(pod.name), 'holdfast.conf')).mode & 0o777).toBe(0o600)
  }
  const errors = [...load.errors, ...informed.errors]
  values = { ...values, 'server.maxmemoryPolicy': 'allkeys-lru', 'server.quorumWrites': 'receipt' }
  await upgrade()
  const primary = await leading(3)
  expect(await ask(primary, 'CONFIG', 'GET', 'maxmemory-policy')).toEqual(['maxmemory-policy', 'allkeys-lru'])
  expect(await account('rolling update', primary)).toBe(0)
  expect(updated).toEqual(['holdfast-2 slave', 'holdfast-1 slave', 'holdfast-0 master'])
  expect([...load.errors, ...informed.errors]).toEqual(errors)
  expect(servers().map(pod => pod.ip)).not.toEqual(volumes)
})

test('quorum writes: all pods are killed, and the primary loses its volume', async () => {
  const { name } = await settled()
  await watched()
  const names = [...cluster.pods.keys()]
  await Promise.all(names.map(name => cluster.pod(name).remove(0)))
  rmSync(cluster.volume(name), { recursive: true })
  await Promise.all(names.map(name => cluster.replace(name, 0)))
  expect(await account('everything killed, with quorum writes', await leading(3))).toBe(0)
})

test('quorum writes: a primary whose vote is needed starts although the sentinels see it down', async () => {
  const primary = await settled()
  await watched()
  const [first, second] = servers().filter(pod => pod !== primary)
  await Promise.all([first!.remove(0), second!.remove(0)])
  const seen = () => ask(sentinels()[0]!, 'SENTINEL', 'MASTER', 'mymaster')
  const states = async () => String(await Promise.all(servers().map(pod => ask(pod, 'INFO', 'quorum'))))
  await cluster.until('the isolated primary counts as down', seen, fields =>
    String(fields).includes('o_down'),
  )
  await cluster.replace(primary.name, 0)
  await cluster.replace(first!.name, 0)
  await cluster.until('two of three elect a leader', states, text => text.includes('quorum_state:leader'))
  await cluster.replace(second!.name, 0)
  expect(await account('one after the other killed, with quorum writes', await leading(3))).toBe(0)
})

test('more servers, then fewer: without the hook, a primary that is removed hands over to pod 0', async () => {
  values = { ...values, 'server.replicas': 4, 'server.primaryLastHook': false }
  await cluster.upgrade(manifest())
  await leading(4)
  await watched()
  await moveTo('holdfast-3')
  cluster.api.delayMs = 100
  values = { ...values, 'server.replicas': 3 }
  await upgrade()
  const primary = await settled()
  expect(primary.name).toBe('holdfast-0')
  expect(await account('scaled from 4 to 3, by an API that takes 100 ms', primary)).toBe(0)
  cluster.api.delayMs = 0
  // The leader removes a member after ten leases.
  await ask(primary, 'CONFIG', 'SET', 'quorum-lease', '300')
  await ask(await leading(3), 'CONFIG', 'SET', 'quorum-lease', '1000')
})

test('a rolling update switches quorum writes off, after which two servers are enough', async () => {
  await watched()
  values = { ...values, 'server.quorumWrites': 'no' }
  await upgrade()
  expect(await account('quorum writes off', await untilQuorum('mode:no'))).toBe(0)
  values = { ...values, 'server.replicas': 2 }
  await upgrade()
  expect(await account('scaled from 3 to 2', await settled())).toBe(0)
})

test('everything is killed and starts from old volumes, at other addresses: one primary, all data', async () => {
  await settled()
  await Promise.all([load.stop(), informed.stop()])
  await watched()
  const names = [...cluster.pods.keys()]
  await Promise.all(names.map(name => cluster.pod(name).remove(0)))
  cluster.log('everything is killed')
  await Promise.all(names.map(name => cluster.replace(name, 0)))
  const after = await settled()
  expect(await load.lost({ host: after.ip, port: after.port('redis') })).toBe(0)
})

test('a replica and a sentinel that lost their volumes get everything again', async () => {
  const primary = await settled()
  const replica = servers().find(pod => pod !== primary)!
  for (const name of [replica.name, 'holdfast-sentinel-0']) {
    await cluster.pod(name).remove(0)
    rmSync(cluster.volume(name), { recursive: true })
    await cluster.replace(name, 0)
  }
  await settled()
  await watched()
  const again = cluster.pod(replica.name)
  expect(await load.lost({ host: again.ip, port: again.port('redis') })).toBe(0)
})

test('all sentinels lose their volumes while the first pod has old data: the last primary stays', async () => {
  await cluster.pod('holdfast-0').remove()
  const last = cluster.pod('holdfast-1')
  await cluster.until(
    'the second pod takes writes',
    () => ask(last, 'SET', 'late', 'write'),
    reply => reply === 'OK',
  )
  const note = () => readFileSync(join(cluster.volume(last.name), 'last-primary'), 'utf8')
  await cluster.until('it has noted that', note, text => text.startsWith(last.name))
  for (const pod of sentinels()) {
    await pod.remove(0)
    rmSync(cluster.volume(pod.name), { recursive: true })
  }
  await last.remove()
  await Promise.all([...cluster.pods.keys()].map(name => cluster.replace(name, 0)))
  expect(await ask(await settled(), 'GET', 'late')).toBe('write')
})

test('nobody asked the API for more than the chart allows', () => {
  expect(cluster.api.refused()).toEqual([])
  const bodies = cluster.api.requests.map(({ body }) => Object.keys(JSON.parse(body).metadata.labels).join())
  expect(new Set(bodies)).toEqual(new Set([label]))
})

test('the hook lets an upgrade go on if it cannot move the primary', async () => {
  const hook = render({ ...values, 'server.primaryLastHook': true, 'server.port': 1 })
  const { code, output } = await cluster.runOnce(find(hook, 'Pod', 'holdfast-primary-last'))
  expect(output).toContain('The upgrade goes on')
  expect(code).toBe(0)
})
