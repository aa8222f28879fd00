/* Search indexes through replication, files and restarts. */
import { expect, test } from 'vitest'
import { Args } from '../../../shared/resp/args.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { parsed } from '../commands/search/search-room.ts'
import { NodeGroup } from './group.ts'

class Group extends NodeGroup {
  say(machine: Machine, line: string) {
    return parsed(`${this.ask(machine, ...line.split(' '))}\r\n`)
  }

  /** On the primary. */
  run(...lines: string[]): this {
    const client = new VirtualClient(this.world, 'a')
    for (const line of lines) expect(client.ask(line), line).not.toMatch(/^-/)
    this.world.run(20)
    return this
  }

  found(machine: Machine, query = '*', index = 'i'): string {
    const reply = this.say(machine, `FT.SEARCH ${index} ${query} NOCONTENT`)
    return typeof reply === 'string' ? reply : reply.slice(1).sort().join(' ')
  }

  /** As a Redis primary would log them. */
  logAsRedis(...lines: string[]): void {
    this.turn(() => {
      for (const line of lines) this.a.node.engine.propagation.write(0, Args.of(...line.split(' ')))
    })
  }
}

const FIRST = [
  'HSET k1 t x n 1',
  'FT.CREATE i SCHEMA t TAG',
  'HSET k2 t y n 2',
  'FT.ALTER i SCHEMA ADD n NUMERIC',
]

test('synonyms that skip the scan do so on replicas too, until a scan or a load', () => {
  const group = new Group().run('FT.CREATE i SCHEMA t TEXT')
  const b = group.replica('b')
  const both = (word: string) => [group.found(group.a, word), group.found(b, word)]
  expect(both('*')).toEqual(['', ''])
  group.run('HSET k1 t mug', 'FT.SYNUPDATE i g SKIPINITIALSCAN cup mug', 'HSET k2 t mug')
  expect(both('cup')).toEqual(['k2', 'k2'])
  expect(group.found(group.replica('c'), 'cup')).toBe('k1 k2')
  group.run('FT.SYNUPDATE i g cup')
  expect(both('cup')).toEqual(['k1 k2', 'k1 k2'])
  group.run('MULTI', 'FT.SYNUPDATE i h SKIPINITIALSCAN jug mug', 'HSET k3 t mug', 'EXEC')
  expect(both('jug')).toEqual(['k3', 'k1 k2 k3'])
  group.logAsRedis('_FT.SYNUPDATE i k SKIPINITIALSCAN pot mug', 'HSET k4 t mug')
  expect(group.run().found(b, 'pot')).toBe('k4')
})

test('replicas have the indexes of their primary, from a full sync and from the stream', () => {
  const group = new Group().run(...FIRST)
  const b = group.replica('b')
  const c = group.replica('c', 'b')
  expect(group.found(c, '@n:[2]')).toBe('k2')
  group.run('MULTI', 'FT.CREATE j SCHEMA n NUMERIC', 'HSET k3 n 2', 'FT.ALIASADD now j', 'DEL k2', 'EXEC')
  expect([group.found(b, '@n:[2]', 'now'), group.found(c)]).toEqual(['k3', 'k1 k3'])
  group.run(
    'MULTI',
    'FT.CREATE gone SCHEMA n TAG',
    'FLUSHALL',
    'FT.CREATE i SCHEMA n TAG',
    'HSET k4 n 4',
    'EXEC',
  )
  expect([group.say(c, 'FT._LIST'), group.found(c, '@n:{4}')]).toEqual([['i'], 'k4'])
  group.say(b, 'CONFIG SET replica-read-only no')
  expect(group.say(b, 'FT.DROPINDEX i DD')).toBe(
    '-READONLY The indexes of a replica are those of its primary',
  )
  group.say(b, 'REPLICAOF NO ONE')
  group.say(b, 'HSET k5 n 4')
  expect(group.found(b, '@n:{4}')).toBe('k4 k5')
})

test('a replica leaves out the keys and fields that have expired before its primary deletes them', () => {
  const group = new Group().run('DEBUG SET-ACTIVE-EXPIRE 0', ...FIRST)
  const b = group.replica('b')
  group.run('PEXPIRE k1 500', 'HPEXPIRE k2 500 FIELDS 1 t')
  expect(group.found(b, '@t:{x|y}')).toBe('k1 k2')
  group.world.run(600)
  expect([group.found(b, '@t:{x|y}'), group.found(b, '-@t:{y}'), group.say(b, 'DBSIZE')]).toEqual([
    '',
    'k2',
    2,
  ])
})

test('a script defines an index, and finds what it has written', () => {
  const group = new Group()
  const b = group.replica('b')
  const calls = ["'FT.CREATE','i','SCHEMA','t','TAG'", "'HSET','k','t','x'", "'FT.SEARCH','i','@t:{x}'"]
  const script = `return({${calls.map(call => `redis.call(${call})`)}})[3]`
  expect(group.say(group.a, `EVAL ${script} 0`)).toEqual([1, 'k', ['t', 'x']])
  expect(group.run().found(b)).toBe('k')
})

test('active expiry frees the memory of the index without a query', () => {
  const group = new Group().run(...FIRST, 'PEXPIRE k1 50', 'HPEXPIRE k2 50 FIELDS 1 t')
  group.world.run(500)
  const { documents, terms } = group.a.node.search.list()[0].store
  expect([documents.size, terms.postings.size]).toEqual([1, 0])
})

test.each(['disabled', 'swapdb', 'flush-before-load'])(
  'a full sync replaces documents and definitions: %s',
  mode => {
    const group = new Group(`repl-diskless-load ${mode}`).run(...FIRST)
    const b = group.world.boot('b', group.config)
    for (const line of [...FIRST, 'RENAME k1 stale', 'FT.CREATE own SCHEMA t TAG']) group.say(b, line)
    group.say(b, 'REPLICAOF a 6379')
    group.world.runUntil(() => b.node.replication.linkUp())
    expect([group.say(b, 'FT._LIST'), group.found(b)]).toEqual([['i'], 'k1 k2'])
  },
)

test.each([
  ['appendonly no', 'SAVE'],
  ['appendonly yes\nappendfsync always', 'PING'],
  ['appendonly yes\nappendfsync always\naof-use-rdb-preamble no', 'BGREWRITEAOF'],
])('they are built again after a load, in the background: %s', (config, request) => {
  const group = new Group(config).run(...FIRST, 'FT.ALIASADD now i', request)
  const { a, world } = group
  world.run(500)
  group.restart(a)
  world.run(300)
  expect(group.say(a, 'INFO search')).toMatch(/indexes:1\r\n.*indexing:0\r\n.*search_index_i:docs=2,/s)
  group.run('HSET k3 n 3', config.includes('yes') ? 'DEBUG LOADAOF' : 'DEBUG RELOAD')
  expect(group.found(a, '@n:[2,3]', 'now')).toBe('k2 k3')
})

test('a replica follows the commands of a Redis primary, and keeps a definition that it cannot build', () => {
  const group = new Group('appendonly yes\nappendfsync always').run('HSET k1 t x n 1')
  const b = group.replica('b')
  const definitions = [
    'FT._CREATEIFNX i SCHEMA t TAG',
    '_FT._ALTERIFNX i SCHEMA ADD n NUMERIC',
    '_FT._CREATEIFNX odd LANGUAGE hindi SCHEMA t TAG',
    'FT._ALIASADDIFNX old odd',
    '_FT.ALIASUPDATE now i',
    'FT._ALIASDELIFX old',
    '_FT._DROPINDEXIFX none _FORCEKEEPDOCS',
  ]
  group.world.run(500)
  group.logAsRedis(...definitions, ...definitions)
  const unusable = expect.stringMatching(/^-ERR The index cannot be used: .*hindi/)
  const state = () => [
    group.found(b, '@n:[1]', 'now'),
    group.found(b, '*', 'odd'),
    b.node.server.divergence.command,
  ]
  expect(state()).toEqual(['k1', unusable, null])
  group.say(b, 'DEBUG LOADAOF')
  expect(state()).toEqual(['k1', unusable, null])
})

test('synonyms, dictionaries, suggestions and old documents reach replicas and files', () => {
  const group = new Group().run(
    'FT.CREATE i SCHEMA t TEXT',
    'FT.DICTADD d x y',
    'FT.SUGADD s tea 1',
    'EXPIRE s 999',
  )
  const b = group.replica('b')
  group.run(
    'FT.SYNUPDATE i g cup',
    'FT.DICTDEL d x',
    'FT.SUGADD s tea 3 INCR',
    'FT.ADD i k 1 FIELDS u x',
    'FT.ADD i k 1 REPLACE FIELDS t cup',
    'SAVE',
  )
  const state = (server: Machine) =>
    ['FT.SYNDUMP i', 'FT.DICTDUMP d', 'FT.SUGGET s  WITHSCORES', 'HGETALL k'].map(line =>
      group.say(server, line),
    )
  const expected = [['cup', ['g']], ['y'], ['tea', '2'], ['t', 'cup']]
  expect(state(b)).toEqual(expected)
  expect(group.say(b, 'TTL s')).toBeGreaterThan(0)
  group.logAsRedis('_FT.SYNUPDATE i h cup', '_FT.DICTADD d z', '_FT.DICTDEL d y', 'FT.SUGDEL s tea')
  group.run()
  expect(state(b)).toEqual([['cup', ['g', 'h']], ['z'], [], ['t', 'cup']])
  group.restart(group.a)
  expect(state(group.a)).toEqual(expected)
})

test('FT.CONFIG is CONFIG under other names', () => {
  const group = new Group().run('FT.CONFIG SET timeout 70')
  expect(group.say(group.a, 'CONFIG GET search-timeout')).toEqual(['search-timeout', '70'])
  expect(group.say(group.a, 'FT.CONFIG GET TIMEOUT')).toEqual([['TIMEOUT', '70']])
  expect(group.say(group.a, 'FT.CONFIG SET maxmemory 1')).toBe('-Invalid option')
})
