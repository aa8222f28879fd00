/* A comparison and a repair reach the copies that were made from a server with wrong data. */
import { expect, test } from 'vitest'
import { Args } from '../../../shared/resp/args.ts'
import { deployment } from '../backup/deployment.ts'
import { stringAt } from '../checkers/data.ts'
import { resync } from '../full-sync/helpers.ts'
import { Trio } from '../quorum/trio.ts'
import { Pair } from '../standby/pair.ts'
import { verify } from './tool.ts'

const states = ({ members }) => members.map(({ state }) => state).join(' ')

function spoil({ node: { engine, replication } }, key): void {
  engine.execute(replication.link.client, Args.ofList(['SET', key, 'wrong']))
}

test('a standby that was copied from a wrong primary does not outvote the others, and is repaired', async () => {
  const it = Pair.joined()
  it.ask(it.east[0], 'EVAL redis.set_repl(0);redis.call(unpack(ARGV)) 0 SET k wrong')
  for (const each of it.west) resync(each)
  it.untilFollowing(it.west)
  expect(states(await verify(it.world, it.east))).toBe('differs equal equal differs differs differs')
  it.watch()
  const { result, error, repaired } = await verify(it.world, it.east, { repair: true })
  expect([result, error, repaired.length]).toEqual(['equal', null, 4])
  expect(it.servers.map(({ node }) => stringAt(node, 'k'))).toEqual(Array(6).fill('first'))

  // One that is away is not called equal, and holds up no repair.
  it.west[2].kill()
  spoil(it.east[0], 'k')
  const without = await verify(it.world, it.east, { repair: true })
  expect([without.result, without.repaired.length]).toEqual(['incomplete', 1])
  expect(without.members.at(-1)).toMatchObject({ address: '10.1.1.3:6379', role: 'standby', state: 'absent' })
})

test('the replica of a repaired replica gets a full sync too', async () => {
  const it = new Trio('repl-ping-replica-period 50', 4)
  const [primary, wrong] = it.servers
  spoil(wrong, 'k')
  const chained = it.add(`replicaof ${wrong.host} 6379`)
  it.world.runUntil(() => chained.isReady && stringAt(chained.node, 'k') === 'wrong')
  await verify(it.world, it.servers.slice(0, 4), { repair: true })
  it.demand(primary, 'SET later yes')
  it.world.runUntil(() => stringAt(chained.node, 'later') === 'yes')
  expect(stringAt(chained.node, 'k')).toBe('')
})

test('the backups get a new snapshot after a repair', async () => {
  const { ask, precious, servers, world } = deployment('quorum-writes receipt', 3)
  const archiver = servers.slice(1).find(({ node }) => node.backups.archiver !== null)
  spoil(archiver, 'precious')
  for (const interval of ['1s', '1h']) {
    ask(`CONFIG SET backup-snapshot-interval ${interval}`, archiver)
    ask('INCR n')
    world.run(2500)
  }
  expect(await precious()).toBe('wrong')
  await verify(world, servers, { repair: true })
  world.run(15_000)
  expect(await precious()).toBe('yes')
})
