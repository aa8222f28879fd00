/* The pods' program founds a release once, and keeps its record. The Kubernetes API is one ConfigMap. */

import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { json, text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { parseInfo } from '../../../shared/health/fields.ts'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { readRecord } from '../../../shared/replication/deployment.ts'
import { freePorts } from '../../support/free-port.ts'
import { DIST, PASSWORD, Pods } from '../../support/kubernetes/pods.ts'
import { node } from '../../support/programs.ts'

let pods: Pods

beforeEach(async () => {
  pods = new Pods()
  pods.base = await freePorts(24)
})

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') pods.printLogs()
  await pods.remove()
})

async function startApi(status = 200) {
  const watches: ServerResponse[] = []
  let version = 0
  const changed = (): void => {
    version++
    for (const watch of watches.splice(0)) watch.end('{}\n')
  }
  const api = { status, metadata: {}, changed }
  const read = (name: string): string => readFileSync(pods.files.path(name), 'utf8')
  const [cert, key] = ['cert', 'key'].map(name =>
    readFileSync(join(import.meta.dirname, `../../support/kubernetes/api-${name}.pem`), 'utf8'),
  )
  const server = createServer({ cert, key }, async (request, reply) => {
    reply.writeHead(api.status).flushHeaders()
    const query = new URLSearchParams(request.url!.split('?')[1])
    if (query.has('watch'))
      return void (query.get('resourceVersion') === `${version}` ? watches.push(reply) : reply.end('{}\n'))
    if (request.method === 'PATCH') Object.assign(api, await json(request))
    const data = { servers: read('servers'), sentinels: read('sentinels') }
    reply.end(
      JSON.stringify({
        metadata: { resourceVersion: `${version}` },
        items: [{ metadata: api.metadata, data }],
      }),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  pods.files.write('ca.crt', cert!)
  pods.files.write('token', 'token')
  Object.assign(pods.env, {
    HOLDFAST_ROSTER: 'holdfast-members',
    HOLDFAST_SERVICE_ACCOUNT: pods.files.path('.'),
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String(server.address().port),
  })
  return api
}

function ask(pod: number, line: string): Promise<string> {
  return Conversation.open({ host: '127.0.0.1', port: pods.portOf(pod) }, 60_000, ['', PASSWORD])
    .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
    .then(String, String)
}

const askServers = (line: string) => Promise.all(pods.servers.map(pod => ask(pod, line)))
const expectWrite = (key: string) => expect.poll(() => askServers(`SET ${key} 1`)).toContain('OK')
const expectLog = (text: string) => expect.poll(() => pods.logs.join()).toContain(text)

/** The generation, and the pods that vote, as each sentinel has them. */
async function expectRecord(
  generation: number,
  listed = [...pods.servers, ...pods.sentinels],
): Promise<void> {
  for (const sentinel of pods.sentinels) {
    const seen = async () => {
      const record = readRecord(await ask(sentinel, 'SENTINEL DEPLOYMENT mymaster'))
      const voting = record?.members.filter(({ role }) => role !== 'learner')
      return [record?.generation, voting?.map(({ port }) => (port - pods.base) / 3).sort()]
    }
    await expect.poll(seen).toEqual([generation, listed.toSorted()])
  }
}

test('a release is founded once, scales, and begins empty again only without its mark', async () => {
  const api = await startApi(500)
  pods.configure({ 'server.quorumWrites': 'receipt', 'sentinel.replicas': 1 })
  pods.list([0, 1, 2], [5])
  pods.env.HOLDFAST_CONTROL_TOKEN_FILE = pods.files.path('password')
  pods.start(0, 1, 2, 5)
  await expectLog('holdfast-members cannot be read: 500')
  api.status = 200
  await expectWrite('first')
  await expectRecord(1)
  await expect.poll(() => api.metadata).toHaveProperty(['annotations', 'holdfast.io/founded'])

  const [first, second] = pods.addresses([0, 1])
  const hook = async (name: string, env: NodeJS.ProcessEnv) => {
    Object.assign(pods.env, env)
    return text(pods.launch(4, name).stdout)
  }
  await expect.poll(() => hook('primary-last', { HOLDFAST_LAST_SERVER: second })).toContain('is updated last')
  const report = await hook('check', {
    HOLDFAST_PRIMARY_SERVICE: second,
    HOLDFAST_REPLICA_SERVICE: first,
    HOLDFAST_QUORUM_WRITES: 'receipt',
    HOLDFAST_CONTROL: `127.0.0.1:${pods.base + 1}`,
  })
  expect(report.match(/ok:|FAILED.*/g)).toEqual(Array(5).fill('ok:'))

  // Pod 4 fits on no node.
  pods.list([0, 1, 2, 3, 4], [5, 6, 7])
  api.changed()
  pods.start(3, 6, 7)
  await expectRecord(1, [0, 1, 2, 3, 5, 6, 7])
  await pods.stop('SIGTERM', 3, 6, 7)
  pods.list([0, 1, 2], [5])
  api.changed()
  await expectRecord(1)
  await expect.poll(async () => String(await askServers('INFO quorum'))).not.toContain('quorum_members:4')

  await pods.wipe(0, 1, 2, 5)
  pods.start(0, 1, 2, 5)
  await expectLog('kubectl annotate --namespace test configmap holdfast-members holdfast.io/founded-')
  expect(await askServers('SET second 1')).not.toContain('OK')
  api.metadata = {}
  await expectWrite('second')
})

test('a sentinel that is left alone by a scale-down replaces a primary that is down', {
  tags: 'release',
}, async () => {
  // No failover is under way when the sentinels end.
  pods.configure({ 'sentinel.downAfterMilliseconds': 600_000 })
  pods.list([0, 1], [5, 6, 7])
  pods.start(0, 1, 5, 6, 7)
  await expectRecord(1)
  await expectWrite('first')
  await expect.poll(() => askServers('GET first')).toEqual(['1', '1'])
  await pods.stop('SIGTERM', 5, 6, 7)
  const primary = (await askServers('ROLE')).findIndex(role => role.startsWith('master'))
  await pods.stop('SIGKILL', primary)
  pods.configure({ 'sentinel.replicas': 1 })
  pods.list([0, 1], [5])
  pods.start(5)
  await expectWrite('second')
  expect(await askServers('GET first')).toContain('1')
  await expectLog('The record lists the 3 pods')
  await expectRecord(1)
})

test('without a mark, as with Compose, the sentinels remember the founding', async () => {
  pods.configure({ 'sentinel.replicas': 1 })
  pods.list([0], [5])
  pods.start(0, 5)
  await expectRecord(1)
  await expectWrite('first')
  await pods.wipe(0)
  pods.start(0)
  await expectLog('--accept-loss')
  expect(await ask(0, 'SET second 1')).toContain('MASTERDOWN')
  const command = `members found --accept-loss -p ${pods.portOf(5)}`.split(' ')
  await promisify(execFile)(node, [join(DIST, 'cli/main.js'), ...command], {
    env: { HOLDFAST_PASSWORD: PASSWORD },
  })
  await expectRecord(2)
  await pods.wipe(0)
  // As in a new installation, which has only the volumes of the sentinels left.
  await startApi()
  pods.start(0)
  await expectRecord(3)
  await expectWrite('second')
})

test('a cache keeps its data while a copy is left, and otherwise comes back by itself', {
  tags: 'release',
}, async () => {
  await startApi()
  pods.env.HOLDFAST_EPHEMERAL = 'yes'
  pods.configure({ 'sentinel.replicas': 1 })
  pods.list([0, 1], [5])
  pods.start(0, 1, 5)
  await expectRecord(1)
  await expectWrite('first')
  await expect.poll(() => askServers('GET first')).toEqual(['1', '1'])
  await pods.wipe(0)
  pods.start(0)
  await expect.poll(() => askServers('GET first')).toEqual(['1', '1'])
  await expectRecord(1)
  await pods.wipe(0, 1)
  pods.start(1)
  await expectRecord(2, [1, 5])
  await expectWrite('second')
  pods.start(0)
  await expectRecord(2)
})

async function rollToAndFro(mode: string): Promise<void> {
  const build = join(import.meta.dirname, '../../released/build-last.sh')
  const released = join(execFileSync(build, { encoding: 'utf8' }).trim(), 'dist')
  const keys: string[] = []
  const isWhole = async (): Promise<boolean> => {
    const primary = (await askServers('INFO')).map(parseInfo).find(({ role }) => role === 'master')
    const linked = (await ask(5, 'SENTINEL REPLICAS mymaster')).match(/flags,slave,.*?master-link-status,ok/g)
    return (
      primary?.connected_slaves === '2' &&
      (primary.quorum_members_online ?? '3') === '3' &&
      linked?.length === 2
    )
  }
  const settle = async (): Promise<void> => {
    await expect.poll(isWhole).toBe(true)
    keys.push(`key-${keys.length}`)
    await expectWrite(keys.at(-1)!)
    await expect.poll(() => askServers(`EXISTS ${keys.join(' ')}`)).toEqual(Array(3).fill(`${keys.length}`))
  }
  const roll = async (dist: string): Promise<void> => {
    pods.dist = dist
    for (const pod of [2, 1, 5, 0]) {
      await pods.stop('SIGTERM', pod)
      pods.start(pod)
      await settle()
    }
  }
  pods.configure({ 'server.quorumWrites': mode, 'sentinel.replicas': 1 })
  pods.list([0, 1, 2], [5])
  pods.dist = released
  pods.start(0, 1, 2, 5)
  await settle()
  await roll(DIST)
  await expectRecord(1)
  await roll(released)
  await roll(DIST)
  await expectRecord(1)
}

describe('the pods of the last release are upgraded, and roll back', { tags: 'release' }, () => {
  test('with quorum-writes receipt', () => rollToAndFro('receipt'))
  test('with quorum-writes no', () => rollToAndFro('no'))
})

test('a cache comes back by itself when its servers, or all pods, are replaced', {
  tags: 'release',
}, async () => {
  await startApi()
  pods.env.HOLDFAST_EPHEMERAL = 'yes'
  pods.configure({ cache: true, 'sentinel.replicas': 1 })
  pods.list([0, 1, 2], [5])
  pods.start(0, 1, 2, 5)
  await expectRecord(1)
  for (const lost of [pods.servers, [...pods.servers, 5]]) {
    await pods.wipe(...lost)
    pods.start(...lost)
    await expectWrite('k')
    await expect.poll(() => askServers('GET k')).toEqual(['1', '1', '1'])
  }
})
