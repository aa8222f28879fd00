/* What becomes of the two histories after a replica was detached. */

import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { deployment } from './deployment.ts'

/** The replica has archived to `branch` for a few seconds, beside its former primary. */
function detached() {
  const scene = deployment('backup-retention 60s\nbackup-snapshot-interval 10s', 2)
  const { servers, store, ask, folder, churn } = scene
  const replica = servers[1]
  ask('REPLICAOF NO ONE', replica)
  churn(8)
  const owners = () => Owners.of(store.forTools)
  return { ...scene, replica, owners, original: folder(), branch: folder(replica) }
}

test.each(['attached again', 'switched off'])('a wipe keeps the history if it was %s', async how => {
  const { world, servers, primary, replica, store, ask, churn, precious, original } = detached()
  if (how === 'attached again') ask(`REPLICAOF ${primary.host} 6379`, replica)
  else replica.kill()
  churn(75)
  const stopMs = world.time.now - 2000
  for (const server of servers) {
    const config = server.configText
    if (server.node) server.kill()
    server.replaceDisk(config)
  }
  for (const server of servers) server.boot()
  churn(30)
  expect(store.names(`${original}/snapshots/`)).not.toEqual([])
  expect(await precious(stopMs)).toBe('yes')
  churn(60)
  expect(store.names('').filter(name => !name.startsWith(primary.node.backups.shard))).toEqual([])
})

test('a primary that follows it much later keeps its own last backups for the retention', () => {
  const { replica, store, ask, churn, original } = detached()
  churn(75)
  const last = store.names(`${original}/snapshots/`).slice(-1)
  ask(`REPLICAOF ${replica.host} 6379`)
  churn(40, replica)
  expect(store.names('')).toEqual(expect.arrayContaining(last))
  churn(50, replica)
  expect(store.names(`${original}/`)).toEqual([])
})

test('once it is attached again, its history is taken only by name, and expires', async () => {
  const { primary, replica, store, ask, churn, precious, owners, original, branch } = detached()
  ask('SET precious trial', replica)
  churn(2)
  ask(`REPLICAOF ${primary.host} 6379`, replica)
  churn(40)
  expect((await (await owners()).only(LATEST)).id).toBe(original)
  expect((await (await owners()).named(branch)).id).toBe(branch)
  expect(await precious(LATEST, { folder: branch })).toBe('trial')
  churn(50)
  expect(store.names(`${branch}/`)).toEqual([])
  expect(await precious()).toBe('yes')
})

test('a deployment with data of its own keeps its history when it follows another', () => {
  const { primary, store, ask, other, folder, churn } = deployment(
    'backup-retention 1s\nbackup-snapshot-interval 10s',
  )
  const second = other('backup-retention 1s')
  churn(3, second)
  const own = folder(second)
  ask(`REPLICAOF ${primary.host} 6379`, second)
  churn(90)
  expect(store.names(`${own}/facts/`).join()).toContain('-into-')
  expect(store.names(`${own}/snapshots/`)).not.toEqual([])
})

test('one that stays detached deletes the records of its beginning with the backups of that time', () => {
  const { replica, store, churn, branch } = detached()
  const [first] = store.names(`${branch}/log/`)
  const [timeMs, , timeline] = first.split('/').at(-1).split('-')
  const restore = `${branch}/restores/${timeMs}-${timeline}-1-0-01234567-end`
  store.objects.set(restore, Buffer.alloc(0))
  churn(110, replica)
  expect([first, restore].filter(name => store.objects.has(name))).toEqual([])
})
