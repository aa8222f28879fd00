/* Who gets in beyond `maxclients`, on virtual time. */
import { describe, expect, test } from 'vitest'
import { LOBBY_PLACES, Lobby } from '../../../shared/net/lobby.ts'
import { foundingOf } from '../../simulation/quorum/record.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import { NodeGroup } from './group.ts'

const FULL = '-ERR max number of clients reached'
const USERS = `requirepass secret
masterauth secret
user shop on >pass ~* +@all -@dangerous
user replication on >pass +psync +replconf +ping`

/** A server whose only place is taken by `admin`. */
function full(config = USERS) {
  const group = new NodeGroup(config)
  const connect = () => new VirtualClient(group.world, 'a')
  const admin = connect()
  admin.ask('AUTH secret')
  const fill = () => expect(admin.ask('CONFIG SET maxclients 1')).toBe('+OK')
  /** The replies to a pipeline, and whether the connection stays. */
  const knock = (...lines: string[]) => {
    const client = connect()
    client.sendAtOnce(lines)
    group.world.run(3000)
    return [...client.replies.map(reply => reply.replace(/^-(NO|WRONG)(\w+).*/, '-$1$2')), !client.isClosed]
  }
  return { group, admin, connect, fill, knock }
}

test.for<[string, string[], unknown[]]>([
  ['a silent one', [], [FULL, false]],
  ['an application', ['SET k v'], [FULL, false]],
  ['its PING', ['PING'], [FULL, false]],
  ['its login', ['AUTH secret'], [FULL, false]],
  ['its pipeline', ['AUTH secret', 'SET k v'], [FULL, false]],
  ['its library', ['AUTH secret', 'CLIENT SETINFO LIB-NAME ioredis'], [FULL, false]],
  ['a stranger who knocks', ['sET k v'], ['-NOAUTH', FULL, false]],
  ['with a wrong password', ['aUTH guess', 'SET k v'], ['-WRONGPASS', '-NOAUTH', FULL, false]],
  ['a user without rights', ['aUTH shop pass'], ['+OK', FULL, false]],
  ['a tool', ['aUTH secret', 'GET k', 'PING'], ['+OK', '$-1', '+PONG', true]],
  ['a sentinel', ['AUTH secret', 'CLIENT SETNAME sentinel-0123abcd-cmd'], ['+OK', '+OK', true]],
  ['a replica', ['AUTH replication pass', 'REPLCONF capa eof', 'SET k v'], ['+OK', '+OK', '-NOPERM', true]],
  ['one that hands over', ['PING', 'AUTH secret', 'REPLCONF capa eof'], ['-NOAUTH', '+OK', '+OK', true]],
])('%s', ([, requests, outcome]) => {
  const { admin, fill, knock } = full()
  fill()
  expect(knock(...requests)).toEqual(outcome)
  expect(admin.ask('DBSIZE')).toBe(':0')
  expect(admin.ask('INFO stats')).toContain(`rejected_connections:${outcome.at(-1) ? 0 : 1}\r`)
})

test("an application's user runs nothing by posing as a peer", () => {
  const { admin, fill, knock } = full()
  fill()
  for (const pose of ['pING', 'CLIENT SETNAME sentinel-0123abcd-cmd', 'sET k v']) {
    expect(knock('AUTH shop pass', pose, 'SET k v').slice(-2)).toEqual([FULL, false])
  }
  expect(admin.ask('DBSIZE')).toBe(':0')
})

describe.for([USERS, ''])('with the configuration %j', config => {
  test('a sync set whose connections are cut goes on', () => {
    const { group, admin, connect, fill } = full(`${config}\nquorum-writes receipt\ndeployment-id one`)
    const voters = [group.a, group.replica('b'), group.replica('c')]
    group.world.run(500)
    expect(admin.ask(foundingOf(voters))).toBe('+OK')
    group.world.runUntil(() => admin.ask('SET k 1') === '+OK')
    fill()
    expect(admin.ask('CLIENT KILL TYPE replica')).toBe(':2')
    admin.ask('CLIENT KILL TYPE normal')
    expect(connect().ask('PING')).toBe(FULL)
    expect(admin.ask('SET k 2')).toBe('+OK')
  })

  test('an ordinary PING is answered only while a replica of Redis is away', () => {
    const { group, admin, connect, fill, knock } = full(config)
    const attach = () => {
      const replica = connect()
      expect(replica.ask('PING')).toMatch(config === '' ? '+PONG' : '-NOAUTH')
      replica.sendAtOnce([...(config === '' ? [] : ['AUTH secret']), 'REPLCONF listening-port 6380'])
      group.world.run(100)
      expect(new Set(replica.replies)).toEqual(new Set(['+OK']))
      replica.keepsBytes = true
      replica.sendAtOnce(['PSYNC ? -1'])
      group.world.run(100)
    }
    attach()
    fill()
    expect(admin.ask('CLIENT KILL TYPE replica')).toBe(':1')
    expect(knock('PING', 'SET k v').slice(-2)).toEqual([FULL, false])
    attach()
    expect(admin.ask('INFO replication')).toContain('connected_slaves:1')
    expect(knock('PING')).toEqual([FULL, false])
    expect(admin.ask('DBSIZE')).toBe(':0')
  })
})

test('a crowd in the lobby displaces only its own', () => {
  const lobby = new Lobby({ forPeers: 0, scarce: () => false, exhausted: () => false })
  const evicted: string[] = []
  lobby.enter(0, 'peer', () => evicted.push('peer'))
  for (let n = 0; n < LOBBY_PLACES + 2; n++) lobby.enter(0, 'crowd', () => evicted.push(`crowd ${n}`))
  expect(evicted).toEqual(['crowd 0', 'crowd 1', 'crowd 2'])
})
