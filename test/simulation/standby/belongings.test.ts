/* What each of two sites has for itself, and what they share. */
import { expect, test } from 'vitest'
import { LATEST, timeText } from '../../../cli/core/flags/times.ts'
import { choices } from '../../../cli/jobs/backups/choice.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { restored } from '../backup/restored.ts'
import { stringAt } from '../checkers/data.ts'
import { Pair } from './pair.ts'

function archiving() {
  const it = Pair.joined('quorum-writes receipt\nbackup-to s3://bucket')
  const folderOf = ([server]) => server.node.backups.status().folder
  const write = (site, ...lines) => {
    it.primary(site)
    it.world.run(4000)
    it.demand(it.primary(site), ...lines)
    it.world.run(2000)
  }
  const stored = async (site, more = {}) =>
    stringAt(await restored(it.world, LATEST, { folder: folderOf(site), ...more }), 'k')
  return { it, folderOf, write, stored }
}

test('each site archives while it is active, up to the switch, and none raises an alarm', async () => {
  const { it, write, stored } = archiving()
  for (let n = 0, [from, to] = [it.east, it.west]; n < 3; n++, [from, to] = [to, from]) {
    write(from, `SET k precious${n}`, 'FLUSHALL')
    for (const { node } of to)
      expect(node.backups.status()).toMatchObject({ isArchiving: false, heldBytes: 0, shard: null })
    for (const value of ['early', `last${n}`]) {
      it.demand(it.primary(from), `SET k ${value}`)
      it.world.run(400)
    }
    it.order(it.primary(from), 'SWITCH')
    expect(it.primary(to).node.backups.status().shard.ageMs).toBeLessThan(1000)
    it.untilFollowing(from)
    expect([await stored(from), await stored(from, { beforeFlush: true })]).toEqual([
      `last${n}`,
      `precious${n}`,
    ])
  }
  for (const { node } of it.servers) expect(node.backups.status()).toMatchObject({ gaps: 0, problem: '' })
})

test('after a forced promotion both archive apart, and an undo knows of the time between', async () => {
  const { it, folderOf, write, stored } = archiving()
  write(it.east, 'FLUSHALL')
  it.sever(...it.west)
  it.order(it.west[0], 'PROMOTE')
  write(it.west, 'SET k west')
  write(it.east, 'SET k east')
  expect([await stored(it.east), await stored(it.west)]).toEqual(['east', 'west'])
  it.world.network.heal()
  it.eventually(() => it.roles(it.east) === 'deposed')
  for (const each of it.east) it.insist(each, 'SITE REJOIN')
  it.untilFollowing(it.east)
  it.order(it.primary(), 'SWITCH')
  write(it.east, 'APPEND k !')
  expect(await stored(it.east)).toBe('west!')
  const store = it.world.store.forTools
  const [history] = await ShardHistory.allIn(
    store,
    (await Owners.of(store)).withFolder(folderOf(it.east)).folders,
  )
  expect((await history.survey()).damage).toEqual([])
  const [{ timeMs }] = await history.flushes()
  const source = { histories: [history], lag: null, hasSwitched: true }
  const undo = (at?: string) => choices(source, { beforeFlush: true, at }).next()
  for (const at of [undefined, timeText(timeMs + 5000)])
    await expect(undo(at)).rejects.toThrow('may hide a later flush on the other site')
  expect((await undo(timeText(timeMs))).value.pin.untilMs).toBe(timeMs)
})

test('users and shared settings reach both sites from either, and other directives stay', () => {
  const it = Pair.joined(
    'quorum-writes receipt\nshared-config yes\nmasteruser holdfast-node\nmasterauth inner',
  )
  it.demand(it.east[0], 'ACL SETUSER ann on >secret', 'CONFIG SET replica-priority 4242')
  it.demand(it.west[1], 'CONFIG SET timeout 77')
  it.order(it.east[0], 'SWITCH')
  it.untilFollowing(it.east)
  for (const each of it.servers) {
    expect(it.ask(each, 'AUTH ann secret')).toBe('+OK')
    expect(it.ask(each, 'CONFIG GET timeout')).toContain('77')
    expect(it.ask(each, 'CONFIG GET replica-priority').includes('4242')).toBe(each === it.east[0])
  }
})

test('a user that a promotion has undone leaves the files, also if the first primary leads again', () => {
  const it = Pair.joined(
    'quorum-writes receipt\nshared-config yes\nmasteruser holdfast-node\nmasterauth inner',
  )
  it.order(it.west[0], 'PROMOTE')
  it.demand(it.primary(it.west), 'ACL SETUSER undone on >secret')
  it.eventually(() => it.roles(it.east) === 'deposed')
  it.world.run(500)
  for (const each of it.west) it.demand(each, 'CONFIG REWRITE')
  it.order(it.east[0], 'PROMOTE')
  it.demand(it.primary([it.east[0]]), 'ACL SETUSER other')
  it.eventually(() => it.roles(it.west) === 'deposed')
  for (const each of it.west) it.insist(each, 'SITE REJOIN')
  it.untilFollowing(it.west)
  for (const each of it.west) {
    it.restart(each)
    expect(it.ask(each, 'AUTH undone secret')).toMatch(/^-WRONGPASS/)
  }
})

test('a user that a standby had before it joined does not return from its rewritten files', () => {
  const it = new Pair('quorum-writes receipt\nshared-config yes\nmasteruser holdfast-node\nmasterauth inner')
  it.demand(it.east[0], 'SET k first', 'ACL SETUSER other')
  it.demand(it.west[0], 'ACL SETUSER undone on >secret', 'CONFIG REWRITE')
  it.insist(it.east[0], it.joining())
  it.untilFollowing(it.west)
  it.world.run(500)
  it.restart(it.west[0])
  expect(it.ask(it.west[0], 'AUTH undone secret')).toMatch(/^-WRONGPASS/)
})

test('the active site compares its data with the standby in the background', () => {
  const it = Pair.joined('quorum-writes receipt\nverify-interval 5')
  it.world.run(12_000)
  expect(it.east[0].node.verifier.loaded.isInDoubt).toBe(false)
  expect(it.west.map(({ node }) => node.verifier.loaded.isInDoubt)).toEqual([false, false, false])
})

test.each(['base', 'incr'])('a standby server whose %s file is damaged gets the data again', kind => {
  const it = Pair.joined()
  const [server] = it.west
  it.demand(it.east[0], 'SET other first')
  it.world.run(3000)
  server.kill()
  const name = [...server.disk.root.names.get('appendonlydir').names.keys()].find(each => each.includes(kind))
  const path = `appendonlydir/${name}`
  expect(server.disk.text(path)).toContain('first')
  server.disk.install(`/${path}`, server.disk.text(path).replace('first', 'wrong'))
  server.boot()
  it.untilFollowing(it.west)
  expect(it.ask(server, 'MGET k other')).toMatch(/first.*first/s)
})

test('a standby server that has started with a full disk follows when there is room', () => {
  const it = Pair.joined()
  const [server] = it.west
  server.kill()
  server.disk.room = 0
  server.boot()
  it.world.run(3000)
  expect(server.node.quorum.status().saveFailure).toContain('No space left')
  server.disk.room = Number.POSITIVE_INFINITY
  it.demand(it.east[0], 'SET k second')
  it.untilFollowing(it.west)
  expect(it.ask(server, 'GET k')).toContain('second')
})
