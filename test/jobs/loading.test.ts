/* Jobs that meet a server which takes long to load its files. */
import { expect, test } from 'vitest'
import { inTrouble } from './faults.ts'
import { follow } from './manual/sites.ts'
import type { Operator } from './operator.ts'
import type { Member, Scene } from './scene.ts'
import { pass } from './simulated/pass.ts'

/** Restarts the server, which then loads for about so long. Returns before that has ended. */
async function reload(scene: Scene, { unit }: Member, ms: number): Promise<void> {
  await unit.stop('SIGTERM')
  const { config } = unit
  unit.config += 'key-load-delay 1000000\n'
  void unit.start()
  await scene.bed.sleep(1000)
  unit.config = config
  expect(unit.machine.node.server.loading).toBe(true)
  scene.bed.after(ms, () => unit.machine.node.server.store.put('key-load-delay', ['0']))
}

function trial(variant: string, work: (scene: Scene, operator: Operator) => Promise<void>) {
  return pass(`${variant} restart`, 1, {
    restart: (scene, operator) => inTrouble(scene, operator, () => work(scene, operator)),
  })
}

test('the next drain is told to wait, and resume waits, also when it is repeated', () =>
  trial('', async (scene, operator) => {
    const [, next, late] = scene.members(scene.active, 'server')
    const members = (...words: string[]) => operator.at(scene.active, 'members', ...words)
    await reload(scene, late, 3000)
    const refusal = await operator.type(members('drain', next.host.name))
    expect(refusal.stderr).toMatch(/6379 loading.*first wait until/)
    await operator.run(members('resume', late.host.name))
    await operator.run(members('drain', next.host.name, '--dry-run'))
    await reload(scene, late, 6000)
    const { stderr } = await operator.type(operator.at(scene.active, 'quorum-writes', 'fsync', '--wait', '2'))
    expect(stderr).toContain('is loading data')
    await operator.run(operator.at(scene.active, 'quorum-writes', 'durable'))
  }))

test('a cluster does not take it for dead, and remove it with its data', () =>
  trial('shards', async (scene, operator) => {
    const primaries = (await scene.primaries()).map(({ unit }) => unit)
    const late = scene.members(scene.active, 'server').find(({ unit }) => !primaries.includes(unit))
    const seed = (await scene.primary()).address
    await reload(scene, late, 3000)
    const { stderr } = await operator.type(['cluster', 'remove-node', seed, late.address])
    expect(stderr).toContain('cannot be reset yet')
  }))

test('cluster fix does not advise to give up a shard that only loads', () =>
  trial('shards', async (scene, operator) => {
    const [seed, primary] = await scene.primaries()
    const shardOf = ({ unit }: Member) => unit.machine.node.quorum.set.id
    const shard = scene.members(scene.active, 'server').filter(each => shardOf(each) === shardOf(primary))
    await Promise.all(shard.map(each => reload(scene, each, 5000)))
    const { stderr } = await operator.type(['cluster', 'fix', seed.address, '--wait', '2'])
    expect(stderr).toContain('is loading data')
    await scene.bed.sleep(6000)
  }))

test('a minority is not promoted without it', () =>
  trial('', async (scene, operator) => {
    await follow(scene, operator)
    const [, late, dead] = scene.members(scene.standby, 'server')
    await scene.bed.sleep(3000)
    await dead.unit.stop('SIGKILL')
    await reload(scene, late, 3000)
    await operator.run(operator.at(scene.standby, 'site', 'promote', '--minority', '--dry-run'))
    expect(late.unit.machine.node.server.loading).toBe(false)
    await dead.unit.start()
  }))
