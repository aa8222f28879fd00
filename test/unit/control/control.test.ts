/** The control plane's routes: probes by role, the token, one error shape, opening and closing the port. */
import { connect } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { type Control, createControl } from '../../../shared/control/control.ts'
import { type Finding, readinessOf } from '../../../shared/health/checkup.ts'
import {
  accessOf,
  ask,
  memoryLog,
  replicatedPair,
  roomOf,
  sentinelControl,
  serverControl,
  watchingCore,
} from './scenes.ts'

const { primary, replica } = replicatedPair()
const core = watchingCore()
const controls: Control[] = []

afterEach(async () => {
  for (const control of controls.splice(0)) await control.close()
})

function opened(control: Control): Control {
  controls.push(control)
  return control
}

const server = (token?: () => string) => opened(serverControl(primary, token && { token }))
const sentinel = () => opened(sentinelControl(core))

async function get(control: Control, url: string, authorization?: string) {
  const headers = authorization === undefined ? {} : { authorization }
  const { statusCode, body, headers: answered } = await ask(control, { url, headers })
  return { status: statusCode, body, json: body.startsWith('{') ? JSON.parse(body) : null, headers: answered }
}

test('healthz: 200 while the process answers, loading or not', async () => {
  const control = server()
  expect(await get(control, '/healthz')).toMatchObject({ status: 200, json: { status: 'ok' } })
  primary.server.setLoading(true)
  expect(await get(control, '/healthz')).toMatchObject({ status: 200, json: { status: 'loading' } })
  primary.server.setLoading(false)
})

test('healthz: 503 when the process says it is not well', async () => {
  const control = opened(
    createControl({
      log: memoryLog(),
      health: () => ({ ok: false, status: 'stuck' }),
      readiness: () => ({ ready: false, role: 'master', reason: 'stuck' }),
      serving: () => ({ ready: false, role: 'master', reason: 'stuck' }),
      topology: () => ({}),
      metrics: async () => '',
      access: accessOf(primary.engine.ctx),
      room: roomOf(),
      api: () => Promise.reject(new Error('there is none')),
    }),
  )
  expect(await get(control, '/healthz')).toMatchObject({ status: 503, json: { status: 'stuck' } })
})

test.each<[string, string, Finding[], true | string]>([
  ['a primary that takes writes', 'master', [], true],
  ['one that loads', 'master', [{ code: 'loading', detail: 'loading' }], 'loading'],
  ['one that ends', 'master', [{ code: 'shutting-down', detail: 'shutting down' }], 'shutting down'],
  ['one that refuses writes', 'master', [{ code: 'save-failed', detail: '', refusal: 'MISCONF' }], 'MISCONF'],
  ['one that goes on without saves', 'master', [{ code: 'save-failed', detail: '', refusal: null }], true],
  ['one whose writes wait', 'master', [{ code: 'writes-paused', detail: 'paused' }], 'paused'],
  ['one that is not elected', 'master', [{ code: 'no-leader', detail: 'candidate' }], 'candidate'],
  ['one with a warning', 'master', [{ code: 'certificate-expiring', detail: 'soon' }], true],
  ['a replica in step', 'slave', [], true],
  [
    'one that does not count yet',
    'slave',
    [{ code: 'not-intact', detail: 'not caught up' }],
    'not caught up',
  ],
  [
    'a replica where clients cannot write',
    'slave',
    [{ code: 'aof-failed', detail: '', refusal: 'MISCONF' }],
    true,
  ],
  ['a replica without a link', 'slave', [{ code: 'link-down', detail: 'no link' }], 'no link'],
  ['a replica in its first sync', 'slave', [{ code: 'syncing', detail: 'sync' }], 'sync'],
])('readiness of %s', (_, role, findings, expected) => {
  const found = readinessOf({ role, findings, state: 'well' })
  expect([found.role, found.ready || found.reason]).toEqual([role, expected])
})

test('readyz?role= answers for that role', async () => {
  const onReplica = opened(serverControl(replica))
  for (const [control, role, status] of [
    [server(), 'primary', 200],
    [server(), 'master', 200],
    [server(), 'replica', 503],
    [onReplica, 'replica', 200],
    [onReplica, 'primary', 503],
    [sentinel(), 'sentinel', 200],
    [sentinel(), 'primary', 503],
    [server(), 'other', 400],
  ] as const) {
    expect([role, (await get(control, `/readyz?role=${role}`)).status]).toEqual([role, status])
  }
  const { json } = await get(onReplica, '/readyz?role=primary')
  expect(json).toEqual({ ready: false, role: 'slave', reason: 'this is a replica, not a primary' })
})

test('readyz: a sentinel is ready when it monitors and sees quorum', async () => {
  const control = sentinel()
  expect(await get(control, '/readyz')).toMatchObject({
    status: 200,
    json: { ready: true, role: 'sentinel' },
  })
  for (const peer of core.master.sentinels.values()) peer.sdown = true
  const { status, json } = await get(control, '/readyz')
  expect([status, json.reason]).toEqual([503, expect.stringMatching(/^m: NOQUORUM 1 usable/)])
  for (const peer of core.master.sentinels.values()) peer.sdown = false
})

test('servingz: a sentinel gets clients without a quorum, in TILT and with its primary down', async () => {
  const troubled = watchingCore()
  const control = opened(sentinelControl(troubled))
  for (const peer of troubled.master.sentinels.values()) peer.sdown = true
  troubled.master.primary.sdown = true
  troubled.state.tilt = true
  expect((await get(control, '/readyz')).status).toBe(503)
  expect((await get(control, '/servingz')).status).toBe(200)
  troubled.state.masters.clear()
  expect(await get(control, '/servingz')).toMatchObject({
    status: 503,
    json: { reason: 'no master is monitored' },
  })
})

test('servingz: a replica gets clients while it answers reads with the data of its primary', async () => {
  const { world, primary, replica } = replicatedPair()
  const [onPrimary, onReplica] = [primary, replica].map(node => opened(serverControl(node)))
  const probes = async (control = onReplica) => [
    (await get(control, '/readyz')).status,
    (await get(control, '/servingz')).status,
  ]
  expect(await probes()).toEqual([200, 200])
  expect((await get(onReplica, '/servingz?role=primary')).status).toBe(503)

  world.isolate(0)
  world.run(70_000)
  const reason = async () => (await get(onReplica, '/readyz')).json.reason
  expect([await probes(), await reason()]).toEqual([[503, 200], 'link with MASTER is down'])
  replica.ask('CONFIG SET replica-serve-stale-data no')
  expect([await probes(), await reason()]).toEqual([[503, 503], expect.stringMatching(/^MASTERDOWN /)])
  replica.ask('CONFIG SET replica-serve-stale-data yes', 'CLIENT PAUSE 1000 ALL')
  expect(await probes()).toEqual([503, 503])

  primary.server.setLoading(true)
  expect(await probes(onPrimary)).toEqual([503, 503])
  primary.server.setLoading(false)
  primary.server.shuttingDown = true
  expect(await probes(onPrimary)).toEqual([503, 503])
  primary.server.shuttingDown = false
  // It has never had the data of this primary.
  primary.ask('REPLICAOF node1 6379')
  expect(await probes(onPrimary)).toEqual([503, 503])
})

test('/topology of a sentinel has only the fields that it was released with', async () => {
  const { json } = await get(sentinel(), '/topology')
  const [master] = json.masters
  expect(
    [json, master, master.replicas[0], master.sentinels[0]].map(each => Object.keys(each).join(' ')),
  ).toEqual([
    'role my_id current_epoch tilt masters',
    'name address status quorum ckquorum config_epoch failover_state replicas sentinels',
    'address run_id flags offset priority',
    'address run_id flags',
  ])
})

test('metrics: Prometheus text', async () => {
  const { status, headers, body } = await get(server(), '/metrics')
  expect(status).toBe(200)
  expect(headers['content-type']).toBe('text/plain; version=0.0.4; charset=utf-8')
  expect(body).toContain('\nredis_up 1\n')
})

test('the token guards everything but the probes, and may change', async () => {
  let secret = 's3cret'
  const control = server(() => secret)
  for (const url of ['/healthz', '/readyz', '/servingz', '/healthz?x=1'])
    expect((await get(control, url)).status).toBe(200)
  for (const url of ['/metrics', '/topology', '/api/v1/topology', '/none', '/healthz/../metrics']) {
    expect(await get(control, url)).toMatchObject({
      status: 401,
      json: { title: 'Unauthorized', detail: 'a bearer token is needed: the value of control-token' },
    })
  }
  for (const wrong of ['Bearer s3cre', 'Bearer s3cret2', 'Basic s3cret', 's3cret', 'Bearer ']) {
    const { status, headers } = await get(control, '/metrics', wrong)
    expect([status, headers['www-authenticate']]).toEqual([401, 'Bearer'])
  }
  expect((await get(control, '/metrics', 'Bearer s3cret')).status).toBe(200)
  secret = 'other'
  expect((await get(control, '/metrics', 'bearer other')).status).toBe(200)
  secret = ''
  expect((await get(control, '/metrics')).status).toBe(200)
})

test('control-anonymous-reads lets others read, but not change, nor come with a wrong token', async () => {
  const control = opened(serverControl(primary, { token: () => 's3cret', anonymousReads: true }))
  expect((await get(control, '/metrics')).status).toBe(200)
  expect((await get(control, '/metrics', 'Bearer no')).status).toBe(401)
  expect((await ask(control, { method: 'POST', url: '/api/v1/actions/save' })).statusCode).toBe(401)
})

test('every error has one form', async () => {
  const control = server()
  expect(await get(control, '/none')).toMatchObject({
    status: 404,
    headers: { 'content-type': 'application/problem+json' },
    json: {
      type: 'about:blank',
      title: 'Not Found',
      status: 404,
      detail: 'no GET /none',
    },
  })
  expect(await get(control, '/%zz')).toMatchObject({ status: 404 })
  for (const url of ['/api/v1/%zz', '/readyz?role=boss', '/readyz?role=']) {
    expect([url, await get(control, url)]).toMatchObject([
      url,
      { status: 400, json: { title: 'Bad Request' } },
    ])
  }
  const { statusCode, headers } = await ask(opened(serverControl(primary, { token: () => 'x' })), {
    method: 'POST',
    url: '/metrics?a=1',
    headers: { authorization: 'Bearer x' },
  })
  expect([statusCode, headers.allow]).toEqual([405, 'GET, HEAD'])
})

test.each(['', 's3cret'])('a wrong method is 405 without a token, too; control-token %j', async token => {
  const { statusCode, headers } = await ask(
    server(() => token),
    { method: 'POST', url: '/metrics' },
  )
  expect([statusCode, headers.allow]).toEqual([405, 'GET, HEAD'])
})

test('/ lists what is there, without a token', async () => {
  const { status, json } = await get(
    server(() => 's3cret'),
    '/',
  )
  expect(status).toBe(200)
  expect(Object.keys(json.endpoints)).toEqual([
    '/healthz',
    '/readyz',
    '/servingz',
    '/metrics',
    '/topology',
    '/api/v1/',
  ])
})

test('the page is found without its last slash', async () => {
  expect(await get(sentinel(), '/ui')).toMatchObject({ status: 302, headers: { location: '/ui/' } })
  expect((await get(server(), '/ui')).status).toBe(404)
})

test('a connection on one of the last descriptors is turned away with the reason', async () => {
  const seen: number[] = []
  const control = opened(serverControl(primary, { full: fd => seen.push(fd) > 0 }))
  const { host, port } = await control.listen({ host: '127.0.0.1', port: 0 })
  const answer = await fetch(`http://${host}:${port}/healthz`)
  expect([answer.status, await answer.json()]).toMatchObject([503, { title: 'Service Unavailable' }])
  expect(seen[0]).toBeGreaterThan(2)
})

test('a fault inside is 500, told to the log and not to the client', async () => {
  const broken = () => {
    throw new Error('the arena is gone')
  }
  const log = memoryLog()
  const health = () => ({ ok: true, status: 'ok' })
  const readiness = () => ({ ready: true, role: 'master', reason: '' })
  const access = accessOf(primary.engine.ctx)
  const control = opened(
    createControl({
      log,
      health,
      readiness,
      serving: readiness,
      room: roomOf(),
      access,
      topology: broken,
      metrics: broken,
      api: broken,
    }),
  )
  for (const url of ['/metrics', '/api/v1/topology']) {
    const { status, json, body } = await get(control, url)
    expect([status, json.detail]).toEqual([500, 'internal error, see the log'])
    expect(body).not.toContain('arena')
  }
  expect(log.entries).toEqual([
    'warning Control plane: GET /metrics failed: the arena is gone',
    'warning Control plane: GET /api/v1/topology failed: the arena is gone',
  ])
})

test('on a port: bytes that are not HTTP get the error shape; closing ends open connections', async () => {
  const control = server()
  const { host, port } = await control.listen({ host: '127.0.0.1', port: 0 })
  const socket = connect(port, host)
  let text = ''
  socket.setEncoding('utf8').on('data', chunk => {
    text += chunk
  })
  socket.write('*1\r\n$4\r\nPING\r\n')
  await new Promise(resolve => socket.once('close', resolve))
  expect(text).toMatch(/^HTTP\/1\.1 400 /)
  expect(JSON.parse(text.split('\r\n\r\n')[1]!)).toMatchObject({
    status: 400,
    detail: 'malformed HTTP request',
  })
  const long = await fetch(`http://${host}:${port}/healthz?${'a'.repeat(20_000)}`)
  expect([long.status, await long.json()]).toMatchObject([
    431,
    { detail: 'address and headers are too long' },
  ])
  const response = await fetch(`http://${host}:${port}/healthz`)
  expect(await response.json()).toEqual({ status: 'ok' })
  await control.close()
  await expect(fetch(`http://${host}:${port}/healthz`)).rejects.toThrow()
})

test('a busy port rejects with the error of the system', async () => {
  const { host, port } = await server().listen({ host: '127.0.0.1', port: 0 })
  await expect(server().listen({ host, port })).rejects.toMatchObject({ code: 'EADDRINUSE' })
})
