/* The tools and the probes on a deployment with quorum writes, from switching them on to switching them off. */
import { readFileSync } from 'node:fs'
import { beforeAll, expect, test, vi } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { fakeReboot } from '../../support/reboot.ts'
import { type ServerProcess, startHoldfast, startSentinel, startServer } from '../../support/servers.ts'
import { ask, at, holdfast, mistake } from './tool.ts'

const PATIENCE = { timeout: 60_000 }
const control = await freePorts(4)
let servers: ServerProcess[]
let sentinel: ServerProcess
let target: string

async function status() {
  const [deployment] = JSON.parse((await holdfast('status', target, '--json')).out).deployments
  return { ...deployment, found: deployment.problems.map(({ code }) => code) }
}

/** Returns the status once it has that problem, or none. */
function until(code?: string) {
  return vi.waitFor(async () => {
    const now = await status()
    expect(now.found).toEqual(code === undefined ? [] : expect.arrayContaining([code]))
    return now
  }, PATIENCE)
}

/** The primary, then the others. */
async function byRole(): Promise<ServerProcess[]> {
  const { primary } = await until()
  return servers.toSorted((a, b) => Number(at(b) === primary.address) - Number(at(a) === primary.address))
}

async function probes(server: ServerProcess): Promise<number[]> {
  const url = `http://127.0.0.1:${control + servers.indexOf(server)}`
  return Promise.all(['readyz', 'servingz'].map(async path => (await fetch(`${url}/${path}`)).status))
}

beforeAll(async () => {
  const config = (n: number) =>
    `appendonly yes\nrepl-diskless-sync-delay 0\nquorum-lease 5000\nquorum-timeout 60000\nquorum-after-power-loss wait\ncontrol-port ${control + n}\n`
  const first = await startHoldfast({ config: config(0) })
  const follow = (n: number) => startHoldfast({ config: `${config(n)}replicaof 127.0.0.1 ${first.port}\n` })
  servers = [first, ...(await Promise.all([1, 2].map(follow)))]
  await vi.waitUntil(async () => String(await ask(first, 'INFO')).includes('connected_slaves:2'), PATIENCE)
  sentinel = await startSentinel({
    config: [
      `sentinel monitor shop 127.0.0.1 ${first.port} 1`,
      'sentinel down-after-milliseconds shop 60000',
      'sentinel refused-after-milliseconds shop 200',
      'sentinel failover-timeout shop 10000',
      `control-port ${control + 3}`,
      'control-token secret',
    ].join('\n'),
  })
  await ask(sentinel, 'SENTINEL DEBUG info-period 200')
  target = at(sentinel)
})

test('the mode is refused beside a replica that cannot keep it or without a record, and saved everywhere otherwise', async () => {
  expect((await until()).quorumWrites).toBeNull()
  const args = ['--replicaof', '127.0.0.1', `${servers[0].port}`, '--replica-announced', 'no']
  const foreign = await startServer('redis', { args })
  await expect.poll(() => ask(servers[0], 'INFO replication'), PATIENCE).toContain('connected_slaves:3')
  expect(await mistake('quorum-writes', 'receipt', target)).toContain(
    `refuses the mode receipt: quorum writes cannot be promised: the replica ${at(foreign)} is Redis or Valkey`,
  )
  // Until the sentinel has read the replica's own INFO, it takes it for an announced one, which would be missed.
  const known = async (question: string) => String(await ask(sentinel, `SENTINEL ${question} shop`))
  await expect.poll(() => known('MASTER'), PATIENCE).toContain('num-slaves,3')
  await expect.poll(() => known('REPLICAS'), PATIENCE).not.toContain(at(foreign))
  await foreign.kill9()
  await expect.poll(() => ask(servers[0], 'INFO replication'), PATIENCE).toContain('connected_slaves:2')
  expect(await mistake('quorum-writes', 'receipt', target)).toContain('"holdfast members found')
  expect((await holdfast('members', 'found', '-u', target)).code).toBe(0)
  expect(await holdfast('quorum-writes', 'receipt', target)).toEqual({
    code: 0,
    out: 'Quorum writes of shop are on: receipt.\n',
    err: '',
  })
  for (const { configPath } of servers)
    expect(readFileSync(configPath, 'utf8')).toContain('quorum-writes receipt')
})

test('a replica that is refused is told the way, and so is the operator', async () => {
  const foreign = await startServer('redis', { args: ['--replicaof', '127.0.0.1', `${servers[0].port}`] })
  const { problems } = await until('sync-set-trouble')
  await foreign.kill9()
  expect(problems[0].message).toContain(`${at(foreign)} is Redis or Valkey`)
  expect(problems[0].message).toContain(`"holdfast quorum-writes no ${target}" lets it in`)
})

test('status and the API show the sync set', async () => {
  await ask(servers[0], 'SET kept 1')
  await expect
    .poll(async () => (await holdfast('status', target)).out, { ...PATIENCE, interval: 1000 })
    .toMatch(
      /healthy.*receipt: serving, commit offset \d+, lease \d+ ms, replies wait [\d.]+ ms.*needs 2\): (\S+ (leader|online),?\s){3} +history on.*what can fail/s,
    )
  const sets = () =>
    fetch(`http://127.0.0.1:${control + 3}/api/v1/sync-sets`, { headers: { authorization: 'Bearer secret' } })
  await expect
    .poll(async () => (await sets()).json(), PATIENCE)
    .toMatchObject({ shop: { state: 'serving', leader: at(servers[0]), commit_offset: expect.any(Number) } })
  expect(await mistake('failover', target, '--accept-loss')).toContain('there is no loss to accept')
})

test('backup, failover, restore and check', async () => {
  expect((await holdfast('backups', 'save', 'quorum.rdb', target)).code).toBe(0)
  await ask(servers[0], 'SET later 1')
  await until()
  expect((await holdfast('failover', target)).out).toContain(`(it was ${at(servers[0])}); no write was lost`)
  const [primary] = await byRole()
  expect((await holdfast('restore', 'quorum.rdb', target, '--replace')).out).toContain('on 2 replicas')
  expect(await ask(primary, 'MGET kept later')).toEqual(['1', null])
  expect(await holdfast('check', target)).toMatchObject({ code: 0 })
})

test('members fail, until the loss has to be accepted', async () => {
  const [primary, first, second] = await byRole()
  await first.kill9()
  await until('member-missing')
  await ask(primary, 'SET late 1')
  await second.kill9()
  const worst = async () => (await until('no-leader')).problems[0].message
  await expect.poll(worst, PATIENCE).toMatch(/1 of 3 members answer.* Start 127/)
  expect(await probes(primary)).toEqual([503, 503])
  await primary.kill9()
  for (const { directory } of servers) fakeReboot(directory)
  await Promise.all(servers.map(server => server.start()))
  expect((await until('possible-loss')).quorumWrites.state).toBe('halted')
  for (const server of servers) expect((await probes(server))[0]).toBe(503)
  const { code, out, err } = await holdfast('failover', target, '--accept-loss')
  expect(err).toMatch(/^Going on with the data of .*\nAcknowledged writes that .* may be lost/)
  expect([code, out]).toEqual([0, expect.stringContaining('it takes writes again')])
  await until()
  const survivor = servers.find(server => err.includes(`data of ${at(server)} `))!
  expect(survivor).not.toBe(first)
  expect(await ask(survivor, 'INFO quorum')).toMatch(/quorum_generation:2\s+quorum_loss_accepted_time:\d{10}/)
  expect(await ask(first, 'GET late')).toBe('1')
  await expect.poll(() => probes(first), PATIENCE).toEqual([200, 200])
})

test("the API's failover, and switching off", async () => {
  const [old] = await byRole()
  const headers = { authorization: 'Bearer secret', 'content-type': 'application/json' }
  const url = `http://127.0.0.1:${control + 3}/api/v1/actions/failover`
  const request = async () => (await fetch(url, { method: 'POST', headers, body: '{"master":"shop"}' })).ok
  await vi.waitUntil(request, PATIENCE)
  await vi.waitUntil(async () => (await byRole())[0] !== old, PATIENCE)
  expect((await holdfast('quorum-writes', 'no', target)).out).toBe('Quorum writes of shop are off.\n')
  for (const server of servers) expect(await ask(server, 'INFO quorum')).not.toContain('quorum_state')
})
