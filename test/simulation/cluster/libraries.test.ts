/* Function libraries are the same on all shards, whichever of them a client has reached. */
import { expect, test } from 'vitest'
import { sleep } from '../../../cli/core/io/ports.ts'
import { Args } from '../../../shared/resp/args.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { holdfast } from '../world/tool-ports.ts'
import { formed } from './formed.ts'
import { PORT, type Shards, slotOf } from './shards.ts'

const at = ({ host }: Machine): string => `${host}:${PORT}`
/** Requests are split at blanks. */
const code = (result: string, name = 'lib', of = 'f') =>
  `#!lua\tname=${name}\nredis.register_function{function_name='${of}',flags={'no-writes'},callback=function()return'${result}'end}`

function change(shards: Shards, server: Machine, line: string): void {
  expect(shards.ask(server, line), line).toMatch(/^[+$]/)
}

function cluster(servers = 3, ...directives: string[]) {
  const it = formed({ servers, nodeTimeoutMs: 1000, directives: ['appendonly yes', ...directives] })
  const { shards, world } = it
  const result = (server: Machine, name = 'f') => {
    const reply = shards.ask(server, `FCALL_RO ${name} 0`)!
    return reply.startsWith('-ERR Function not found') ? null : reply.split('\r\n')[1]
  }
  const results = (name = 'f') => [
    ...new Set(shards.servers.filter(each => each.isReady).map(each => result(each, name))),
  ]
  /** As a primary that is Redis would do it: without a stamp, and without telling the others. */
  const loadAlone = (server: Machine, source: string) => {
    const { engine, scripting } = server.node
    expect(scripting.functions.load(Buffer.from(source), true)).toBe(null)
    engine.propagation.write(0, Args.of('FUNCTION', 'LOAD', 'REPLACE', source))
  }
  return { ...it, result, results, loadAlone, run: (line: string) => holdfast(world, line.split(' ')) }
}

test('a change at one primary is at all primaries with its reply, and then at their replicas', () => {
  const { shards, world, a, b, c, result, results } = cluster(6)
  for (const [server, line, expected] of [
    [a, `FUNCTION LOAD ${code('one')}`, 'one'],
    [b, `FUNCTION LOAD REPLACE ${code('two')}`, 'two'],
    [c, 'FUNCTION DELETE lib', null],
    [b, `FUNCTION LOAD ${code('three', 'other')}`, 'three'],
    [a, 'FUNCTION FLUSH', null],
  ] as const) {
    change(shards, server, line)
    expect([a, b, c].map(each => each.node.scripting.functions.digest)).toEqual(
      Array(3).fill(server.node.scripting.functions.digest),
    )
    expect(result(server)).toBe(expected)
    world.run(3000)
    expect(results(), line).toEqual([expected])
  }
})

test('a client that sends each change to every primary gets the replies of single servers', () => {
  const { shards, a, b, c } = cluster()
  const everywhere = (line: string) => [...new Set([a, b, c].map(each => shards.ask(each, line)))]
  expect(everywhere(`FUNCTION LOAD ${code('one')}`)).toEqual(['$3\r\nlib'])
  expect(everywhere(`FUNCTION LOAD ${code('one')}`)).toEqual(["-ERR Library 'lib' already exists"])
  expect(everywhere('FUNCTION DELETE lib')).toEqual(['+OK'])
  expect(everywhere('FUNCTION DELETE lib')).toEqual(['-ERR Library not found'])
  change(shards, a, `FUNCTION LOAD ${code('one')}`)
  expect(shards.ask(b, `FUNCTION LOAD ${code('two')}`)).toBe("-ERR Library 'lib' already exists")
})

test('a shard that was down gets the changes, also through its promoted replica', () => {
  const { shards, world, a, c, ofC, results } = cluster(6)
  change(shards, a, `FUNCTION LOAD ${code('old')}`)
  change(shards, a, `FUNCTION LOAD ${code('gone', 'doomed', 'g')}`)
  world.run(1500)
  c.kill()
  change(shards, a, `FUNCTION LOAD REPLACE ${code('new')}`)
  change(shards, a, 'FUNCTION DELETE doomed')
  shards.until(() => !ofC.node.replication.isReplica())
  c.boot()
  shards.settle()
  world.run(3000)
  expect([results(), results('g')]).toEqual([['new'], [null]])
})

test('a library that is replaced at any moment of add-shard is the new one wherever a slot is', async () => {
  for (const replacesAt of [/^FUNCTION LOAD/, /SETSLOT|MIGRATESLOTS/]) {
    const { shards, world, a, b, c, results } = cluster()
    change(shards, a, `FUNCTION LOAD ${code('old')}`)
    const fresh = shards.addServer()
    fresh.boot()
    shards.until(() => fresh.isReady)
    const clients = [a, b, c].map(({ host }) => new VirtualClient(world, host))
    let isReplaced = false
    const witness = (_: string, words: readonly string[]) => {
      if (isReplaced || !replacesAt.test(words.join(' '))) return
      isReplaced = true
      // The proxy sends it to the shards that have slots.
      for (const client of clients) client.send(`FUNCTION LOAD REPLACE ${code('new')}`)
      return sleep(100)
    }
    const ended = await holdfast(world, ['cluster', 'add-shard', at(a), at(fresh)], { witness })
    expect([ended.code, isReplaced, results()], String(replacesAt)).toEqual([0, true, ['new']])
  }
})

test('a node without slots changes no library of the shards', () => {
  const { shards, world, a, results } = cluster()
  change(shards, a, `FUNCTION LOAD ${code('right')}`)
  const spare = shards.addServer()
  spare.boot()
  shards.until(() => spare.isReady)
  shards.demand(spare, `CLUSTER MEET ${a.host} ${PORT}`)
  shards.settle()
  for (const line of [`FUNCTION LOAD REPLACE ${code('outdated')}`, 'FUNCTION FLUSH']) {
    change(shards, spare, line)
    world.run(3000)
    expect(results(), line).toEqual(['right'])
  }
})

test('what an earlier release has left different is reported and kept, until it is loaded again', async () => {
  const { shards, world, a, b, c, result, results, loadAlone, run } = cluster()
  for (const server of [a, b, c]) loadAlone(server, code(server === c ? 'old' : 'new'))
  loadAlone(a, code('only', 'lone', 'g'))
  world.run(3000)
  expect([[a, b, c].map(each => result(each)), results('g')]).toEqual([['new', 'new', 'old'], ['only']])
  const finding = `The shard of ${at(c)} has other function libraries`
  for (const tool of ['status', 'verify'])
    expect(await run(`${tool} ${at(a)}`), tool).toMatchObject({
      code: 2,
      stdout: expect.stringContaining(finding),
    })
  change(shards, a, `FUNCTION LOAD REPLACE ${code('new')}`)
  expect((await run(`status ${at(a)}`)).stdout).not.toContain('libraries')
  // Its record is now that of the code before.
  loadAlone(b, code('newer'))
  world.run(3000)
  expect(results()).toEqual(['newer'])
})

test('a confined user owns its library on every shard, and no other', () => {
  const { shards, world, a, b, c, results } = cluster(3, 'user shop on nopass ~shop:* +@all -@dangerous')
  const asShop = ({ host }: Machine, line: string) => {
    const client = new VirtualClient(world, host)
    client.ask('AUTH shop any')
    return client.ask(line)
  }
  change(shards, a, `FUNCTION LOAD ${code('right', 'billing', 'g')}`)
  expect(asShop(a, `FUNCTION LOAD ${code('one')}`)).toBe('$3\r\nlib')
  expect(asShop(b, `FUNCTION LOAD REPLACE ${code('two')}`)).toBe('$3\r\nlib')
  expect(asShop(c, `FUNCTION LOAD REPLACE ${code('forged', 'billing', 'g')}`)).toMatch(/^-NOPERM/)
  expect(asShop(c, 'REPLCONF LIBRARIES-MERGE []')).toMatch(/^-NOPERM/)
  for (const each of [a, b, c]) {
    expect(asShop(each, 'FCALL_RO f 0')).toBe('$3\r\ntwo')
    expect(shards.ask(each, 'FCALL_RO f 0')).toMatch(/^-NOPERM/)
  }
  expect(results('g')).toEqual(['right'])
})

test('a confined user gets no part of a slot for the whole, and changes no index through a replica', () => {
  const { shards, world, a, ofA, key } = cluster(6, 'user shop on nopass ~shop:* +@all')
  const asShop = ({ host }: Machine, line: string) => {
    const client = new VirtualClient(world, host)
    client.ask('AUTH shop any')
    return client.ask(line)
  }
  shards.demand(a, `SET ${key} v`)
  expect(asShop(a, `CLUSTER GETKEYSINSLOT ${slotOf(key)} 10`)).toMatch(/^-NOPERM/)
  expect(asShop(ofA, 'FT.DROPINDEX unheard-of')).toMatch(/^-READONLY/)
  expect(asShop(a, `FUNCTION LOAD ${code('one', 'x'.repeat(257))}`)).toMatch(/^-ERR The name of a library/)
})
