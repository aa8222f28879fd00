/* The command lines of a cluster's jobs: a dry run only reads, and has the plan and the refusals of the real one. */
import { expect, test } from 'vitest'
import type { Machine } from '../world/machine.ts'
import { holdfast } from '../world/tool-ports.ts'
import { formed } from './formed.ts'
import { idOf, PORT, RECORDED, Shards } from './shards.ts'

const READS = /^(AUTH|PING|HELLO|INFO|CONFIG GET|ACL (LIST|USERS)|CLUSTER (NODES|INFO|MYID))/i

const at = ({ host }: Machine): string => `${host}:${PORT}`
const stepsIn = (text: string): string[] => text.match(/^ {2}\d+\. .*/gm) ?? []

/** Runs the line dry, and then for real. */
async function twice({ world }: Shards, line: string) {
  const requests: string[] = []
  const witness = (_: string, words: readonly string[]): undefined => void requests.push(words.join(' '))
  const dry = await holdfast(world, [...line.split(' '), '--dry-run'], { witness })
  expect(
    requests.filter(request => !READS.test(request)),
    line,
  ).toEqual([])
  const real = await holdfast(world, line.split(' '))
  return { dry, real }
}

async function expectPlan(shards: Shards, line: string, part: string, code = 0): Promise<void> {
  const { dry, real } = await twice(shards, line)
  expect([dry.code, real.code], `${line}\n${dry.stderr}${real.stderr}`).toEqual([0, code])
  expect(dry.stdout).toContain(part)
  expect(stepsIn(real.stderr + real.stdout)).toEqual(stepsIn(dry.stdout))
}

async function expectRefusal(shards: Shards, line: string, part: string): Promise<void> {
  for (const run of Object.values(await twice(shards, line)))
    expect(run).toMatchObject({ code: 1, stderr: expect.stringContaining(part) })
}

test('through the life of a cluster', async () => {
  const directives = ['appendonly yes', 'save ""', 'repl-diskless-sync-delay 0', RECORDED]
  const it = new Shards(1, { shards: 1, servers: 4, nodeTimeoutMs: 1000, directives })
  for (const server of it.servers) server.boot()
  it.until(() => it.servers.every(({ isReady }) => isReady))
  const [a, b, c, d] = it.servers.map(at)
  await expectPlan(it, `cluster create ${a} ${b}`, `Give ${a} the slots 0-16383.`)
  await expectPlan(it, `cluster add-replica ${a} ${c}`, `Make ${c} a replica of ${a}.`)
  await expectPlan(it, `cluster add-shard ${a} ${d}`, `8,192 slots (8192-16383) from ${a} to ${d}`)
  await expectPlan(it, `cluster rebalance ${a} --weight ${a}=3`, '4,096 slots')
  await expectPlan(it, `cluster remove-shard ${a} ${d}`, `Take ${d} out of the cluster.`)
  await expectPlan(it, `cluster failover ${b}`, `Let ${b} take over from ${a}.`)
  await expectPlan(it, `members replace ${b} ${d} -u ${a}`, `Add ${d} to the shard of ${b}.`)
  await expectPlan(it, `cluster quorum-writes receipt ${a}`, 'the mode receipt')
  await expectRefusal(it, `cluster remove-node ${a} ${c}`, 'would have 2 voters')
})

test('of a shard that has no room, a replica that cannot log in, and a loss', async () => {
  const { shards, world, a, b, c } = formed({ servers: 3, nodeTimeoutMs: 1000 })
  const stale = shards.addServer('masteruser former\nmasterauth old')
  stale.boot()
  shards.until(() => stale.isReady)
  await expectRefusal(shards, `cluster add-replica ${at(a)} ${at(stale)}`, 'does not take the masteruser')
  shards.demand(b, 'CONFIG SET maxmemory 1')
  await expectRefusal(shards, `cluster remove-shard ${at(a)} ${at(c)}`, 'its maxmemory is')
  shards.demand(b, 'CONFIG SET maxmemory 0')
  const lost = idOf(c)
  c.kill()
  world.run(3000)
  await expectRefusal(shards, `cluster fix ${at(a)}`, 'Nothing was given up')
  // The shards that are left have no replicas.
  await expectPlan(shards, `cluster fix ${at(a)} --accept-loss ${lost}`, '-16383 begin empty.', 2)
})

test('fix reports that all nodes share a host, and exits with 0', async () => {
  const shards = new Shards(1, { shards: 3, servers: 6, nodeTimeoutMs: 1000, directives: ['save ""'] })
  const { world, servers } = shards
  world.machines = Object.fromEntries(servers.map(({ host }) => [host, 'one']))
  shards.form()
  expect(await holdfast(world, ['cluster', 'fix', at(servers[0])])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Spread the processes'),
  })
})

test('fix exits with 2 while a node is down', async () => {
  const { world, a, ofA } = formed({ nodeTimeoutMs: 1000 })
  const fix = (...flags: string[]) => holdfast(world, ['cluster', 'fix', at(a), ...flags])
  ofA.kill()
  world.run(3000)
  expect(await fix('--wait', '1')).toMatchObject({ code: 2, stdout: expect.stringContaining('down') })
  expect(await fix('--wait', '1', '--quiet')).toMatchObject({ code: 2, stdout: '' })
  ofA.boot()
  expect(await fix()).toMatchObject({ code: 0, stdout: expect.stringContaining('cluster: healthy') })
})
