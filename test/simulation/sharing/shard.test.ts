/* `shared-config` among a primary and its replicas. */

import { describe, expect, test } from 'vitest'
import { NEW_PASSWORDS } from '../../../server/shared-config/state-file.ts'
import { readConfig } from '../../../shared/config/parse.ts'
import { configFiles } from '../../../shared/io/disk/config-files.ts'
import { unstamped } from '../../support/small-files.ts'
import { Trio } from '../quorum/trio.ts'
import { PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { admin, connect, knows, restart, SHARED, settingOf } from './shared.ts'

function scene(config = '', base = SHARED) {
  const trio = new Trio(`${base}\n${config}`)
  const { world, servers } = trio
  const [a, b, c] = servers as [Machine, Machine, Machine]
  const ask = (server: Machine, ...lines: string[]) => {
    const reply = admin(world, server, ...lines)
    world.run(200)
    return reply
  }
  const promote = (next: Machine): void => {
    ask(next, 'REPLICAOF NO ONE')
    for (const other of servers)
      if (other !== next && other.isReady) ask(other, `REPLICAOF ${next.host} 6379`)
    world.run(3000)
  }
  return { trio, world, servers, a, b, c, ask, promote }
}

test.each(['no', 'receipt'])('changes outlast a failover, an absence and a lost disk (quorum %s)', mode => {
  const { trio, world, servers, a, b, c, ask, promote } = scene(`quorum-writes ${mode}`)
  c.kill()
  ask(a, 'SET k v', 'ACL SETUSER shop on >sesame ~k +@all', 'CONFIG SET maxmemory 1gb requirepass hush')
  const sha = ask(a, 'SCRIPT LOAD return(7)')!.slice(-40)
  restart(world, c)
  a.kill()
  promote(c)
  a.replaceDisk(`${SHARED}\nappendonly yes\nquorum-writes ${mode}\nreplicaof ${c.host} 6379`)
  restart(world, a)
  for (const server of servers) {
    expect(trio.ask(server, 'GET k')).toMatch(/^-NOAUTH/)
    expect(trio.ask(server, 'AUTH hush')).toBe('+OK')
    expect(trio.ask(server, 'AUTH shop sesame')).toBe('+OK')
    expect(ask(server, `EVALSHA ${sha} 0`)).toBe(':7')
    expect(JSON.stringify(server.node.server.metadata.all())).not.toMatch(/sesame|hush|inner/)
  }
  expect(settingOf(servers, 'maxmemory')).toEqual(Array(3).fill('1073741824'))
  expect(ask(c, 'FLUSHALL', 'SCRIPT FLUSH', 'ACL DELUSER shop nobody')).toBe(':1')
  restart(world, b, config => `${config}\nreplicaof ${c.host} 6379`)
  expect(knows(servers, 'shop')).toEqual([false, false, false])
  expect(ask(b, `EVALSHA ${sha} 0`)).toMatch(/^-NOSCRIPT/)
})

describe('passwords', () => {
  test('are demanded before the data is loaded, and by a primary that keeps no data', () => {
    const { trio, world, a, ask } = scene('appendonly no\nsave ""')
    ask(a, 'CONFIG SET requirepass hush')
    a.kill()
    a.boot()
    expect([a.isReady, a.node.server.host.users.passwordNeeded]).toEqual([false, true])
    const late = trio.add()
    world.run(1500)
    expect(trio.ask(late, 'GET k')).toMatch(/^-NOAUTH/)
  })

  test('close a connection that got in only because its server was behind', () => {
    const { trio, world, a, b, c, ask } = scene()
    const early = trio.connect(b)
    ask(a, 'SET k v', 'CONFIG SET requirepass hush')
    c.kill()
    trio.wipe(c)
    trio.isolate(c)
    restart(world, c)
    const late = trio.connect(c)
    expect(late.ask('GET k')).toBe('$-1')
    world.network.heal()
    world.runUntil(() => c.node.replication.linkUp())
    expect([early.ask('GET k'), late.ask('GET k')]).toEqual(['$1\r\nv', null])
  })

  test("Redis's one password for everything locks nobody out, even if one server gets masterauth first", () => {
    const { world, a, b, c, ask } = scene()
    expect(ask(a, 'CONFIG SET requirepass hush')).toBe('+OK')
    world.run(200)
    expect(ask(c, 'CONFIG SET masterauth hush', 'CONFIG REWRITE')).toBe('+OK')
    restart(world, c)
    expect(c.node.replication.linkUp()).toBe(true)
    for (const each of [a, b]) expect(ask(each, 'AUTH hush', 'CONFIG SET masterauth hush')).toBe('+OK')
    ask(b, 'AUTH hush', 'REPLICAOF NO ONE')
    for (const each of [a, c]) ask(each, 'AUTH hush', `REPLICAOF ${b.host} 6379`)
    world.run(3000)
    expect(ask(b, 'AUTH hush', 'SET k v', 'WAIT 2 1000')).toBe(':2')
  })

  test("the nodes' user stays local, and takes neither a missing nor a limited user's password", () => {
    const { trio, a, b, ask } = scene()
    expect(trio.ask(a, 'AUTH holdfast-node any')).toMatch(/^-WRONGPASS/)
    ask(a, 'ACL SETUSER default >weak -@admin', 'ACL SETUSER holdfast-node >local')
    expect(trio.ask(a, 'AUTH holdfast-node weak')).toMatch(/^-WRONGPASS/)
    expect([a, b].map(each => trio.ask(each, 'AUTH holdfast-node local')![0])).toEqual(['+', '-'])
    for (const line of ['ACL DELUSER holdfast-node', 'ACL SETUSER holdfast-node off'])
      expect(ask(a, line)).toContain('would lock them out')
  })

  test('without that user, a change that would lock the servers out is refused', () => {
    const { trio, a } = scene('', 'shared-config yes')
    for (const line of ['CONFIG SET requirepass x', 'ACL SETUSER default -@dangerous'])
      expect(trio.ask(a, line)).toContain('would lock them out')
    expect(trio.ask(a, 'ACL SETUSER default -keys')).toBe('+OK')
    expect(trio.ask(a, 'ACL SETUSER default -acl')).toContain('need ACL SETUSER')
    expect(trio.ask(a, 'CONFIG SET masterauth x requirepass x')).toContain('on every server')
    for (const server of trio.servers) trio.ask(server, 'CONFIG SET masterauth x')
    expect(trio.ask(a, 'CONFIG SET requirepass x')).toBe('+OK')
  })
})

describe('a replica', () => {
  test('passes changes to its primary, and a command for all nodes has its effect once', () => {
    const { world, servers, a, b, ask } = scene('quorum-writes receipt\nslowlog-log-slower-than 0')
    expect(admin(world, b, 'ACL SETUSER shop on >sesame >new', 'AUTH shop new')).toBe('+OK')
    for (const server of servers) expect(ask(server, 'ACL SETUSER shop <sesame (+get)')).toBe('+OK')
    expect(a.node.server.host.users.get('shop')!.selectors).toHaveLength(2)
    expect(ask(b, 'ACL SETUSER shop <typo')).toMatch(/^-ERR Error in ACL SETUSER modifier/)
    expect(ask(a, 'SLOWLOG GET -1')).not.toContain('sesame')
    expect(ask(b, 'CONFIG SET timeout 50 replica-priority 7')).toBe('+OK')
    expect(ask(b, 'CONFIG SET timeout never replica-priority 8')).toMatch(/^-ERR CONFIG SET failed/)
    expect(settingOf(servers, 'timeout')).toEqual(['50', '50', '50'])
    expect(settingOf(servers, 'replica-priority')).toEqual(['100', '7', '100'])
    expect(ask(b, 'MULTI', 'CONFIG SET timeout 60', 'EXEC')).toContain('-READONLY')
    a.kill()
    expect(ask(b, 'CONFIG SET timeout 60')).toMatch(/^-MASTERDOWN/)
  })

  test('keeps its users under a primary that shares nothing, and is changed by itself', () => {
    const { world, a, b, ask } = scene()
    ask(a, 'ACL SETUSER shop')
    const plain = world.boot('10.0.2.1')
    ask(b, 'REPLICAOF 10.0.2.1 6379')
    world.runUntil(() => b.node.replication.linkUp())
    expect(ask(b, 'ACL SETUSER own')).toBe('+OK')
    expect([...knows([b], 'shop'), ...knows([b, plain], 'own')]).toEqual([true, true, false])
  })
})

test.each(['at once', 'later'])(
  'replicas give users back to a primary that lost them, and changes %s',
  when => {
    const { trio, world, servers, a, ask } = scene('user gone on')
    ask(a, 'ACL SETUSER shop', 'ACL DELUSER gone', 'CONFIG SET timeout 50')
    trio.isolate(a)
    trio.bootEmpty(a)
    world.run(500)
    if (when === 'at once') ask(a, 'ACL SETUSER new')
    world.network.heal()
    world.run(8000)
    ask(a, 'ACL SETUSER new')
    expect(['shop', 'new', 'gone'].map(user => knows(servers, user).join())).toEqual([
      'true,true,true',
      'true,true,true',
      'false,false,false',
    ])
    expect(settingOf(servers, 'timeout')).toEqual(['50', '50', '50'])
  },
)

test('a restart between a full sync and the first entry of its primary keeps no undone user', () => {
  const { world, a, b, ask } = scene('appendonly yes')
  ask(a, 'ACL SETUSER undone')
  const other = world.boot('10.0.2.1', `${SHARED}\nappendonly yes`)
  ask(b, 'REPLICAOF 10.0.2.1 6379')
  world.runUntil(() => b.node.replication.linkUp())
  ask(other, 'SET k v')
  restart(world, b, config => config.replace(a.host, other.host))
  expect(b.log.join()).toContain('Successful partial resynchronization')
  ask(other, 'ACL SETUSER shop')
  expect([...knows([b], 'shop'), ...knows([b], 'undone')]).toEqual([true, false])
})

test.each([
  ['lacks', false, false],
  ['has', true, false],
  ['is a replica, and lacks', false, true],
])(
  'after a partial sync, a change that only the state file has kept counts as its primary %s it',
  (_, has, isChained) => {
    const { a, ask, b, c, promote, servers, world } = scene('appendfsync no')
    // A first promotion is metadata, and the primary would repair that for a server that lacks it.
    promote(b)
    promote(a)
    ask(a, 'SET k 1')
    const log = a.disk.file('appendonlydir/appendonly.aof.1.incr.aof')!
    const before = log.content
    for (const { host } of has ? [] : [b, c]) world.network.cut(a.host, host)
    ask(a, 'ACL SETUSER late')
    a.losePower()
    log.content = log.synced = before
    promote(b)
    world.network.heal()
    restart(world, a, config => `${config}replicaof ${(isChained ? c : b).host} 6379\n`)
    expect(a.log.join()).toMatch(/overrule the configuration for: user late.*Successful partial/)
    expect(knows(servers, 'late')).toEqual([has, has, has])
    expect(a.log.join().includes('so they are undone')).toBe(!has)
  },
)

test('a replica that undoes such a change keeps a password that the stream has yet to bring', () => {
  const { a, ask, b, c, promote, world } = scene('appendfsync no')
  ask(a, 'ACL SETUSER shop on >old')
  const log = a.disk.file('appendonlydir/appendonly.aof.1.incr.aof')!
  const before = log.content
  ask(a, `SET k ${'x'.repeat(50_000)}`, 'ACL SETUSER shop resetpass >new')
  for (const { host } of [b, c]) world.network.cut(a.host, host)
  ask(a, 'ACL SETUSER late')
  a.losePower()
  log.content = log.synced = before
  promote(b)
  world.network.heal()
  world.network.window = 256
  world.network.fastestMs = 10
  restart(world, a, config => `${config}replicaof ${b.host} 6379\n`)
  expect(a.log.join()).toContain('Successful partial')
  expect(a.node.server.keyspace.keys(), 'the stream is still on its way').toBe(0)
  expect(admin(world, a, 'AUTH shop old')).toMatch(/^-WRONGPASS/)
  world.run(8000)
  expect([admin(world, a, 'AUTH shop new'), ...knows([a], 'late')]).toEqual(['+OK', false])
})

test('a change waits for the quorum, and is undone if it has none', () => {
  const { trio, world, servers, a, b, ask } = scene('quorum-writes receipt')
  const clients = ['ACL SETUSER lost', 'CONFIG SET timeout 9', 'SCRIPT LOAD return'].map(line => ({
    line,
    client: connect(world, a),
  }))
  trio.isolate(a)
  for (const { line, client } of clients) client.send(line)
  world.runUntil(() => clients.every(({ client }) => client.isClosed))
  expect(clients.flatMap(({ client }) => client.replies)).toEqual([])
  expect(ask(a, 'ACL SETUSER refused')).toMatch(/^-NOREPLICAS/)
  expect(ask(a, 'CONFIG SET loglevel notice')).toBe('+OK')
  expect(ask(a, 'CLIENT QUORUM OFF', 'CONFIG SET repl-timeout 90')).toBe('+OK')
  ask(b, 'REPLICAOF NO ONE')
  trio.until(b, 'state', 'leader')
  world.network.heal()
  world.runUntil(() => a.node.replication.linkUp())
  expect(knows(servers, 'lost')).toEqual([false, false, false])
  expect(settingOf(servers, 'timeout')).toEqual(['0', '0', '0'])
  expect(a.log.find(line => line.includes('so they are undone'))).toMatch(/user lost/)
})

test('it is undone too if the next leader has restarted before it logged anything', () => {
  const { trio, world, servers, a, b, ask } = scene('quorum-writes receipt')
  ask(a, 'SET k v')
  const client = connect(world, a)
  trio.isolate(a)
  client.send('ACL SETUSER lost')
  world.runUntil(() => client.isClosed)
  trio.when(b, 'elected as the leader', () => b.kill())
  ask(b, 'REPLICAOF NO ONE')
  world.runUntil(() => !b.isRunning)
  restart(world, b, config => config.replace(/^replicaof.*/m, ''))
  trio.until(b, 'state', 'leader')
  world.network.heal()
  world.runUntil(() => a.node.replication.linkUp())
  world.run(200)
  expect(knows(servers, 'lost')).toEqual([false, false, false])
})

test('with appendfsync always a confirmed change outlasts the power', () => {
  const { world, a } = scene('appendfsync always')
  admin(world, a, 'CONFIG SET timeout 50 tcp-keepalive 60')
  a.losePower()
  restart(world, a)
  expect([...settingOf([a], 'timeout'), ...settingOf([a], 'tcp-keepalive')]).toEqual(['50', '60'])
})

describe('files', () => {
  test('a restart and CONFIG REWRITE undo nothing; an edit counts, and spreads from a primary', () => {
    const { world, servers, a, b, ask, promote } = scene('timeout 100\nuser gone on')
    ask(a, 'CONFIG SET timeout 200', 'ACL SETUSER shop')
    ask(b, 'CONFIG REWRITE')
    ask(a, 'MULTI', 'CONFIG REWRITE', 'EXEC', 'CONFIG SET timeout 300', 'ACL DELUSER gone shop')
    for (const server of servers) restart(world, server)
    expect(settingOf(servers, 'timeout')).toEqual(['300', '300', '300'])
    expect([...knows(servers, 'gone'), ...knows(servers, 'shop')]).not.toContain(true)
    restart(world, b, config => config.replace('timeout 200', 'timeout 150'))
    restart(world, b)
    expect(settingOf(servers, 'timeout')).toEqual(['300', '150', '300'])
    promote(b)
    expect(settingOf(servers, 'timeout')).toEqual(['150', '150', '150'])
    ask(a, 'CONFIG SET timeout 400')
    expect(settingOf(servers, 'timeout')).toEqual(['400', '400', '400'])
  })

  test.each([
    ['no', '200'],
    ['yes', '150'],
  ])('a new disk with another file (same files: %s)', (same, wanted) => {
    const { trio, world, servers, a, b, c, ask } = scene(`timeout 100\nshared-config-same-files ${same}`)
    ask(a, 'CONFIG SET timeout 200')
    for (const server of [b, c]) {
      server.kill()
      trio.wipe(server)
      restart(world, server, config => (server === c ? `${config}timeout 150` : config))
    }
    expect(settingOf(servers, 'timeout')).toEqual(['200', '200', wanted])
  })

  test('ACL LOAD replaces the users everywhere, and ACL SAVE is no edit', () => {
    const { world, servers, a, b, ask } = scene()
    b.disk.install('/users.acl', 'user filed on\n')
    restart(world, b, config => `${config}aclfile /users.acl`)
    ask(a, 'ACL SETUSER shop')
    expect(ask(b, 'ACL LOAD')).toBe('+OK')
    expect([knows(servers, 'filed'), knows(servers, 'shop')]).toEqual([
      Array(3).fill(true),
      Array(3).fill(false),
    ])
    ask(b, 'ACL SETUSER saved', 'ACL SAVE', 'ACL DELUSER saved')
    restart(world, b)
    expect(b.disk.text('users.acl')).toContain('user saved')
    expect(knows(servers, 'saved')).not.toContain(true)
  })

  test.each([0, 2])('a file that is put back after a rewrite and %i restarts is no edit', restarts => {
    const { trio, world, servers, a, ask } = scene('user gone on')
    let first = ''
    restart(world, a, config => (first = config))
    ask(a, 'ACL SETUSER shop', 'ACL DELUSER gone', 'CONFIG SET requirepass hush', 'CONFIG REWRITE')
    for (let i = 0; i < restarts; i++) restart(world, a)
    ask(a, 'CONFIG REWRITE')
    restart(world, a, () => first)
    expect([knows(servers, 'shop'), knows(servers, 'gone')].join()).toBe('true,true,true,false,false,false')
    expect(trio.ask(a, 'GET k')).toMatch(/^-NOAUTH/)
  })

  test.each(['kept', 'lost', 'marked'])('an edited password keeps the other rules (state %s)', state => {
    const { trio, world, servers, a, b, ask, promote } = scene(
      'requirepass old\nshared-config-same-files yes',
    )
    b.kill()
    ask(a, 'ACL SETUSER default -dbsize >live')
    if (state === 'lost') trio.wipe(b)
    if (state === 'marked') {
      const saved = unstamped(b.disk.text('shared-config.state')!)
      b.disk.install('/shared-config.state', saved.replace('"user default",[', `$&"${NEW_PASSWORDS}",`))
    }
    const password = state === 'marked' ? 'old' : 'new'
    restart(world, b, config => `${config}requirepass ${password}`)
    restart(world, b)
    promote(b)
    for (const server of servers) {
      expect(ask(server, `AUTH ${password}`, 'DBSIZE')).toMatch(/^-NOPERM/)
      expect(ask(server, 'AUTH live')).toMatch(/^-WRONGPASS/)
    }
  })

  test('another acl-pubsub-default edits no user, and a failed ACL LOAD hides no edit', () => {
    const { world, a, b, ask } = scene()
    b.disk.install('/users.acl', 'user gone on\nuser shop on >old\n')
    restart(world, b, config => `${config}aclfile /users.acl`)
    ask(b, 'ACL LOAD', 'ACL DELUSER gone', 'CONFIG SET acl-pubsub-default allchannels', 'CONFIG REWRITE')
    restart(world, b)
    expect.soft(knows([b], 'gone')).toEqual([false])
    ask(a, 'ACL SETUSER shop +get')
    a.kill()
    b.disk.install('/users.acl', 'user gone on\nuser shop on >new\n')
    expect(ask(b, 'ACL LOAD')).toMatch(/^-MASTERDOWN/)
    restart(world, b)
    expect([ask(b, 'AUTH shop old')![0], ...knows([b], 'gone')]).toEqual(['-', false])
  })

  test('a server tells whether masterauth is out of the reach of a rewrite', () => {
    const { a, b, ask } = scene('', '')
    b.node.server.store.load(readConfig({ file: null, stdin: null, options: 'masterauth x' }, configFiles))
    const answers = [a, b].map(each => ask(each, 'REPLCONF SHARED-ELSEWHERE "masterauth"'))
    expect(answers).toEqual(['$5\r\nfalse', '$4\r\ntrue'])
  })

  test('a damaged state file without another source, or the lack of masterauth, stops the start', () => {
    const { b, c } = scene()
    for (const end of ['', '.twin']) b.disk.install(`/shared-config.state${end}`, '{"entries":[')
    b.disk.install(PROCESS.configFile, `${SHARED}\nappendonly no`)
    c.disk.install(PROCESS.configFile, `${SHARED}\nmasterauth ""`)
    for (const server of [b, c]) {
      server.kill()
      server.boot()
      expect([server.exitCode, server.log.at(-1)]).toEqual([1, expect.stringMatching(/damaged|masterauth/)])
    }
  })
})

test("the servers' requests need their rights and their form", () => {
  const { a, ask } = scene()
  ask(a, 'ACL SETUSER backup on >x +sync +replconf', 'ACL SETUSER watcher on >x +replconf +slaveof')
  expect(ask(a, 'AUTH backup x', 'REPLCONF SHARED-COMPARE []')).toMatch(/^-NOPERM/)
  expect(ask(a, 'AUTH watcher x', 'REPLCONF SHARED-MERGE []')).toMatch(/^-NOPERM/)
  for (const request of ['MERGE [{}]', 'INDEX {', 'CHANGE {"does":"config","pairs":[["dir","/"]]}'])
    expect(ask(a, `REPLCONF SHARED-${request}`)).toContain('not a request of a server')
})

test('without the directive nothing is shared, and a replica names each difference', () => {
  const { trio, world, a, b } = scene('', '')
  const differences = () => {
    b.node.drift.differences()
    world.run(10_500)
    return b.node.drift.differences().map(({ kind, name }) => `${kind} ${name}`)
  }
  trio.ask(a, 'ACL SETUSER same >x >y')
  trio.ask(b, 'ACL SETUSER same >y >x')
  expect(differences()).toEqual([])
  trio.ask(a, 'ACL SETUSER shop')
  trio.ask(a, 'CONFIG SET maxmemory 1gb replica-priority 5')
  expect(differences()).toEqual(['setting maxmemory', 'user shop'])
  world.run(30_000)
  trio.ask(a, 'CONFIG SET requirepass hush')
  expect(differences()).toEqual(['setting masterauth'])
  expect(a.node.server.metadata.all()).toEqual([])
})

test('stored rules read back, and unreadable ones switch their user off', () => {
  const { world, servers, a, ask } = scene()
  ask(
    a,
    'ACL SETUSER u on >old %R~* ~app:* +@all (%RW~* ~b)',
    'ACL SETUSER u %W~* resetpass >new',
    'CONFIG REWRITE',
  )
  restart(world, a)
  for (const server of servers) {
    expect(ask(server, 'AUTH u new')).toBe('+OK')
    expect(ask(server, 'ACL LIST')).toContain(' ~* ~app:* resetchannels +@all (~* ~b ')
  }
  a.node.sharing!.state.record([{ kind: 'user', name: 'u', value: '["on","+unheard-of"]' }])
  for (const server of servers) expect(ask(server, 'AUTH u new')).toMatch(/^-WRONGPASS/)
})

test('proto-max-bulk-len does not limit the stream', () => {
  const { a, b, ask } = scene()
  const set = `redis.call('set','k',string.rep('x',1100000))`
  ask(a, 'CONFIG SET proto-max-bulk-len 1mb')
  const lines = b.log.length
  ask(a, `EVAL ${set} 0`)
  expect([ask(b, 'STRLEN k'), b.log.slice(lines)]).toEqual([':1100000', []])
})

test.each(['no', 'receipt'])('CLIENT PAUSE WRITE holds no user, setting or script (quorum %s)', mode => {
  const { world, servers, a, b, ask } = scene(`quorum-writes ${mode}`)
  const writer = connect(world, a)
  ask(a, 'CLIENT PAUSE 600000 WRITE')
  writer.send('SET k v')
  const sha = ask(a, 'SCRIPT LOAD return(7)')!.slice(-40)
  expect([
    ask(a, 'CONFIG SET timeout 500'),
    ask(b, 'ACL SETUSER shop on'),
    ask(a, 'MULTI', 'CONFIG SET maxmemory 1gb', 'GET k', 'EXEC'),
    ask(b, `SCRIPT EXISTS ${sha}`),
  ]).toEqual(['+OK', '+OK', '*2\r\n+OK\r\n$-1', '*1\r\n:1'])
  expect([settingOf(servers, 'timeout'), knows(servers, 'shop')]).toEqual([
    Array(3).fill('500'),
    Array(3).fill(true),
  ])
  const mixed = connect(world, a)
  for (const line of ['MULTI', 'CONFIG SET timeout 600', 'SET other v', 'EXEC']) mixed.send(line)
  world.run(1000)
  expect([writer.replies, ask(a, 'DBSIZE'), settingOf([a], 'timeout')]).toEqual([[], ':0', ['500']])
})

test('the pause of a sentinel holds them, because it is about to replace this primary', () => {
  const { world, a, ask } = scene()
  ask(a, 'CLIENT SETNAME sentinel-0123abcd-cmd', 'CLIENT PAUSE 600000 WRITE')
  const client = connect(world, a)
  client.send('ACL SETUSER shop on')
  world.run(1000)
  expect(client.replies).toEqual([])
  ask(a, 'CLIENT UNPAUSE')
  expect(client.replies).toEqual(['+OK'])
})
