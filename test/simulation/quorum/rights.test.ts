/* Who may speak as a replica or as a member, on real servers in virtual time. */
import { expect, test } from 'vitest'
import type { VirtualClient } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { Trio } from './trio.ts'

const USERS = [
  'user copy on >secret +psync +replconf +ping',
  'user backup on >backup +sync +replconf +client|setname',
  'user feed on >feed +psync +replconf +ping',
].join('\n')
const ASYNCHRONOUS = `${USERS}\nmasteruser copy\nmasterauth secret`
const QUORUM = `${ASYNCHRONOUS}\nquorum-writes receipt`
const ELSEWHERE = { id: 'e'.repeat(40), host: '10.0.9.9', port: 6379 }
const ANNOUNCEMENT = `REPLCONF listening-port 6379 ip-address ${ELSEWHERE.host} capa quorum`

function loggedIn(it: Trio, server: Machine, user: string): VirtualClient {
  const client = it.connect(server)
  expect(client.ask(`AUTH ${user} ${user}`)).toBe('+OK')
  return client
}

/** Grows by one for each connection to `ELSEWHERE`. */
function visitors({ world }: Trio): string[] {
  const seen: string[] = []
  world.network.listen(new Life(world.time, ELSEWHERE.host), ELSEWHERE.port, socket => {
    seen.push(socket.addr)
    socket.destroy()
  })
  return seen
}

test.each(['backup', 'feed'])('the user %s sends no request of a member', user => {
  const it = new Trio(QUORUM)
  const [a] = it.servers
  const seen = visitors(it)
  const set = a.node.quorum.set!
  const beat = { replid: a.node.replication.history.id, mark: 0, commit: 0, end: 0 }
  const requests = [
    { kind: 'heartbeat', from: ELSEWHERE, set: { ...set, mode: 'no', version: set.version + 1 }, ...beat },
    { kind: 'join', from: ELSEWHERE, set: null },
    { kind: 'probe', from: ELSEWHERE, set },
    { kind: 'fence', from: ELSEWHERE, set, epoch: set.epoch + 1 },
    { kind: 'take-over', from: a.node.quorum.status().self, set },
  ]
  for (const server of it.servers) {
    const client = loggedIn(it, server, user)
    for (const request of requests)
      expect(client.ask(`REPLCONF QUORUM ${JSON.stringify(request)}`)).toMatch(/^-NOPERM .* masteruser/)
    expect(server.log.filter(line => line.includes(`The user '${user}'`))).toHaveLength(1)
  }
  it.world.run(1000)
  expect(it.servers.map(({ node }) => node.quorum.set)).toEqual([set, set, set])
  expect([seen, it.ask(a, 'SET a 1')]).toEqual([[], '+OK'])
})

test.each([
  ['backup', 'SYNC'],
  ['feed', 'PSYNC ? -1'],
])('the user %s confirms no write', (user, sync) => {
  const it = new Trio(QUORUM)
  const [a, b, c] = it.servers
  const reader = loggedIn(it, a, user)
  reader.ask('REPLCONF capa quorum')
  reader.send(sync)
  it.world.run(100)
  for (const replica of [b, c]) replica.pause(500)
  const writer = it.connect(a)
  writer.send('SET a 1')
  it.world.run(50)
  const { id, epoch } = b.node.quorum.core.ctx.state
  reader.send(`REPLCONF ACK 999999 QUORUM ${id} ${epoch} 999999 2 0`)
  it.world.run(100)
  expect([reader.isClosed, writer.replies]).toEqual([false, []])
})

test('a leader neither lists nor dials an address of a user that is no member', () => {
  const it = new Trio(QUORUM)
  const [a] = it.servers
  const seen = visitors(it)
  for (const lines of [
    [ANNOUNCEMENT, 'PSYNC ? -1'],
    [`${ANNOUNCEMENT} rdb-only 1`, 'PSYNC ? -1'],
    [`REPLCONF ip-address ${ELSEWHERE.host},port=6379`, 'PSYNC ? -1'],
  ]) {
    const client = loggedIn(it, a, 'feed')
    expect(lines.map(line => client.ask(line)!.split(' ')[0])).toEqual(['+OK', '-NOPERM'])
  }
  const [late, backup] = [loggedIn(it, a, 'feed'), loggedIn(it, a, 'backup')]
  for (const line of ['PSYNC ? -1', `${ANNOUNCEMENT} ACK 0`]) late.send(line)
  backup.ask(ANNOUNCEMENT)
  backup.send('SYNC')
  it.world.run(1000)
  const info = it.ask(a, 'INFO replication')
  expect(info).toContain('connected_slaves:4')
  expect(info).not.toContain(ELSEWHERE.host)
  expect(seen).toEqual([])
})

test('the user of backups is no copy, no successor, and no obstacle to a sync set', () => {
  const it = new Trio(ASYNCHRONOUS)
  const [a, b, c] = it.servers
  const backup = loggedIn(it, a, 'backup')
  backup.ask('REPLCONF listening-port 6379')
  backup.send('SYNC')
  loggedIn(it, a, 'backup').ask('CLIENT SETNAME sentinel-12345678-cmd')
  it.world.run(6000)
  for (const replica of [b, c]) replica.pause(1000)
  backup.send('REPLCONF ACK 999999')
  const writer = it.connect(a)
  expect(['SET a 1', 'WAIT 1 100', 'FAILOVER TIMEOUT 100'].map(line => writer.ask(line))).toEqual([
    '+OK',
    ':0',
    '+OK',
  ])
  it.world.run(1500)
  expect(a.log.join('\n')).toContain('Replica never caught up')
  it.record()
  it.ask(a, 'CONFIG SET min-replicas-to-write 1')
  expect(it.ask(a, 'INFO replication')).toMatch(/connected_slaves:3\r\nmin_slaves_good_slaves:2/)
  expect(it.ask(a, 'CONFIG SET quorum-writes receipt')).toBe('+OK')
})

test('only a member hands over with PSYNC FAILOVER', () => {
  const it = new Trio(ASYNCHRONOUS, 2)
  const [a, b] = it.servers
  const request = `PSYNC ${b.node.replication.history.id} 1 FAILOVER`
  expect(loggedIn(it, b, 'feed').ask(request)).toMatch(/^-NOPERM/)
  expect(b.node.replication.isReplica()).toBe(true)
  it.ask(a, 'FAILOVER')
  it.world.run(500)
  expect([a, b].map(({ node }) => node.replication.isReplica())).toEqual([true, false])
})

test('replicas with users of their own serve, and become members once those may run REPLICAOF', () => {
  const it = new Trio(USERS, 1)
  const [a] = it.servers
  const b = it.add('masteruser feed\nmasterauth feed\nquorum-writes receipt')
  it.add('masteruser copy\nmasterauth secret')
  it.world.run(6000)
  expect([it.ask(a, 'SET a 1'), it.ask(a, 'WAIT 2 0'), it.ask(b, 'GET a')]).toEqual(['+OK', ':2', '$1\r\n1'])
  expect(it.ask(a, 'CONFIG SET quorum-writes receipt')).toContain("neither as this server's masteruser")
  for (const user of ['feed', 'copy']) it.ask(a, `ACL SETUSER ${user} +replicaof`)
  it.record()
  expect(it.ask(a, 'CONFIG SET quorum-writes receipt')).toBe('+OK')
  it.until(a, 'state', 'leader')
})

test('a sync set serves while its masteruser changes, server by server', () => {
  const it = new Trio(QUORUM)
  const [a, b] = it.servers
  for (const server of it.servers) {
    it.ask(server, 'CONFIG SET masteruser feed masterauth feed')
    it.world.run(3000)
    expect(it.ask(a, 'SET a 1')).toBe('+OK')
  }
  for (const server of it.servers) it.ask(server, 'ACL DELUSER copy')
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(b, 'state', 'leader')
})
