/* Quorum writes in the shards of a cluster, one case a test, on real nodes in virtual time. */
import { describe, expect, test } from 'vitest'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { clusterOf, idOf, PORT, RECORDED } from '../cluster/shards.ts'
import { useTool } from '../cluster/tool.ts'
import { Writer } from '../cluster/writer.ts'
import { statusOf } from '../quorum/status.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import { KEY, ONE, Scene, SLOT } from './scene.ts'

const movedTo = ({ host }: Machine, kind = 'MOVED'): string => `-${kind} ${SLOT} ${host}:${PORT}`

/** Shards with their records, and without quorum writes. */
function recorded(shards: number): Scene {
  const it = new Scene(shards, [RECORDED])
  it.found()
  it.world.run(500)
  return it
}

describe('the mode', () => {
  test('is switched on and off while a shard serves, which then fails over by the bus again', () => {
    const it = recorded(1)
    const [a, b] = it.a
    it.demand(a, 'CONFIG SET quorum-writes receipt')
    it.heal()
    it.elect(b)
    expect(it.ask(b, `SET ${KEY} 1`)).toBe('+OK')
    it.demand(b, 'CONFIG SET quorum-writes no')
    it.until(() => it.servers.every(({ node }) => node.quorum.state === 'off'))
    it.demand(a, 'CLUSTER FAILOVER')
    it.until(() => it.owner(KEY) === a && it.illness() === null)
    expect(it.ask(a, `INCR ${KEY}`)).toBe(':2')
  })

  test('comes on although a founder takes over before it has heard of the set', () => {
    const it = recorded(1)
    const [a, b, c] = it.a
    it.demand(a, `SET ${KEY} 1`)
    // A ping of the bus during the founding would tell it.
    it.world.run(70)
    for (const server of [b, c, a]) it.demand(server, 'CONFIG SET quorum-writes receipt')
    it.reach(() => a.node.quorum.governs)
    it.isolate(a)
    it.demand(b, 'CLUSTER FAILOVER TAKEOVER')
    it.world.run(2000)
    it.heal()
    expect(it.ask(b, `INCR ${KEY}`)).toBe(':2')
  })

  test('waits for a record, and names the command that makes it', { tags: 'release' }, async () => {
    const running = new Scene(1, [])
    const command = '"holdfast members found"'
    expect(running.ask(running.a[0], 'CONFIG SET quorum-writes receipt')).toContain(command)
    const started = new Scene(2, ['quorum-writes fsync', 'deployment-id ""'])
    expect(started.ask(started.a[0], `SET ${KEY} 1`)).toContain(command)
    const tool = new ToolProcess(started.world, {})
    const { code, stderr } = await tool.run(['members', 'found', '-u', `${started.a[0].host}:${PORT}`])
    expect(code, stderr).toBe(0)
    started.heal()
    expect(started.ask(started.a[0], `SET ${KEY} 1`)).toBe('+OK')
  })

  test('must be on at both ends of an atomic migration', () => {
    const it = recorded(2)
    it.demand(it.a[0], 'CONFIG SET quorum-writes receipt')
    it.world.run(500)
    const refusal = `both shards or in neither: the node ${idOf(it.b[0])} has no sync set`
    expect(it.migrate(it.a[0], it.b[0])).toContain(refusal)
    expect(it.migrate(it.b[0], it.a[0], '16000 16000')).toContain(refusal)
  })

  test.each([
    [`GETKEYSINSLOT ${SLOT} 1`, `*1\r\n$1\r\n${KEY}`],
    [`COUNTKEYSINSLOT ${SLOT}`, ':1'],
  ])('lets CLUSTER %s show a key only when it is committed', (words, reply) => {
    const it = new Scene(1)
    const [leader, ...others] = it.a
    const [writer, reader] = [0, 1].map(() => new VirtualClient(it.world, leader.host))
    for (const server of others) server.pause(150)
    writer.send(`SET ${KEY} 1`)
    it.world.run(20)
    reader.send(`CLUSTER ${words}`)
    it.world.run(80)
    expect(reader.replies).toEqual([])
    it.world.run(200)
    expect(reader.replies).toEqual([reply])
  })
})

describe('failovers', () => {
  test('a killed primary is replaced at once, by a replica that copies what it lacks', () => {
    const it = new Scene(3)
    const [a, b, c] = it.a
    b.node.server.store.set([['cluster-replica-no-failover', 'yes']])
    it.world.run(50)
    it.cut([a], [c])
    it.demand(a, `SET ${KEY} 1`)
    a.kill()
    for (const socket of [...it.world.network.sockets]) if (socket.life.host === c.host) socket.reset()
    it.world.network.heal()
    const killedAt = it.world.time.now
    expect(it.successorOf(a)).toBe(c)
    expect(it.world.time.now - killedAt).toBeLessThan(1000)
    it.until(() => clusterOf(c).topology.isUp)
    expect(it.ask(c, `GET ${KEY}`)).toBe(ONE)
  })

  test('a primary that is cut off confirms nothing, and its shard needs no other primary to replace it', () => {
    const it = new Scene(2)
    const [a] = it.a
    it.demand(a, `SET ${KEY} 1`)
    it.isolate(a)
    expect(it.ask(a, `SET ${KEY} lost`)).toBeNull()
    expect(it.ask(a, `GET ${KEY}`)).toMatch(/^-(NOREPLICAS|CLUSTERDOWN)/)
    const successor = it.successorOf(a)
    it.heal()
    expect([it.ask(successor, `GET ${KEY}`), it.ask(a, `GET ${KEY}`)]).toEqual([ONE, movedTo(successor)])
  })

  test('a node that merely reaches no other member advises no loss', () => {
    const it = new Scene(1)
    const [a, b] = it.a
    for (const server of [a, b]) it.isolate(server)
    it.world.run(15_000)
    const advice = it.world.trace.filter(line => line.includes('writes have stopped')).join('\n')
    expect(advice).toContain('Start the missing members')
    expect(advice).not.toContain('accept-loss')
  })

  test('TAKEOVER on the side of a minority makes no primary', () => {
    const it = new Scene(1)
    const [a, b] = it.a
    it.isolate(b)
    it.demand(b, 'CLUSTER FAILOVER TAKEOVER')
    it.world.run(1500)
    expect([it.ask(a, `SET ${KEY} 1`), clusterOf(b).topology.myself.isPrimary]).toEqual(['+OK', false])
    it.heal()
    expect(it.ask(it.owner(KEY)!, `GET ${KEY}`)).toBe(ONE)
  })

  test.each(['CLUSTER FAILOVER', 'SIGTERM'])('in a handover by %s clients see only MOVED', how => {
    const it = new Scene(1, ['quorum-writes receipt', 'shutdown-on-sigterm failover'])
    const [a, b] = it.a
    const [busy, blocked] = [new VirtualClient(it.world, a.host), new VirtualClient(it.world, a.host)]
    blocked.send(`BLPOP {${KEY}}jobs 0`)
    if (how === 'SIGTERM') a.signal('SIGTERM')
    else it.command([b, how])
    let [count, reply] = [0, busy.ask(`INCR ${KEY}`)]
    for (; reply === `:${count + 1}`; reply = busy.ask(`INCR ${KEY}`)) count++
    const successor = it.successorOf(a)
    expect([reply, ...blocked.replies]).toEqual([movedTo(successor), movedTo(successor)])
    expect(it.ask(successor, `INCR ${KEY}`)).toBe(`:${count + 1}`)
  })

  test('a primary that restarts without its data, its state file or its disk serves nothing old', async () => {
    const it = new Scene(2, ['quorum-writes receipt', 'appendonly no'])
    it.demand(it.a[0], `SET ${KEY} 1`)
    for (const loss of ['data', 'state file', 'disk']) {
      const primary = it.leaderOf(0)!
      if (loss === 'state file') primary.node.quorum.file.remove()
      if (loss === 'disk') it.empty(primary)
      else primary.kill()
      primary.boot()
      it.world.runUntil(() => primary.isReady)
      expect(it.ask(primary, `GET ${KEY}`)).toMatch(/^(-|\$1\r\n1$)/)
      if (loss === 'disk') {
        it.successorOf(primary)
        await useTool(it, cluster => recover(cluster, []))
      }
      it.heal()
      expect(it.ask(it.leaderOf(0)!, `GET ${KEY}`)).toBe(ONE)
    }
  })

  test('a shard that has lost its majority stops, until QUORUM ACCEPT-LOSS gives its slots to the last member', () => {
    const it = new Scene(2)
    const [a, b, c] = it.a
    it.demand(a, `SET ${KEY} 1`)
    it.world.run(50)
    for (const server of [a, b]) server.losePower()
    it.world.run(3000)
    expect(it.leaderOf(0)).toBeUndefined()
    it.demand(c, 'QUORUM ACCEPT-LOSS')
    it.heal()
    expect([it.ask(c, `INCR ${KEY}`), it.ask(it.b[0], `GET ${KEY}`)]).toEqual([':2', movedTo(c)])
  })

  test('the members find each other by the bus when their addresses have changed', () => {
    const it = new Scene(2, ['quorum-writes fsync'])
    it.heal()
    it.demand(it.a[0], `SET ${KEY} 1`)
    const moved = it.a.map(server => {
      const next = it.addServer()
      server.losePower()
      next.disk = server.disk
      return next
    })
    for (const server of it.a) it.servers.splice(it.servers.indexOf(server), 1)
    it.heal()
    expect(moved).toContain(it.owner(KEY))
    expect(it.ask(it.owner(KEY)!, `GET ${KEY}`)).toBe(ONE)
  })
})

describe('members and their shard', () => {
  test('REPLICATE and RESET leave the sync set', () => {
    const it = new Scene(2)
    const [a, , c] = it.a
    const [b] = it.b
    it.demand(c, `CLUSTER REPLICATE ${idOf(b)}`)
    it.until(() => statusOf(c).members.includes(statusOf(b).id))
    expect(statusOf(a).members).not.toContain(statusOf(c).id)
    it.demand(c, 'CLUSTER RESET')
    it.world.run(1000)
    expect([statusOf(c).state, c.node.replication.isReplica()]).toEqual(['forming', false])
    expect([it.ask(a, `SET ${KEY} 1`), it.ask(b, 'SET a 1')]).toEqual(['+OK', '+OK'])
  })

  test('no member migrates to a primary without replicas, or follows its last slot', {
    tags: 'release',
  }, () => {
    const it = new Scene(2)
    const [a] = it.a
    const [b, ...ofB] = it.b
    for (const server of ofB) server.kill()
    it.world.run(7500)
    it.heal()
    expect(it.migrate(a, b, `0 ${it.firstSlot(1) - 1}`)).toBe('+OK')
    it.until(() => it.job(a)!.state === 'success')
    it.heal()
    expect(clusterOf(b).topology.myself.slotCount).toBe(16384)
    expect(clusterOf(a).topology.myself.replicas.length).toBe(2)
  })

  test('a replica outside the set is not promoted', () => {
    const it = new Scene(1)
    const outside = it.addServer('replica-announced no')
    outside.boot()
    it.until(() => outside.isReady)
    it.demand(outside, `CLUSTER MEET ${it.a[0].host} ${PORT}`)
    it.until(() => clusterOf(outside).node(idOf(it.a[0])) !== null)
    it.demand(outside, `CLUSTER REPLICATE ${idOf(it.a[0])}`)
    it.settle()
    expect(it.ask(outside, 'CLUSTER FAILOVER TAKEOVER')).toContain('has not joined the sync set')
  })
})

describe('slots that move', () => {
  test('a successor that has missed a whole migration does not take the slot back', {
    tags: 'release',
  }, () => {
    const it = new Scene(2)
    const [a, , late] = it.a
    const [b] = it.b
    it.isolate(late)
    it.until(() => [a, b].every(server => clusterOf(server).node(idOf(late))!.isFailing))
    it.migrate(a, b)
    it.until(() => it.job(a)!.state === 'success')
    it.demand(b, `SET ${KEY} 1`)
    a.kill()
    it.world.network.heal()
    it.cut([late], it.b)
    it.elect(late)
    expect(clusterOf(late).topology.isOfOurShard(SLOT)).toBe(false)
    it.heal()
    expect(it.ask(b, `GET ${KEY}`)).toBe(ONE)
  })

  test.each(['source', 'target'])(
    'nothing is lost if the %s dies while the slot is claimed',
    { tags: 'release' },
    side => {
      const it = new Scene(2)
      const [source, target] = [it.a[0], it.b[0]]
      const writer = new Writer(it, KEY, 10)
      it.world.run(100)
      it.migrate(source, target)
      it.reach(() => clusterOf(target).topology.isOfOurShard(SLOT))
      const victim = side === 'source' ? source : target
      it.isolate(victim)
      const reply = it.ask(target, `SADD ${KEY} early`)
      victim.kill()
      it.successorOf(victim)
      it.heal()
      writer.stop()
      it.until(() => writer.isStopped && it.a.every(({ node }) => node.server.keyspace.keys() === 0))
      const members = it.ask(it.leaderOf(1)!, `SMEMBERS ${KEY}`)!
      expect([writer.missingFrom(members), reply]).toEqual([[], side === 'source' ? ':1' : null])
      expect(members.includes('early')).toBe(side === 'source')
    },
  )

  test('a slot that SETSLOT has opened stays open through failovers at both ends', () => {
    const it = new Scene(2)
    it.demand(it.a[0], `SET ${KEY} 1`)
    it.openSlot()
    it.demand(it.a[0], `MIGRATE ${it.b[0].host} ${PORT} ${KEY} 0 1000`)
    const [source, target] = [it.a[1], it.b[1]]
    for (const server of [source, target]) it.elect(server)
    it.heal()
    expect(it.ask(source, `GET ${KEY}`)).toBe(movedTo(target, 'ASK'))
    const client = new VirtualClient(it.world, target.host)
    expect([client.ask('ASKING'), client.ask(`GET ${KEY}`)]).toEqual(['+OK', ONE])
  })

  test('a transaction is sent to the target only when all its keys have left', () => {
    const it = new Scene(2)
    const [[a], [b]] = [it.a, it.b]
    const copied = `{${KEY}}copied`
    it.demand(a, `MSET ${KEY} 1 ${copied} 1`)
    it.openSlot()
    const migrate = (key, option) => it.demand(a, `MIGRATE ${b.host} ${PORT} ${key} 0 1000 ${option}`)
    const client = new VirtualClient(it.world, a.host)
    const errors = () =>
      ['MULTI', `INCR ${KEY}`, `INCR ${copied}`, 'EXEC']
        .map(line => client.ask(line))
        .filter(reply => reply[0] === '-')
    // As after a MIGRATE of both that has got one reply.
    migrate(KEY, 'REPLACE')
    migrate(copied, 'COPY')
    expect(errors()).toEqual([expect.stringMatching(/^-TRYAGAIN/)])
    migrate(copied, 'REPLACE')
    expect(errors()).toEqual([movedTo(b, 'ASK')])
  })

  test('neither ASK nor the reply to SETSLOT leaves before a majority has its reason', () => {
    const it = new Scene(2)
    const [a, ...ofA] = it.a
    it.demand(a, `SET ${KEY} 1`)
    it.openSlot()
    it.cut([a], ofA)
    const lines = [
      `MIGRATE ${it.b[0].host} ${PORT} ${KEY} 0 1000`,
      `GET ${KEY}`,
      `CLUSTER SETSLOT ${SLOT} STABLE`,
    ]
    const clients = lines.map(line => {
      const client = new VirtualClient(it.world, a.host)
      client.send(line)
      it.world.run(20)
      return client
    })
    expect(a.node.server.keyspace.keys()).toBe(0)
    it.until(() => clients.every(({ isClosed }) => isClosed))
    expect(clients.flatMap(({ replies }) => replies)).toEqual([])
  })

  test('a claim by force deletes no keys', () => {
    const it = new Scene(2)
    const [[a], [b]] = [it.a, it.b]
    it.demand(a, `SET ${KEY} 1`)
    it.demand(b, `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(a)}`)
    it.demand(b, `CLUSTER SETSLOT ${SLOT} NODE ${idOf(b)}`)
    it.until(() => clusterOf(a).topology.importing.has(SLOT))
    it.demand(a, `MIGRATE ${b.host} ${PORT} ${KEY} 0 1000`)
    expect(it.ask(b, `GET ${KEY}`)).toBe(ONE)
  })
})

test('a replica that only the leader cannot reach floods neither its log nor the others', () => {
  const it = new Scene(1)
  const [a, b] = it.a
  it.cut([a], [b])
  it.world.run(4000)
  const candidacies = b.log.filter(line => line.includes('state candidate'))
  expect(candidacies.length).toBeGreaterThan(0)
  expect(candidacies.length).toBeLessThan(100)
  expect(it.ask(a, `SET ${KEY} 1`)).toBe('+OK')
  a.kill()
  expect(it.ask(it.successorOf(a), `GET ${KEY}`)).toBe(ONE)
})

test('a shard that has lost all its disks comes back with the stronger mode of the others', async () => {
  const it = new Scene(2)
  const lost = idOf(it.b[0])
  for (const [primary] of [it.a, it.b]) it.demand(primary, 'CONFIG SET quorum-writes fsync')
  for (const server of it.b) it.empty(server)
  for (const server of it.b) server.boot()
  it.world.run(3000)
  await useTool(it, cluster => recover(cluster, [lost]))
  expect(it.b.map(({ node }) => node.quorum.set.mode)).toEqual(['fsync', 'fsync', 'fsync'])
})
