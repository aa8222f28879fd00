/* The tools with the variables of a pod, beside real appliances. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type Appliance, startAppliance, startServer } from '../../../cli/library/index.ts'
import { at, directory, launch } from './tool.ts'

const HOLDFAST_PASSWORD_FILE = join(directory, 'password')
writeFileSync(HOLDFAST_PASSWORD_FILE, 'secret\n')
const POD = {
  HOLDFAST_FULLNAME: 'db',
  HOLDFAST_RELEASE: 'shop',
  POD_NAMESPACE: 'prod',
  POD_NAME: 'db-0',
  HOLDFAST_STATE: 'db-state',
  HOLDFAST_PASSWORD_FILE,
}

let env: Record<string, string>

function exec(line: string, more: Record<string, string> = {}) {
  return launch(line.split(' '), { env: { ...env, ...more } }).ended
}

async function succeeds(...lines: string[]): Promise<void> {
  for (const line of lines) expect(await exec(line), line).toMatchObject({ code: 0 })
}

const refusal = (text: string) => ({ code: 1, err: expect.stringContaining(text) })

describe('with sentinels', () => {
  let appliance: Appliance
  beforeAll(async () => {
    const config = { 'backup-to': join(directory, 'backups') }
    appliance = await startAppliance({ password: 'secret', quorumWrites: 'receipt', config })
    env = {
      ...POD,
      HOLDFAST_SENTINELS: appliance.sentinels.map(at).join(),
      HOLDFAST_PRIMARY_NAME: appliance.name,
      HOLDFAST_PROXY_SERVICE: `localhost:${appliance.proxy.port}`,
    }
  })
  afterAll(() => appliance.stop())

  test('the tools need no arguments', { tags: 'release' }, async () => {
    await succeeds('cli SET k v', 'events', 'members', 'config get maxmemory', 'user list', 'verify')
    await succeeds('backups save pod.rdb', 'restore pod.rdb --replace', 'backups', 'failover --dry-run')
    await succeeds('cli FLUSHALL', 'restore --before-flush')
    expect((await exec('cli GET k')).out).toBe('v\n')
    expect((await exec('status')).out).toContain('3 of 3 sentinels usable')
    expect((await exec('doctor --scan 0.1')).out).toContain('3 servers examined')
    expect((await exec('drill --no-handover')).out).toContain(`at redis://${env.HOLDFAST_PROXY_SERVICE}: `)
    expect(await exec('failover --accept-loss')).toMatchObject(refusal('loss'))
    expect(await exec('take-over')).toMatchObject(refusal('no follow.host'))
  })

  test("a port gets the pod's password, and the user's own comes first", async () => {
    const [sentinel, server] = [appliance.sentinels[0]!.port, appliance.servers[0]!.port]
    expect((await exec(`status ${sentinel}`)).out).toContain('sentinels usable')
    expect(await exec(`failover ${sentinel} --dry-run`, { HOLDFAST_PASSWORD: 'secret' })).toMatchObject({
      code: 0,
    })
    expect(await exec(`cli -p ${server} -a wrong PING`)).toMatchObject({ code: 1 })
  })

  test('no address outside of the release gets the password', async () => {
    await using stranger = await startServer({ password: 'secret' })
    // It leads to loopback, but the tools do not know that spelling.
    const outside = `127.1:${stranger.port}`
    for (const line of [
      `cli ${outside} PING`,
      `status ${outside}`,
      `members add ${outside} --learner --wait 1`,
    ])
      expect(await exec(line), line).toMatchObject({ code: 1 })
    expect(await exec(`site follow ${outside} --wait 1`)).toMatchObject({ code: 1 })
    const { out } = await exec(`cli ${outside} INFO all`, { HOLDFAST_PASSWORD: 'secret' })
    expect(out).toContain('cmdstat_auth:calls=1,')
  })

  test.each([
    [
      'members replace db-1.db-data.prod.svc new',
      'delete pvc data-db-1 --wait=false && kubectl -n prod delete pod db-1',
    ],
    [
      'members remove db-sentinel-2',
      'helm -n prod upgrade shop <chart> --reset-then-reuse-values --set sentinel.replicas',
    ],
    ['rotate-password', 'kubectl -n prod patch secret db-auth'],
    ['up', 'kubectl -n prod get pods'],
    ['init', 'helm -n prod upgrade shop'],
  ])('%s is refused with the way of the chart', async (line, way) => {
    expect(await exec(line)).toMatchObject(refusal(way))
  })

  test('a tool that would exceed the memory of its pod ends, and a small one does not', async () => {
    const limit = { HOLDFAST_MEMORY_LIMIT: String(2 ** 27) }
    const ballast = join(directory, 'ballast.cjs')
    writeFileSync(ballast, 'globalThis.ballast = Buffer.alloc(2 ** 27, 1)')
    expect(await exec('cli BLPOP none 0.3', limit)).toMatchObject({ code: 0 })
    expect(await exec('cli BLPOP none 60', { ...limit, NODE_OPTIONS: `--require ${ballast}` })).toMatchObject(
      refusal("would exceed the pod's 128 MiB"),
    )
  })

  test('the remedy for a dead server is given with kubectl', async () => {
    await (await appliance.replicas())[0]!.kill()
    const { code, out } = await exec('status')
    expect([code, out]).toEqual([2, expect.stringContaining('kubectl -n prod delete pvc')])
    expect(out).not.toMatch(/holdfast members|Start it/)
  })
})

test('in a cluster the tools need no node', { tags: 'release' }, async () => {
  await using cluster = await startAppliance({ shards: 2, replicas: 1, password: 'secret' })
  env = { ...POD, HOLDFAST_CLUSTER_SERVICE: at(cluster.servers[0]!) }
  await succeeds('cli SET a 1', 'cli SET b 1', 'cluster rebalance', 'verify', 'events', 'drill --no-handover')
  for (const line of ['status', 'cluster check']) expect((await exec(line)).out).toContain('0-8191')
  const node = at(cluster.servers[1]!)
  expect(await exec(`cluster remove-shard ${node} ${node}`)).toMatchObject(refusal('--set cluster.shards='))
  expect(await exec('cluster rebalance --by memory')).toMatchObject(refusal('would undo this'))
})
