/* Who may see data through the control plane, on a real server and a real sentinel. */
import { readdirSync } from 'node:fs'
import { request } from 'node:http'
import { connect } from 'node:net'
import { beforeEach, expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { plain, show } from '../../support/reply.ts'
import { startHoldfast, startSentinel } from '../../support/servers.ts'

const DATA = ['slowlog', 'clients', 'big-keys', 'hot-keys', 'config', 'events', 'events/stream']
const STATE = ['journal', 'topology', 'health', 'replication', 'persistence', 'quorum', 'latency']

const port = await freePort()
const server = await startHoldfast({ args: ['--control-port', String(port)], openFiles: 200 })
const admin = await server.connect()
await admin.send('ACL', 'SETUSER', 'admin', 'on', 'nopass', '+@all', '~*')
await admin.send('AUTH', 'admin', 'any')

async function say(line) {
  const reply = await admin.send(...line.split(' '))
  expect(show(reply)).not.toMatch(/^-/)
  return plain(reply)
}

beforeEach(async () => {
  await say('CONFIG SET requirepass  control-token  control-anonymous-reads no control-hosts ')
  await say('ACL SETUSER default on nopass +@all')
  await say('ACL DELUSER app')
  await say('ACL LOG RESET')
})

function get(path, headers = {}, at = port) {
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port: at, path, headers, agent: false }, resolve).on('error', reject).end()
  })
}

async function status(path, headers = {}, at = port) {
  const answer = await get(path, headers, at)
  answer.destroy()
  return answer.statusCode
}

async function text(answer) {
  return Buffer.concat(await (await answer).toArray()).toString()
}

/** The routes that show data, by the status they answer with. */
async function data(headers = {}) {
  const found = {}
  for (const name of DATA) {
    const code = await status(`/api/v1/${name}`, headers)
    found[code] = [...(found[code] ?? []), name]
  }
  return found
}

const basic = login => ({ authorization: `Basic ${Buffer.from(login).toString('base64')}` })
const foreign = { host: 'rebound.example:80' }

test('these tests know every route that reads', async () => {
  const { endpoints } = JSON.parse(await text(get('/api/v1/')))
  const reading = Object.keys(endpoints).filter(name => name.startsWith('GET '))
  expect(reading.sort()).toEqual([...DATA, ...STATE].map(name => `GET /api/v1/${name}`).sort())
})

test.each([
  'CONFIG SET requirepass secret',
  'ACL SETUSER default >secret',
  'ACL SETUSER default off',
  'ACL SETUSER default -@all +ping',
  'ACL SETUSER app on >secret',
])('after %s data needs credentials; probes, metrics and the topology do not', async line => {
  expect(await data()).toEqual({ 200: DATA })
  await say(line)
  expect(await data()).toEqual({ 401: DATA })
  expect(await data({ authorization: 'Bearer ' })).toEqual({ 401: DATA })
  expect(await status('/api/v1/%73lowlog?limit=1')).toBe(401)
  const open = [
    '/healthz',
    '/readyz',
    '/servingz',
    '/metrics',
    '/topology',
    ...STATE.map(n => `/api/v1/${n}`),
  ]
  for (const path of open) expect([path, await status(path, foreign)]).toEqual([path, 200])
  await say('CONFIG SET control-anonymous-reads yes')
  expect(await data()).toEqual({ 200: DATA })
  expect(await data(foreign)).toEqual({ 403: DATA })
})

test('the password or the token opens data under any name; only the token opens actions', async () => {
  await admin.send('CONFIG', 'SET', 'requirepass', Buffer.from('voilà:1'))
  expect(await data({ ...basic('default:voilà:1'), ...foreign })).toEqual({ 200: DATA })
  await say('CONFIG SET control-token t0ken')
  expect(await data(basic(':voilà:1'))).toEqual({ 200: DATA })
  expect(await data({ authorization: 'Bearer t0ken', ...foreign })).toEqual({ 200: DATA })
  expect(await data({ authorization: 'Bearer other' })).toEqual({ 401: DATA })
  const headers = basic('default:voilà:1')
  for (const path of ['/metrics', '/api/v1/topology']) expect(await status(path, headers)).toBe(401)
  const action = await fetch(`http://127.0.0.1:${port}/api/v1/actions/save`, { method: 'POST', headers })
  expect(action.status).toBe(401)
})

test('a user without a password is no way around the token or the host name', async () => {
  expect(await data({ ...basic('default:x'), ...foreign })).toEqual({ 403: DATA })
  await say('CONFIG SET control-token t0ken')
  expect(await data(basic('default:x'))).toEqual({ 401: DATA })
})

test('a user sees what its ACL allows, and refusals are in ACL LOG', async () => {
  await say('ACL SETUSER app on >pw +slowlog|get +scan +memory|usage ~app:*')
  expect(await data(basic('app:pw'))).toEqual({ 200: ['slowlog'], 403: DATA.slice(1) })
  expect(await say('ACL LOG')).toContainEqual(expect.arrayContaining(['command', 'client|list', 'app']))
  await say('ACL SETUSER app %R~*')
  expect(await status('/api/v1/big-keys', basic('app:pw'))).toBe(200)

  await say('CONFIG RESETSTAT')
  expect(await data(basic('app:wrong'))).toEqual({ 401: DATA })
  expect((await say('ACL LOG 1'))[0]).toEqual(
    expect.arrayContaining(['auth', 'AUTH', 'app', expect.stringMatching(/addr=127\.0\.0\.1:\d+ /)]),
  )
  expect(await say('INFO stats')).toContain(`acl_access_denied_auth:${DATA.length}\r`)
  await say('ACL SETUSER app off')
  for (const login of ['app:pw', 'nobody:pw', 'app']) expect(await data(basic(login))).toEqual({ 401: DATA })
})

test('without credentials the host name must be known', async () => {
  const under = host => status('/api/v1/slowlog', { host })
  for (const host of ['localhost', 'LOCALHOST.:1', '10.1.2.3:9379', '[::1]:9379']) {
    expect([host, await under(host)]).toEqual([host, 200])
  }
  for (const host of ['a.example', 'localhost.example', '127.0.0.1.example', '127.0.0.1:1@a.example']) {
    expect([host, await under(host)]).toEqual([host, 403])
  }
  await admin.send('CONFIG', 'SET', 'control-hosts', 'a.example *.svc.example')
  const names = ['a.example:1', 'b.a.example', 'db.svc.example', 'dbsvc.example']
  expect(await Promise.all(names.map(under))).toEqual([200, 403, 200, 403])
})

test('an event stream ends when its reader may no longer read', async () => {
  const stream = await get('/api/v1/events/stream')
  let heard = ''
  stream.on('data', chunk => {
    heard += chunk
  })
  const closed = new Promise(resolve => stream.on('error', () => {}).once('close', resolve))
  await say('CONFIG SET requirepass secret')
  await admin.send('EVAL', 'redis.log(redis.LOG_WARNING, "private")', 0)
  await closed
  expect(heard).not.toContain('private')
})

test.runIf(process.platform === 'linux')('silent connections leave the descriptors to clients', async () => {
  const descriptors = () => readdirSync(`/proc/${server.pid}/fd`).length
  const before = descriptors()
  const silent = Array.from({ length: 250 }, () => connect(port, '127.0.0.1').on('error', () => {}))
  await Promise.all(silent.map(socket => new Promise(resolve => socket.once('connect', resolve))))
  expect(await status('/healthz')).toBe(200)
  expect(descriptors() - before).toBeLessThanOrEqual(8)
  expect(show(await (await server.connect()).send('PING'))).toBe('+PONG')
  for (const socket of silent) socket.destroy()
})

test('a sentinel with a password shows its page and the topology, but not its settings', async () => {
  const at = await freePort()
  const lines = ['requirepass secret', 'masterauth hush', `sentinel monitor m 127.0.0.1 ${server.port} 2`]
  const sentinel = await startSentinel({ config: `${lines.join('\n')}\ncontrol-port ${at}\n` })
  const client = await sentinel.connect()
  await client.send('AUTH', 'secret')
  await client.send('SENTINEL', 'SET', 'm', 'rename-command', 'CONFIG', 'hidden-name')
  for (const path of ['/ui/', '/topology', '/api/v1/topology', '/api/v1/series', '/api/v1/events/stream']) {
    expect([path, await status(path, foreign, at)]).toEqual([path, 200])
  }
  const login = basic('default:secret')
  await expect.poll(() => text(get('/api/v1/events', login, at))).toContain('hidden-name')
  const events = await text(get('/api/v1/events', {}, at))
  expect(events).toContain('+monitor master m')
  expect(events).not.toContain('hidden-name')
  expect(await status('/api/v1/config', {}, at)).toBe(401)
  const config = JSON.parse(await text(get('/api/v1/config', login, at)))
  expect(config).toMatchObject({ requirepass: '(hidden)', masterauth: '(hidden)' })
  expect(Object.values(config).join()).not.toMatch(/hush|secret/)
})
