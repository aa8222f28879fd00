/* The short way of a write: a member confirms it before it applies it, and the leader takes the ACK aside. */
import { describe, expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import type { NodeContext } from '../../../server/subsystems.ts'
import { Args } from '../../../shared/resp/args.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import type { Machine } from '../world/machine.ts'
import { Trio } from './trio.ts'

const endOf = ({ node }: Machine) => node.server.replicationLog.end
/** Without a turn. */
const has = ({ node }: Machine, key: string) => node.server.keyspace.databases[0]!.peek(Args.of(key), 0) !== 0

/** Only `member` can confirm writes: the other replica is down. */
function pair(config = '', prepare: (member: Machine) => void = () => {}) {
  const it = new Trio(`quorum-writes receipt\n${config}`)
  const [primary, member, other] = it.servers
  const { network } = it.world
  prepare(member)
  it.restart(member)
  it.world.run(1000)
  other.kill()
  network.slowestMs = 0.1
  network.splitsPackets = false
  const writer = it.connect(primary)
  /** Returns just after the member's periodic work, which would apply what it owes. */
  const calm = () => {
    writer.ask('SET warm 1')
    it.world.runUntil(() => member.node.turns.owed === null)
    it.world.run(2)
  }
  calm()
  return { it, primary, member, other, writer, calm }
}

describe('a member', () => {
  test('confirms a write from its file, and applies it later', () => {
    const { it, primary, member, writer } = pair()
    expect(writer.ask('SET k v')).toBe('+OK')
    expect(member.node.server.confirmation.file.progress!.written).toBe(endOf(primary))
    expect(has(member, 'k'), 'it is applied before the ACK').toBe(false)
    it.world.run(110)
    expect(has(member, 'k')).toBe(true)
  })

  test('shows a reader what it has confirmed', () => {
    const { it, member, writer, calm } = pair()
    const reader = it.connect(member)
    calm()
    writer.ask('SET k v')
    expect(reader.ask('GET k'), 'a confirmed write is missing').toBe('$1\r\nv')
  })

  test('has what it has confirmed after a kill, and when it is elected', () => {
    const { it, primary, member, other, writer } = pair()
    for (let i = 0; i < 1000; i++) writer.ask('INCR n')
    expect(member.node.turns.owed).not.toBeNull()
    primary.kill()
    it.restart(member)
    other.boot()
    it.world.run(500)
    it.elect(member)
    expect(it.ask(member, 'INCR n')).toBe(':1001')
  })

  test('logs no half of a transaction', () => {
    const { it, primary, member, writer } = pair()
    const before = endOf(member)
    const { world } = primary.node.replication.wiring
    const { send } = world
    world.send = (transport, bytes) =>
      send.call(world, transport, bytes.subarray(0, bytes.length - encodeRequest(['EXEC']).length))
    for (const line of ['MULTI', 'SET a 1', 'SET b 1', 'EXEC']) writer.send(line)
    it.world.run(5)
    expect(member.node.replication.link.received).toBeGreaterThan(before)
    expect(endOf(member), 'the log ends within a transaction').toBe(before)
  })

  test('keeps a command that it does not know out of its file', () => {
    const commands = allCommands.filter(({ name }) => name !== 'LPUSH')
    const { it, member, writer } = pair('', each => (each.commands = commands))
    const before = endOf(member)
    writer.send('LPUSH list a')
    it.untilLogged(member, 'has diverged')
    expect(endOf(member), 'an unknown command is logged').toBe(before)
  })

  test.each([
    ['waits for a key', 'XREAD BLOCK 0 STREAMS s $'],
    ['monitors', 'MONITOR'],
    ['tracks keys', 'CLIENT TRACKING ON BCAST'],
    ['has turned on notifications', 'CONFIG SET notify-keyspace-events KA'],
    ['reads', 'GET k'],
  ])('applies a write at once for a client that %s', (_, line) => {
    const { it, member, writer, calm } = pair()
    it.connect(member).send(line)
    it.world.run(5)
    calm()
    // Otherwise each of them might count as a reader for a minute.
    if (line !== 'GET k') member.node.server.confirmation.commit.unreadMs = Number.POSITIVE_INFINITY
    member.node.turns.during(() => {})
    writer.ask('SET k v')
    expect(has(member, 'k'), 'a client waits for a write that has arrived').toBe(true)
  })

  test('passes a write on to its own replica at once', () => {
    const { it, member, writer, calm } = pair()
    const tool = it.connect(member)
    tool.keepsBytes = true
    tool.send('SYNC')
    it.world.run(7000)
    member.node.server.confirmation.commit.unreadMs = Number.POSITIVE_INFINITY
    calm()
    writer.ask('SET k v')
    expect(member.node.replication.primary.peers.size).toBe(1)
    expect(has(member, 'k'), 'a replica waits for a write that has arrived').toBe(true)
  })

  test('applies nothing while its writes are paused', () => {
    const { it, member, writer } = pair()
    it.demand(member, 'CLIENT PAUSE 1000 WRITE')
    writer.send('SET k v')
    it.world.run(500)
    expect(has(member, 'k'), 'the data changes during a pause').toBe(false)
  })
})

describe('a write that fails at a member', () => {
  /** The member refuses INCR, as an earlier release does with a new option. */
  function differing(config = '') {
    const run = ({ reply }: NodeContext) => reply.error('ERR syntax error')
    const commands = allCommands.map(each => (each.name === 'INCR' ? { ...each, run } : each))
    return pair(config, member => (member.commands = commands))
  }

  test('ends its link at once, and a full sync mends it', () => {
    const { it, member, writer } = differing()
    expect(writer.ask('INCR n')).toBe(':1')
    member.node.turns.during(() => {})
    expect(member.node.server.divergence.command).toBe('incr')
    expect(member.node.replication.linkUp(), 'a diverged replica follows').toBe(false)
    it.world.runUntil(() => member.node.server.divergence.command === null)
    it.world.run(1000)
    expect(it.ask(member, 'GET n')).toBe('$1\r\n1')
  })

  test.each([
    ['before it has run', false],
    ['after it has run', true],
  ])('is a divergence after a kill %s', (_, hasRun) => {
    const { it, primary, member, writer } = differing()
    expect(writer.ask('INCR n')).toBe(':1')
    primary.kill()
    if (hasRun) member.node.turns.during(() => {})
    expect(member.node.server.divergence.command).toBe(hasRun ? 'incr' : null)
    it.restart(member)
    expect(member.node.server.divergence.command).toBe('incr')
    expect(it.ask(member, 'REPLICAOF NO ONE')).toMatch(/^-ERR This replica could not apply/)
  })

  test('does not keep the confirmed writes after it from being applied', () => {
    const { member, writer } = differing()
    expect([writer.ask('INCR n'), writer.ask('SET k v')]).toEqual([':1', '+OK'])
    expect(has(member, 'k')).toBe(false)
    member.node.turns.during(() => {})
    expect(has(member, 'k'), 'the data lacks a write that the file has').toBe(true)
  })

  test('stays out of the file of one that would panic at it', () => {
    const { it, member, writer } = differing('propagation-error-behavior panic')
    const before = endOf(member)
    writer.send('INCR n')
    expect(() => it.world.run(500)).toThrow(/propagation-error-behavior/)
    expect(endOf(member), 'every start would panic').toBe(before)
  })
})

describe('the leader', () => {
  const turnsFor = (writes: number, { primary, writer }: ReturnType<typeof pair>) => {
    const before = primary.node.turns.count
    for (let i = 0; i < writes; i++) expect(writer.ask('SET k v')).toBe('+OK')
    return primary.node.turns.count - before
  }

  test('needs one turn for a write, and none for its ACK', () => {
    expect(turnsFor(100, pair()), 'turns for 100 writes').toBeLessThan(120)
  })

  test('parses no ACK of a member that syncs each write', () => {
    const made = pair('quorum-writes durable')
    const { calls } = made.primary.node.replication.wiring.engine.commands.get('replconf')!
    turnsFor(100, made)
    expect(made.primary.node.server.confirmation.quorumSyncs).toBe(true)
    expect(made.primary.node.replication.wiring.engine.commands.get('replconf')!.calls - calls).toBeLessThan(
      20,
    )
  })

  test('takes no repeated ACK from a user that has lost its rights', () => {
    const made = pair('user copy on >secret +psync +replconf +ping\nmasteruser copy\nmasterauth secret')
    const { it, primary, writer } = made
    turnsFor(3, made)
    it.demand(primary, 'ACL SETUSER copy -psync')
    writer.send('SET k w')
    it.world.run(20)
    expect(writer.replies, 'a write is confirmed without a member').toEqual([])
  })

  test('lets a large request in when an ACK has made room for it', () => {
    const { it, primary, member, writer } = pair('client-buffer-budget 1mb')
    const { budget } = primary.node.server.buffers
    const { commit } = primary.node.server.confirmation
    const large = it.connect(primary)
    const { link } = member.node.replication
    const { acknowledge } = link
    // The offsets keep their number of digits from here on.
    writer.ask(`SET k ${'x'.repeat(1_000_000)}`)
    writer.ask('SET k v')
    link.acknowledge = () => {}
    primary.node.replication.primary.peers.values().next().value!.window.limit = () =>
      Number.POSITIVE_INFINITY
    writer.send(`SET k ${'x'.repeat(0.6 * budget)}`)
    it.world.runUntil(() => endOf(member) > commit.offset + budget / 2)
    large.send(`SET other ${'x'.repeat(0.3 * budget)}`)
    it.world.run(2)
    const before = endOf(primary)
    link.acknowledge = acknowledge
    link.acknowledge()
    // Its twenty packets take about 2 ms.
    it.world.run(5)
    expect(writer.replies).toEqual(['+OK'])
    expect(endOf(primary), 'the request waits for the next turn').toBeGreaterThan(before)
  })

  test('takes no ACK from within another request', () => {
    const made = pair()
    const { it, primary, member, writer } = made
    const { link } = member.node.replication
    turnsFor(3, made)
    link.send(Buffer.from('*2\r\n$4\r\nECHO\r\n$10000\r\n'))
    it.world.run(1)
    writer.send('SET k w')
    it.world.run(20)
    expect(endOf(member)).toBe(endOf(primary))
    expect(writer.replies, 'a part of a request counts as an ACK').toEqual([])
  })

  test.each([
    ['before its file with quorum writes', 'receipt', true],
    ['after its file without them', 'no', false],
  ])('sends a write to the replicas %s', (_, mode, isSentFirst) => {
    const it = new Trio(`quorum-writes ${mode}`)
    const [primary] = it.servers
    const { replication, server } = primary.node
    const { world } = replication.wiring
    const { send } = world
    const written: boolean[] = []
    world.send = (transport, bytes) => {
      written.push(server.confirmation.file.progress!.written === endOf(primary))
      send.call(world, transport, bytes)
    }
    it.demand(primary, 'SET k v')
    expect(written, 'whether the file had the write').toEqual([!isSentFirst, !isSentFirst])
  })
})
