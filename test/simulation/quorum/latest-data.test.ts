/* A power loss takes every member back to an earlier write. Whose data does an operator go on with? */
import { expect, test } from 'vitest'
import { parseInfo } from '../../../cli/tools/connect/fields.ts'
import { byLatestData } from '../../../shared/replication/sync-set-summary.ts'
import type { Machine } from '../world/machine.ts'
import { infoAt } from './status.ts'
import { Trio } from './trio.ts'

const WRITES = [1, 2, 3, 4, 5, 6]

/** Three epochs with two writes each. The last server is down for the whole of the second. */
function threeEpochs(): Trio {
  const it = new Trio()
  const [a, b, c] = it.servers
  for (const [i, leader] of [a, b, a].entries()) {
    if (i === 1) c.kill()
    it.ask(leader, 'REPLICAOF NO ONE')
    it.until(leader, 'state', 'leader')
    for (const n of WRITES.slice(2 * i, 2 * i + 2)) expect(it.ask(leader, `SET key${n} v`)).toBe('+OK')
    it.world.run(200)
  }
  c.boot()
  it.until(c, 'data_epoch', '3')
  it.world.run(2000)
  return it
}

function fallBack(server: Machine, write: number, end = 'losePower'): void {
  server[end]()
  const path = `appendonlydir/${server.node.persistence.aof.files.manifest.incremental.at(-1).name}`
  const last = `key${write}\r\n$1\r\nv\r\n`
  const text = server.disk.text(path)
  expect(text).toContain(last)
  server.disk.install(`/${path}`, text.slice(0, text.indexOf(last) + last.length))
}

const cases = [0, 1, 2].flatMap(index => WRITES.slice(1).map(write => [index, write]))

test.each(cases)('server %i is chosen if no other has write %i', (index, write) => {
  const it = threeEpochs()
  const best = it.servers[index]
  for (const server of it.servers) fallBack(server, server === best ? write : write - 1)
  for (const server of it.servers) server.boot()
  it.world.run(3000)
  const infos = it.servers.map(server => ({
    address: server.host,
    info: parseInfo(infoAt(server, 'replication', 'quorum')),
  }))
  expect(byLatestData(infos)[0].address).toBe(best.host)
  expect(it.ask(best, 'QUORUM ACCEPT-LOSS')).toBe('+OK')
  it.until(best, 'members_online', '3')
  for (const server of it.servers) expect(it.ask(server, 'DBSIZE')).toBe(`:${write}`)
})

test.each(['kill', 'losePower'])('a member that had not finished catching up knows its epoch (%s)', end => {
  const it = threeEpochs()
  const c = it.servers[2]
  const states = c.disk.text('quorum.state').split('\n')
  it.isolate(c)
  fallBack(c, 4, end)
  c.disk.install('/quorum.state', `${states.findLast(line => line.includes('"dataEpoch":1'))}\n`)
  c.boot()
  it.world.run(3000)
  expect([it.info(c, 'intact'), it.info(c, 'data_epoch')]).toEqual([end === 'kill' ? '1' : '0', '2'])
})
