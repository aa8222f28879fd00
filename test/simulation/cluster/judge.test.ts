/* An accident excuses the writes that it may take, and no others. */
import { expect, test } from 'vitest'
import type { Machine } from '../world/machine.ts'
import type { Six } from './formed.ts'
import { Judge } from './judge.ts'
import { idOf, PORT, Shards, slotOf } from './shards.ts'

function watched() {
  const shards = new Shards(1, { shards: 3, servers: 6, nodeTimeoutMs: 1000, directives: ['save ""'] })
  const judge = new Judge(shards)
  for (const server of shards.servers) judge.watch(server)
  shards.form()
  judge.reigns.hasAccident = true
  const [a, b, , ofA, ofB] = shards.servers as Six
  const tag = shards.keys[0]!
  const write = (server: Machine, name: string, of = tag): void => {
    const [{ key, id }, acknowledged] = judge.sending(`{${of}}${name}`, server)
    expect(shards.ask(server, `APPEND ${key} ${id},`)).toMatch(/^:/)
    acknowledged()
    shards.world.run(5)
  }
  const order = (server: Machine, line: string): void => {
    shards.onRequest(server, line.split(' '))
    shards.demand(server, line)
    shards.world.run(20)
  }
  const setSlot = (server: Machine, how: string, node: Machine): void =>
    order(server, `CLUSTER SETSLOT ${slotOf(tag)} ${how} ${idOf(node)}`)
  const migrate = (name: string, to: Machine): void =>
    order(a, `MIGRATE ${to.host} ${PORT} {${tag}}${name} 0 1000`)
  const excuses = (): string[] => judge.ledger.writes.map(write => [...write.excuses].join())
  return { shards, judge, a, b, ofA, ofB, tag, write, order, setSlot, migrate, excuses }
}

test('a failover excuses what the successor lacks, and what its predecessor takes afterwards', () => {
  const { shards, a, b, ofA, write, order, excuses } = watched()
  write(a, 'x')
  write(b, 'x', shards.keys[1])
  shards.isolate(a)
  write(a, 'x')
  order(ofA, 'CLUSTER FAILOVER TAKEOVER')
  write(a, 'x')
  write(ofA, 'x')
  expect(excuses()).toEqual(['', '', 'successor lacks it', 'replaced primary', ''])
})

test('a restart excuses nothing that a replica has kept', () => {
  const { shards, a, ofA, tag, write, excuses } = watched()
  write(a, 'x')
  shards.isolate(ofA)
  a.kill()
  a.boot()
  shards.until(() => a.isReady)
  expect(excuses()).toEqual(['restart lacks it'])
  shards.world.network.heal()
  shards.until(() => shards.owner(tag) === ofA)
  expect(excuses()).toEqual([''])
})

test('a torn slot excuses the keys that have moved, and the time until it is closed', () => {
  const { shards, judge, a, b, ofB, write, order, setSlot, migrate, excuses } = watched()
  write(a, 'moved')
  write(a, 'left')
  setSlot(b, 'IMPORTING', a)
  setSlot(a, 'MIGRATING', b)
  migrate('moved', b)
  write(a, 'left')
  order(ofB, 'CLUSTER FAILOVER TAKEOVER')
  shards.settle()
  write(a, 'left')
  setSlot(ofB, 'IMPORTING', a)
  setSlot(a, 'MIGRATING', ofB)
  migrate('left', ofB)
  for (const server of [ofB, a]) setSlot(server, 'NODE', ofB)
  shards.settle()
  judge.moves.look(false)
  write(ofB, 'moved')
  expect(excuses()).toEqual(['torn key', '', '', 'torn key', ''])
})

test.each([
  [1, true],
  [2, false],
])('a successor with %i of the 2 keys of a closed import: cut short is %s', (replicated, isCut) => {
  const { shards, judge, a, b, ofB, tag, write, order, setSlot, migrate, excuses } = watched()
  for (const name of ['1', '2']) write(a, name)
  setSlot(b, 'IMPORTING', a)
  setSlot(a, 'MIGRATING', b)
  for (const count of [1, 2]) {
    migrate(String(count), b)
    if (count !== replicated) continue
    // Only replication stops: the bus still tells the replica of the new owner.
    shards.demand(ofB, 'CONFIG SET masteruser nobody masterauth wrong')
    shards.ask(b, 'CLIENT KILL TYPE replica')
  }
  for (const server of [b, a]) setSlot(server, 'NODE', b)
  write(b, 'later')
  shards.until(() => {
    judge.moves.look(false)
    return !judge.moves.isOpen(slotOf(tag))
  })
  order(ofB, 'CLUSTER FAILOVER TAKEOVER')
  expect(excuses()).toEqual(['', isCut ? 'successor lacks it' : '', 'successor lacks it'])
  expect(judge.moves.cutShort.has(slotOf(tag))).toBe(isCut)
})
