/* A server that may have been replaced must not pass its data off as current. */
import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { stringAt } from '../checkers/data.ts'
import { Estate, hosts } from '../members-tool/estate.ts'
import { Pair } from '../standby/pair.ts'
import { request, VirtualClient } from '../world/client.ts'
import { restored } from './restored.ts'

const BACKUPS = 'backup-to s3://bucket'

/** Server 1 has the value `v`, and runs again after its removal. The others have gone on to `later`. */
async function withRemovedPrimary(): Promise<Estate> {
  const it = await Estate.founded('no', 1, [BACKUPS])
  it.world.run(3000)
  it.kill(1)
  it.start(4)
  await it.change(hosts(2, 3, 4))
  it.ask(it.primary(), 'SET k later')
  it.world.run(3000)
  it.servers.get(1).boot()
  it.world.run(2000)
  return it
}

test('a removed primary adds nothing to the backups', async () => {
  const it = await withRemovedPrimary()
  const { folder } = it.servers.get(it.primary()).node.backups.status()
  it.kill(2, 3, 4)
  it.world.run(30_000)
  expect(stringAt(await restored(it.world, LATEST, { folder }), 'k'), 'the restored value').toBe('later')
  expect(it.servers.get(1).node.backups.status().isArchiving).toBe(false)
})

test('a primary stops archiving when it learns that it was removed', async () => {
  const it = await Estate.founded('no', 1, [BACKUPS])
  const { host } = it.servers.get(1)
  it.kill(1)
  it.start(4)
  await it.change(hosts(2, 3, 4))
  for (const other of hosts(2, 3, 4)) {
    it.world.network.cut(host, other.host)
    it.world.network.cut(other.host, host)
  }
  it.servers.get(1).boot()
  it.world.run(20_000)
  const isArchiving = (): boolean => it.servers.get(1).node.backups.status().isArchiving
  expect(isArchiving()).toBe(true)
  it.world.network.heal()
  it.world.run(7000)
  expect(isArchiving(), 'it archives').toBe(false)
})

test('a removed primary takes no announcement of a restore', async () => {
  const it = await withRemovedPrimary()
  const client = new VirtualClient(it.world, it.servers.get(1).host)
  client.write(request(['REPLCONF', 'RESTORE-BEGIN', '0123abcd 77 plan']))
  it.world.run(100)
  expect(client.replies).toEqual(['-TRYAGAIN This server takes no writes now'])
})

test('a removed primary vouches for no data in a comparison', async () => {
  const it = await withRemovedPrimary()
  const check = it.ask(1, 'REPLCONF VERIFY-BEGIN ""').slice(1)
  it.world.run(40_000)
  expect(it.ask(1, `REPLCONF VERIFY-RESULT ${check}`)).toContain('the primary takes no writes')
})

test('a primary that is fenced for a moment keeps the progress of its history, and goes on', async () => {
  const it = await Estate.founded('no', 1, [BACKUPS])
  it.world.run(5000)
  const { backups, server } = it.servers.get(1).node
  const { exclusion } = server.authority
  server.authority.exclusion = () => 'its state file was damaged'
  it.world.run(1500)
  expect(backups.progress, 'the progress').not.toBeNull()
  server.authority.exclusion = exclusion
  it.ask(1, 'SET k later')
  it.world.run(5000)
  expect(stringAt(await restored(it.world), 'k')).toBe('later')
})

test('an empty primary begins no backups before it is founded', async () => {
  const it = new Estate('no', 'one', 1, [BACKUPS])
  it.world.run(5000)
  expect(it.world.store.names(''), 'the objects').toEqual([])
  await it.found()
  it.ask(1, 'SET k v')
  it.world.run(3000)
  expect(stringAt(await restored(it.world), 'k')).toBe('v')
})

test('a restarted site adds nothing to its backups until it knows that it is still active', () => {
  const it = Pair.joined(`quorum-writes receipt\n${BACKUPS}`)
  it.world.run(3000)
  for (const server of it.servers) server.kill()
  const objects = it.world.store.names('')
  for (const server of it.east) server.boot()
  it.world.run(1000)
  it.ask(it.east[0], 'REPLICAOF NO ONE')
  it.world.run(15_000)
  expect(it.east.map(({ node }) => node.quorum.state)).toContain('leader')
  expect(it.world.store.names(''), 'the objects').toEqual(objects)
  for (const server of it.west) server.boot()
  it.world.run(15_000)
  expect(it.world.store.names('').length).toBeGreaterThan(objects.length)
})
