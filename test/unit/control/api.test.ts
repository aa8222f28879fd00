/** The routes below /api/v1: views of the process, events, actions, and their description. */
import { afterAll, expect, test } from 'vitest'
import type { Control } from '../../../shared/control/control.ts'
import { ask, portOf, replicatedPair, sentinelControl, serverControl, watchingCore } from './scenes.ts'

const { primary, replica } = replicatedPair()
const core = watchingCore()
const authorization = 'Bearer t0ken'
const options = { token: () => 't0ken' }
const onPrimary = serverControl(primary, options)
const onReplica = serverControl(replica, options)
const onSentinel = sentinelControl(core, options)

afterAll(async () => {
  for (const control of [onPrimary, onReplica, onSentinel]) await control.close()
})

async function get(control: Control, path: string) {
  const { statusCode, body } = await ask(control, { url: `/api/v1${path}`, headers: { authorization } })
  return { status: statusCode, json: JSON.parse(body) }
}

async function post(control: Control, path: string, payload?: object | string) {
  const headers = { authorization, ...(payload !== undefined && { 'content-type': 'application/json' }) }
  const { statusCode, body } = await ask(control, {
    method: 'POST',
    url: `/api/v1/actions/${path}`,
    headers,
    ...(payload !== undefined && { payload }),
  })
  return { status: statusCode, json: JSON.parse(body) }
}

test('topology: each process as it sees the others', async () => {
  expect((await get(onPrimary, '/topology')).json).toMatchObject({
    role: 'master',
    offset: primary.server.replicationLog.end,
    master: null,
    replicas: [{ ip: 'node1', state: 'online', lag_bytes: 0 }],
  })
  expect((await get(onReplica, '/topology')).json).toMatchObject({
    role: 'slave',
    master: { host: 'node0', link_up: true },
  })
  expect((await get(onSentinel, '/topology')).json).toMatchObject({
    role: 'sentinel',
    my_port: 26379,
    masters: [{ name: 'm', replicas: [{ address: '10.0.0.2:6379', flags: ['slave', 'disconnected'] }] }],
  })
})

test('replication and persistence: the fields of INFO, numbers as numbers', async () => {
  expect((await get(onPrimary, '/replication')).json).toMatchObject({
    role: 'master',
    connected_slaves: 1,
    master_repl_offset: primary.server.replicationLog.end,
  })
  expect((await get(onPrimary, '/persistence')).json).toMatchObject({ loading: 0, aof_enabled: 0 })
})

test('clients, slow log, latency, hot and big keys', async () => {
  const slow = { at: 1_700_000_000, args: ['SET', 'caf\xc3\xa9', 'x'], addr: 'test:1', name: '' }
  primary.server.callLogs.slow.add(1500, slow)
  primary.ask('RPUSH big one two three four five six seven eight nine ten eleven twelve thirteen fourteen')
  expect((await get(onPrimary, '/clients')).json).toContainEqual(
    expect.objectContaining({ addr: 'test:1', flags: 'N', db: 0 }),
  )
  expect((await get(onPrimary, '/clients?limit=1')).json).toHaveLength(1)
  expect((await get(onPrimary, '/slowlog')).json).toContainEqual(
    expect.objectContaining({ command: ['SET', 'café', 'x'], microseconds: 1500 }),
  )
  primary.server.callLogs.slow.add(2000, slow)
  expect((await get(onPrimary, '/slowlog?limit=1')).json).toEqual([
    expect.objectContaining({ microseconds: 2000 }),
  ])
  expect((await get(onPrimary, '/latency')).json).toMatchObject({ threshold_milliseconds: 0, spikes: [] })
  expect((await get(onPrimary, '/hot-keys')).json).toBeNull()
  const { json } = await get(onPrimary, '/big-keys?count=1')
  expect(json).toMatchObject({ complete: true, keys: [{ db: 0, key: 'big', type: 'list' }] })
  expect(json.scanned).toBe(primary.server.keyspace.keys())
})

test('config: everything but the secrets', async () => {
  primary.ask('CONFIG SET masterauth hush')
  const { json } = await get(onPrimary, '/config')
  expect(json).toMatchObject({ masterauth: '(hidden)', requirepass: '', maxclients: '10000' })
  expect((await get(onSentinel, '/config')).json).toMatchObject({ port: '26379' })
})

test('events: numbered, and those after one', async () => {
  for (const text of ['one', 'two', 'three']) onPrimary.log.notice(text)
  onPrimary.log.verbose('not these')
  const all = (await get(onPrimary, '/events')).json
  expect(all.slice(-3).map(({ text }: { text: string }) => text)).toEqual(['one', 'two', 'three'])
  const last = all.at(-1)
  expect((await get(onPrimary, `/events?since=${last.id - 1}`)).json).toEqual([last])
})

test('events as a live stream, which goes on where a reader left off', async () => {
  const port = await portOf(onSentinel)
  onSentinel.log.warning('+sdown master m 10.0.0.1 6379')
  const headers = { authorization, 'last-event-id': '0' }
  const answer = await fetch(`http://127.0.0.1:${port}/api/v1/events/stream`, { headers })
  expect(answer.headers.get('content-type')).toBe('text/event-stream')
  const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader()
  let text = (await reader.read()).value!
  expect(text).toContain('+sdown master m 10.0.0.1 6379')
  onSentinel.log.warning('+odown master m 10.0.0.1 6379 #quorum 2/2')
  while (!text.includes('+odown')) text += (await reader.read()).value
  expect(text).toMatch(/\nid: 2\ndata: \{"id":2,/)
  await reader.cancel()
})

test('actions do what the command does, and say no in its words', async () => {
  expect(await post(onReplica, 'failover')).toEqual({
    status: 409,
    json: expect.objectContaining({ detail: 'ERR FAILOVER is not valid when server is a replica.' }),
  })
  expect(await post(onPrimary, 'failover', { to: { host: 'elsewhere', port: 1 } })).toMatchObject({
    status: 409,
    json: { detail: 'ERR FAILOVER target HOST and PORT is not a replica.' },
  })
  expect(await post(onSentinel, 'failover', { master: 'nobody' })).toMatchObject({ status: 409 })
})

test('a server that sentinels watch leaves the failover to them', async () => {
  const { world, primary: watched } = replicatedPair()
  const heard: Uint8Array[] = []
  watched.server.pubsub.listen('__sentinel__:hello', message => heard.push(message))
  const control = serverControl(watched, options)
  watched.ask('PUBLISH __sentinel__:hello 10.0.0.9,26379,abc,0,shop,node,6379,0')
  expect(heard).toHaveLength(1)
  expect(await post(control, 'failover')).toMatchObject({
    status: 409,
    json: { detail: expect.stringContaining('POST /api/v1/actions/failover with {"master":"shop"}') },
  })
  world.run(31_000)
  expect((await post(control, 'failover')).status).toBe(202)
  await control.close()
})

test('nonsense is refused with the place of the fault, and nothing else happens', async () => {
  const dirty = primary.server.replicationLog.end
  for (const [path, payload, status, detail] of [
    ['failover', '{"host":', 400, /JSON/],
    ['failover', { to: { host: 'a' } }, 400, /body\/to must have required property 'port'/],
    ['failover', { to: { port: 'x', host: 'a' } }, 400, /body\/to\/port must be integer/],
    ['save', { now: true }, 400, /additional properties: now/],
    ['explode', {}, 404, /no POST/],
    ['save', `{"a":"${'x'.repeat(20_000)}"}`, 413, /too large/],
  ] as const) {
    const { status: got, json } = await post(onPrimary, path, payload)
    expect([path, got, json.detail]).toEqual([path, status, expect.stringMatching(detail)])
  }
  expect((await get(onPrimary, '/clients?limit=0')).json.detail).toMatch(/limit must be >= 1/)
  expect(primary.server.replicationLog.end).toBe(dirty)
})

test('without a control-token nothing can be changed', async () => {
  const open = serverControl(primary)
  const { statusCode, body } = await ask(open, { method: 'POST', url: '/api/v1/actions/save' })
  expect([statusCode, JSON.parse(body).detail]).toEqual([403, expect.stringContaining('control-token')])
  await open.close()
})

test('/api/v1/ names the routes', async () => {
  for (const path of ['', '/']) {
    expect((await get(onPrimary, path)).json.endpoints).toMatchObject({
      'GET /api/v1/slowlog': 'The slow log, the newest first.',
      'POST /api/v1/actions/save': 'Saves the data set in the background (BGSAVE).',
    })
  }
})

test('OpenAPI describes every route', async () => {
  const { json } = await get(onPrimary, '/openapi.json')
  expect(json.openapi).toBe('3.1.0')
  expect(Object.keys(json.paths)).toEqual(
    expect.arrayContaining(['/api/v1/topology', '/api/v1/clients', '/api/v1/actions/failover']),
  )
  for (const path of Object.values(json.paths) as Record<string, { summary: string }>[]) {
    for (const route of Object.values(path)) expect(route.summary).toMatch(/\.$/)
  }
})

test('one address cannot ask without end', async () => {
  const busy = serverControl(replica, options)
  await portOf(busy)
  const rewrite = () =>
    ask(busy, { method: 'POST', url: '/api/v1/actions/rewrite', headers: { authorization } })
  const answers = await Promise.all(Array.from({ length: 40 }, rewrite))
  expect(answers.filter(({ statusCode }) => statusCode === 429)).toHaveLength(10)
  expect(JSON.parse(answers.at(-1)!.body)).toMatchObject({ title: 'Too Many Requests', status: 429 })
  await busy.close()
})
