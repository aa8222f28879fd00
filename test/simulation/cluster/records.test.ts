/* The tools of a cluster whose nodes have a `deployment-id`, and what the bus makes of the records. */
import { describe, expect, test } from 'vitest'
import { obstaclesIn } from '../../../cli/appliance/observer.ts'
import type { Operation } from '../../../cli/core/operation/operation.ts'
import { addReplica, addShard, create } from '../../../cli/jobs/cluster/grow.ts'
import { type HostChange, planChange } from '../../../cli/jobs/cluster/hosts.ts'
import { adopt, type Role } from '../../../cli/jobs/cluster/records.ts'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { removeNodes } from '../../../cli/jobs/cluster/shrink.ts'
import { readNames } from '../../../cli/jobs/members/names.ts'
import { withRepeats } from '../../support/suite.ts'
import { statusOf } from '../quorum/status.ts'
import { PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { expectWhole } from './formed.ts'
import { idOf, PORT, RECORDED, Shards } from './shards.ts'
import { useTool } from './tool.ts'
import { Writer } from './writer.ts'

const at = ({ host }: Machine) => ({ host, port: PORT })
const CHANGES = /^(DEPLOYMENT|CLUSTER (ADDSLOTS|REPLICATE|FAILOVER|RESET SOFT|FORGET))/

class Scene extends Shards {
  /** The nodes of each shard, its primary first. */
  readonly groups = this.keys.map((_, shard) => this.servers.filter((_, i) => i % this.keys.length === shard))

  /** Without a sync set, only a majority of three primaries can replace one. */
  constructor(mode: string, id = [RECORDED], shards = mode === 'no' ? 3 : 2) {
    const usual = ['appendonly yes', 'save ""', 'repl-diskless-sync-delay 0', `quorum-writes ${mode}`]
    super(1, { shards, servers: 3 * shards, nodeTimeoutMs: 1000, directives: [...usual, ...id] })
  }

  async create(): Promise<this> {
    this.start(...this.servers)
    await this.haltingly(op =>
      create(
        op,
        this.groups.map(group => group.map(at)),
      ),
    )
    return this
  }

  start(...servers: Machine[]): Machine {
    for (const server of servers) server.boot()
    this.world.runUntil(() => servers.every(({ isReady }) => isReady))
    return servers[0]!
  }

  wipe(server: Machine): void {
    server.kill()
    server.replaceDisk(
      ['cluster-enabled yes', 'cluster-node-timeout 1000', ...this.setup.directives].join('\n'),
    )
    this.start(server)
  }

  retire(server: Machine): void {
    server.kill()
    this.servers.splice(this.servers.indexOf(server), 1)
  }

  /** Ends the tool before each change that it has not tried yet, and runs it again. */
  async haltingly(work: (op: Operation) => Promise<unknown>): Promise<void> {
    const tried = new Set<string>()
    const halt = new RangeError('halted')
    for (let isHalted = true; isHalted;) {
      isHalted = false
      this.onRequest = ({ host }, words) => {
        const line = `${words.join(' ')} ${host}`
        if (!isHalted && (!CHANGES.test(line) || tried.has(line))) return
        tried.add(line)
        isHalted = true
        throw halt
      }
      await useTool(this, work).catch(error => isHalted || Promise.reject(error))
      await this.world.pass(isHalted ? 300 : 0)
    }
    this.onRequest = () => {}
  }

  members(verb: HostChange, servers: Machine[], role?: Role): Promise<void> {
    return this.haltingly(async op => {
      const names = readNames(servers.map(({ host }) => host))
      await op.perform(await planChange(op, verb, names, role))
    })
  }

  /** Both by the record and by the sync set, if there is one. */
  expectVoters(voters: Machine[], learners: Machine[] = []): void {
    const primary =
      this.servers.find(
        ({ host }) =>
          host === voters[0]!.node.replication.link.host && voters[0]!.node.replication.isReplica(),
      ) ?? voters[0]!
    const { deployment, quorum } = primary.node
    const ids = (some: Machine[]) => some.map(({ node }) => node.quorum.memberId).sort()
    const listed = (role: Role) =>
      deployment
        .record!.members.filter(each => each.role === role)
        .map(({ id }) => id)
        .sort()
    expect([deployment.state, listed('voter'), listed('learner')]).toEqual([
      'confirmed',
      ids(voters),
      ids(learners),
    ])
    if (quorum.state !== 'off') expect(statusOf(primary).members.toSorted()).toEqual(ids(voters))
  }

  /** Kills the primary of the first shard, and starts it again when it is replaced. */
  successor(): Machine {
    const former = this.owner(this.keys[0]!)!
    former.kill()
    this.until(() => this.owner(this.keys[0]!) !== undefined)
    former.boot()
    this.world.run(500)
    this.settle()
    return this.owner(this.keys[0]!)!
  }
}

withRepeats(
  describe,
  ['receipt'],
  ['no'],
)('with quorum-writes %s', mode => {
  test('a primary, alive and then dead, is replaced under writes', { tags: 'release' }, async () => {
    const it = await new Scene(mode).create()
    for (const group of it.groups) it.expectVoters(group)
    const writer = new Writer(it, it.keys[0]!, 100)
    let voters = it.groups[0]!
    for (const [round, fresh] of [it.addServer(), it.addServer()].entries()) {
      const old = it.owner(writer.key)!
      if (round === 1) old.kill()
      await it.members('replace', [old, it.start(fresh)])
      if (round === 0) expect(old.node.deployment.record).toBe(null)
      it.retire(old)
      voters = [...voters.filter(each => each !== old), fresh]
      it.expectVoters(voters)
    }
    it.successor()
    expectWhole(it, writer)
  })

  test('a learner is never elected, and a drained voter last', { tags: 'release' }, async () => {
    const it = await new Scene(mode).create()
    const voters = it.groups[0]!
    const learner = it.start(it.addServer())
    await it.members('add', [learner], 'learner')
    it.expectVoters(voters, [learner])
    expect(it.ask(learner, 'CLUSTER FAILOVER FORCE')).toContain('is no voter')
    // The least ID would win a tie.
    const [drained, ...others] = voters.slice(1).toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1))
    await it.members('drain', [drained!])
    it.world.run(3000)
    expect(others.includes(it.successor())).toBe(true)
    const ids = voters.map(idOf)
    for (const voter of voters) voter.kill()
    it.world.run(6000)
    expect(it.owner(it.keys[0]!)?.host).toBe(undefined)
    await useTool(it, op => recover(op, [idOf(learner)]))
    await useTool(it, op => removeNodes(op, ids))
    it.expectVoters([learner])
    it.demand(learner, `SET ${it.keys[0]} 1`)
  })

  test('shards and replicas come, move and go', { tags: 'release' }, async () => {
    const it = await new Scene(mode).create()
    const [extra, ...third] = [0, 1, 2, 3].map(() => it.start(it.addServer('deployment-id ""')))
    await it.haltingly(op => addShard(op, [...third, extra!].map(at)))
    it.expectVoters([...third, extra!])
    await it.haltingly(op => addReplica(op, at(extra!), idOf(it.servers[0]!)))
    it.expectVoters(third)
    it.expectVoters([...it.groups[0]!, extra!])
    await it.members('remove', [extra!, ...third])
    it.expectVoters(it.groups[0]!)
    for (const server of [extra!, ...third]) {
      server.kill()
      expect(it.start(server).node.deployment.record).toBe(null)
    }
  })

  test('fix takes in an emptied node, and founds an emptied shard only if the loss is accepted', {
    tags: 'release',
  }, async () => {
    const it = await new Scene(mode).create()
    const [first, second] = it.groups as [Machine[], Machine[]]
    it.wipe(first[0]!)
    it.world.run(4000)
    await it.haltingly(op => recover(op, []))
    it.expectVoters(first)
    const lost = idOf(second[0]!)
    for (const server of second) server.kill()
    for (const server of second) it.wipe(server)
    it.world.run(2000)
    await expect(useTool(it, op => recover(op, []))).rejects.toThrow('Nothing was given up')
    await useTool(it, op => recover(op, [lost]))
    it.expectVoters(second)
    it.demand(it.owner(it.keys[1]!)!, `SET ${it.keys[1]} 1`)
  })
})

test('a cluster without an ID is adopted under writes, and then refuses a stranger', {
  tags: 'release',
}, async () => {
  const it = await new Scene('no', []).create()
  const writer = new Writer(it, it.keys[0]!, 30)
  await expect(it.members('drain', [it.servers[0]!])).rejects.toThrow('members found')
  await it.haltingly(op => adopt(op, 'd'))
  for (const group of it.groups) it.expectVoters(group)
  expectWhole(it, writer)
  const stranger = it.start(it.addServer('deployment-id other'))
  await expect(it.members('add', [stranger])).rejects.toThrow('has the deployment-id other')
  await expect(useTool(it, op => addShard(op, [at(stranger)]))).rejects.toThrow('deployment-id other')
})

test('"holdfast up" does not wait for the record of a sync set that was founded without one', async () => {
  const it = await new Scene('receipt', [RECORDED], 1).create()
  for (const server of it.servers) server.signal('SIGTERM')
  it.world.runUntil(() => !it.servers.some(({ isRunning }) => isRunning))
  for (const { disk, configText } of it.servers) {
    const { deployment, ...state } = JSON.parse(disk.text('quorum.state'))
    disk.install('/quorum.state', JSON.stringify(state))
    disk.install(PROCESS.configFile, configText.replace(RECORDED, ''))
  }
  it.start(...it.servers)
  it.settle()
  it.world.run(3000)
  expect(it.ask(it.owner(it.keys[0]), 'INFO quorum')).toContain('has no record of its members')
  expect(obstaclesIn(await useTool(it, op => op.cluster()))).toEqual([])
  await useTool(it, op => adopt(op, 'd'))
  it.expectVoters(it.servers)
})

test('a new cluster with quorum writes and without an ID gets one', async () => {
  const it = await new Scene('receipt', ['deployment-id ""']).create()
  for (const group of it.groups) it.expectVoters(group)
  expect(new Set(it.servers.map(({ node }) => node.deployment.id)).size).toBe(1)
})

test('what would cost one shard its majority changes none', { tags: 'release' }, async () => {
  const it = await new Scene('receipt').create()
  const [a, b, , ofB] = it.servers as [Machine, Machine, Machine, Machine]
  await expect(it.members('remove', [a])).rejects.toThrow('would have 2 voters')
  ofB.kill()
  await expect(it.members('drain', [a, b])).rejects.toThrow('no majority')
  expect(a.node.deployment.record!.version).toBe(1)
})

test('a repeated drain is refused once another voter has died', async () => {
  const it = await new Scene('receipt', [RECORDED], 1).create()
  const [, b, c] = it.servers as [Machine, Machine, Machine]
  await it.members('drain', [b])
  await it.members('drain', [b])
  c.kill()
  await expect(it.members('drain', [b])).rejects.toThrow('no majority')
})

test('a replica stays in the shard that lists it, and drops that record when it is moved by hand', {
  tags: 'release',
}, async () => {
  const it = await new Scene('no').create()
  const [[, moved], [b, ...ofB]] = it.groups as [Machine[], Machine[]]
  for (const server of ofB) server.kill()
  it.world.run(9000)
  expect(b!.node.replication.primary.peers.size).toBe(0)
  it.isolate(moved!)
  it.demand(moved!, `CLUSTER REPLICATE ${idOf(b!)}`)
  expect(moved!.node.deployment.record).toBe(null)
  it.world.network.heal()
  it.until(() => moved!.node.replication.linkUp())
  expect(moved!.node.deployment.record).toEqual(b!.node.deployment.record)
  it.start(...ofB)
  it.settle()
  await it.members('add', [moved!])
  it.expectVoters([b!, ...ofB, moved!])
  it.expectVoters(it.groups[0]!.filter(each => each !== moved))
})

test('nodes are listed by the names that they announce, and found by either address', {
  tags: 'release',
}, async () => {
  const it = new Scene('receipt', [RECORDED], 1)
  const [a, , c] = it.servers as [Machine, Machine, Machine]
  for (const [i, server] of it.servers.entries())
    server.replaceDisk(
      ['cluster-enabled yes', `replica-announce-ip node-${i + 1}`, ...it.setup.directives].join('\n'),
    )
  await it.create()
  await it.members('replace', [a, it.start(it.addServer('replica-announce-ip node-4'))])
  expect(c.node.deployment.record!.members.map(({ host }) => host)).toEqual(['node-2', 'node-3', 'node-4'])
})

test('a replica that is being removed keeps its data if its primary stops answering', async () => {
  const it = await new Scene('no', [], 1).create()
  const [primary, ...replicas] = it.servers
  it.demand(primary, 'SET k 1')
  it.world.run(1000)
  it.onRequest = (_, words) => {
    if (words.includes('RESET') && primary.isReady) primary.kill()
  }
  const removal = useTool(it, op => removeNodes(op, replicas.map(idOf)))
  const error = await removal.catch(String)
  expect(replicas.map(({ node }) => node.server.keyspace.keys()).sort()).toEqual([0, 1])
  expect(error).toContain('may have the last copy')
})

test('a newcomer that is promoted by force before it has any data does not count as added', async () => {
  const it = await new Scene('no', [RECORDED], 1).create()
  const voters = [...it.servers]
  const [id, fresh] = [idOf(voters[0]!), it.start(it.addServer())]
  it.onRequest = (server, words) => {
    if (words.includes('REPLICATE')) for (const voter of voters) voter.kill()
    else if (server === fresh && words[0] === 'INFO' && fresh.node.replication.isReplica())
      it.command([fresh, 'CLUSTER FAILOVER TAKEOVER'])
  }
  await expect(useTool(it, op => addReplica(op, at(fresh), id))).rejects.toThrow('is not in the shard of')
})

test('when the address of a lost node joins another shard, an unlisted replica takes its place', async () => {
  const scene = await new Scene('receipt').create()
  const [[primary, kept, lost], [other]] = scene.groups
  const heir = scene.start(scene.addServer())
  const id = idOf(lost)
  lost.kill()
  for (const each of scene.servers)
    if (each !== lost && each !== heir) scene.demand(each, `CLUSTER FORGET ${id}`)
  scene.demand(heir, `CLUSTER MEET ${primary.host} ${PORT}`)
  await scene.world.pass(2000)
  scene.demand(heir, `CLUSTER REPLICATE ${idOf(primary)}`)
  await scene.world.pass(1000)
  scene.wipe(lost)
  await useTool(scene, op => addReplica(op, at(lost), idOf(other)))
  scene.expectVoters([primary, kept, heir])
})
