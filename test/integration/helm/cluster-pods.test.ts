/*
 * The chart's cluster mode as local processes: installed, grown, shrunk, updated, and restarted with and
 * without volumes. An application with a cluster client writes all the time, and must lose nothing.
 */
import dns from 'node:dns'
import { rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'ioredis'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { binding, find, render, type Values } from '../../support/kubernetes/manifest.ts'
import type { PodProcess } from '../../support/kubernetes/pod-process.ts'
import { clusterValues, password } from './pod-values.ts'

let values: Values
let kubernetes: Kubernetes

const keyOf = (n: number) => `key:${n}`

function connect(): Cluster {
  const { host, port } = binding(kubernetes.manifest)
  return new Cluster([{ host, port: Number(port) }], {
    redisOptions: { password },
    dnsLookup: (name, done) => dns.lookup(name, done),
    maxRedirections: 600,
    slotsRefreshTimeout: 30_000,
  }).on('error', () => {})
}

/** The number of keys that were acknowledged. */
let written = 0

/** Writes one key after the other while `work` runs. No request may fail. */
async function whileWriting(work: () => Promise<void>): Promise<void> {
  const client = connect()
  let goesOn = true
  const writing = (async () => {
    for (; goesOn; written++) {
      await client.set(keyOf(written), String(written))
      await sleep(10)
    }
  })()
  await Promise.all([work().finally(() => (goesOn = false)), writing]).finally(() => client.disconnect())
}

/** The slots of the acknowledged keys that are missing. */
async function lost(): Promise<number[]> {
  const client = connect()
  const keys = Array.from({ length: written }, (_, n) => keyOf(n))
  const found = await Promise.all(keys.map(key => client.get(key))).finally(() => client.disconnect())
  return keys.filter((_, n) => found[n] !== String(n)).map(key => keySlot(Buffer.from(key), 0, key.length))
}

async function ask(pod: PodProcess, ...words: string[]): Promise<string> {
  try {
    const conversation = await Conversation.open({ host: pod.ip, port: pod.port('redis') }, 30_000, [
      '',
      password,
    ])
    return String(await conversation.ask(...words).finally(() => conversation.close()))
  } catch (error) {
    return (error as Error).message
  }
}

const nodes = () => [...kubernetes.pods.values()].filter(({ name }) => name.includes('-shard-'))
const manager = () => kubernetes.pod('holdfast-manager-0')

async function managerSays(text: RegExp): Promise<void> {
  const read = () =>
    fetch(`http://${manager().ip}:${manager().port('probes')}/readyz`).then(
      async reply => `${reply.status} ${await reply.text()}`,
      String,
    )
  await kubernetes.until(`the manager says ${text}`, read, said => text.test(said))
}

/** A line of CLUSTER NODES. */
function parse(line: string) {
  const [id, address = '', flags = '', primary, , , , , ...ranges] = line.split(' ')
  const slots = ranges.flatMap(range => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, at) => first + at)
  })
  return { id, pod: /,([\w-]+)/.exec(address)?.[1] ?? '', isOwn: flags.includes('myself'), primary, slots }
}

async function seenBy(pod: PodProcess) {
  return (await ask(pod, 'CLUSTER', 'NODES')).trim().split('\n').map(parse)
}

async function primaryOf(shard: number) {
  const seen = await seenBy(kubernetes.pod('holdfast-shard-2-0'))
  return seen.find(({ pod, slots }) => pod.startsWith(`holdfast-shard-${shard}-`) && slots.length > 0)!
}

/** Waits until the manager rests, each StatefulSet is one shard with an even share, and no other node is known. */
async function whole(): Promise<void> {
  const shards = Number(values['cluster.shards'])
  const size = Number(values['server.replicas'])
  const share = Math.floor(16_384 / shards)
  const isWhole = async (pod: PodProcess) => {
    const seen = await seenBy(pod)
    const sets = Map.groupBy(seen, ({ pod }) => pod.replace(/-\d+$/, ''))
    const isShard = (members: typeof seen) => {
      const owner = members.find(({ slots }) => slots.length === share || slots.length === share + 1)
      return members.filter(({ primary }) => primary === owner?.id).length === size - 1
    }
    const isUp = (await ask(pod, 'CLUSTER', 'INFO')).includes('cluster_state:ok')
    return (
      isUp &&
      pod.ready &&
      seen.length === shards * size &&
      sets.size === shards &&
      sets.values().every(isShard)
    )
  }
  await managerSays(/^200/)
  const look = () => Promise.all(nodes().map(isWhole))
  await kubernetes.until(
    'the cluster is whole',
    look,
    all => all.length === shards * size && all.every(Boolean),
  )
  await managerSays(/^200/)
}

function change(changed: Values, by: 'helm' | 'kubectl' = 'helm'): Promise<void> {
  values = { ...values, ...changed }
  return kubernetes.apply(render(values), by)
}

async function helmTest(): Promise<{ code: number | null; output: string }> {
  return kubernetes.runOnce(find(kubernetes.manifest, 'Pod', 'holdfast-check'))
}

beforeAll(async () => {
  values = { ...(await clusterValues()), 'cluster.shards': 3, 'server.replicas': 2 }
  kubernetes = new Kubernetes(render(values))
})

// Each test continues with the state that the last one left.
let broken = false
beforeEach(() => {
  if (broken) throw new Error('the test before this one failed')
})

afterEach(({ task }) => {
  if (task.result?.state !== 'fail' || broken) return
  broken = true
  console.log(kubernetes.report())
})

afterAll(() => kubernetes?.close())

test('an installation forms the cluster, and helm test passes', async () => {
  await kubernetes.install()
  await whole()
  const { code, output } = await helmTest()
  expect(output).toContain('ok: every shard takes a write')
  expect(code, output).toBe(0)
  const client = connect()
  await Promise.all(Array.from({ length: 600 }, () => client.set(keyOf(written), String(written++))))
  client.disconnect()
  for (const pod of nodes())
    await ask(
      pod,
      'FUNCTION',
      'LOAD',
      "#!lua name=one\nredis.register_function('one', function() return 1 end)",
    )
})

test('a fourth shard gets its share and the functions, and no pod restarts', async () => {
  const before = nodes()
  await whileWriting(async () => {
    await change({ 'cluster.shards': 4 })
    await whole()
  })
  expect(nodes().slice(0, before.length)).toEqual(before)
  expect(await ask(kubernetes.pod((await primaryOf(3)).pod), 'FCALL', 'one', '0')).toBe('1')
  expect(await lost()).toEqual([])
})

test('a shard that is no longer rendered stays while the others have too little memory for its keys', async () => {
  const staying = nodes().filter(({ name }) => !name.includes('shard-3'))
  for (const pod of staying) await ask(pod, 'CONFIG', 'SET', 'maxmemory', '1')
  await change({ 'cluster.shards': 3 })
  await managerSays(/^503 .*maxmemory/)
  expect((await primaryOf(3)).slots).toHaveLength(4096)
  expect(await lost()).toEqual([])
  await manager().remove()
  for (const pod of staying) await ask(pod, 'CONFIG', 'SET', 'maxmemory', '0')
})

test('the scale-down goes on after the manager and the leaving primary are killed in the middle', async () => {
  // The move to the last shard waits at its handover.
  const last = kubernetes.pod((await primaryOf(2)).pod)
  await ask(last, 'CLIENT', 'PAUSE', '60000', 'WRITE')
  const leaving = kubernetes.pod((await primaryOf(3)).pod)
  await kubernetes.replace('holdfast-manager-0')
  const { id } = await primaryOf(2)
  const jobs = () => ask(leaving, 'CLUSTER', 'GETSLOTMIGRATIONS')
  await kubernetes.until('a move to the paused shard begins', jobs, text =>
    text.includes(`target_node,${id}`),
  )
  manager().kill9()
  const replacing = kubernetes.replace(leaving.name, 0)
  await ask(last, 'CLIENT', 'UNPAUSE')
  await replacing
  await whileWriting(whole)
  expect(
    kubernetes.manifest.some(
      ({ kind, metadata }) => kind === 'StatefulSet' && metadata.name === 'holdfast-shard-3',
    ),
  ).toBe(false)
  expect(await lost()).toEqual([])
})

test('a rolling update of all shards at once, with another secret of the bus, hands over', async () => {
  const secret = 'another-secret-of-the-bus'
  const told = kubernetes.events.length
  await whileWriting(async () => {
    await change({ 'cluster.secret': secret, 'server.maxmemoryPolicy': 'volatile-lru' }, 'kubectl')
    await whole()
  })
  for (const pod of nodes()) {
    expect(await ask(pod, 'CONFIG', 'GET', 'maxmemory-policy')).toContain('volatile-lru')
    expect(await ask(pod, 'CONFIG', 'GET', 'cluster-secret')).toContain(secret)
  }
  const events = kubernetes.events.slice(told)
  expect(events.filter(event => event.includes('Handed over')).length).toBeGreaterThanOrEqual(3)
  expect(events.filter(event => event.includes('Nobody took over'))).toEqual([])
  expect(await lost()).toEqual([])
})

test('fewer replicas: primaries that are removed hand over; more again: their old volumes rejoin', async () => {
  await whileWriting(async () => {
    for (const replicas of [1, 2]) {
      await change({ 'server.replicas': replicas })
      await whole()
    }
  })
  expect(await lost()).toEqual([])
})

test('all pods return at other addresses, a primary and a whole shard without volumes: only that shard is lost', async () => {
  const [first, second] = [await primaryOf(0), await primaryOf(1)]
  const states = async () => {
    const texts = await Promise.all(kubernetes.podsOf('holdfast-shard-0').map(pod => ask(pod, 'INFO')))
    return texts.map(text =>
      String(text.match(/^(master_repl_offset|aof_rewrite_(in_progress|scheduled)):\d+/gm)),
    )
  }
  await kubernetes.until('the replica has all in its files', states, ([a, b]) => a === b && !/:1,/.test(a!))
  const names = [...kubernetes.pods.keys()]
  await Promise.all(names.map(name => kubernetes.pod(name).remove(0)))
  for (const name of [first.pod, 'holdfast-shard-1-0', 'holdfast-shard-1-1']) {
    rmSync(kubernetes.volume(name), { recursive: true })
  }
  await Promise.all(names.map(name => kubernetes.replace(name, 0)))
  await whole()
  expect(manager().output).toContain('All pods of holdfast-shard-1 have lost their volumes')
  expect((await primaryOf(0)).pod).not.toBe(first.pod)
  expect(await ask(kubernetes.pod((await primaryOf(1)).pod), 'FCALL', 'one', '0')).toBe('1')
  const missing = await lost()
  expect(missing.length).toBeGreaterThan(0)
  expect(missing.filter(slot => !second.slots.includes(slot))).toEqual([])
})

test('nobody asked the API for more than the chart allows', () => {
  expect(kubernetes.api.refused()).toEqual([])
})
