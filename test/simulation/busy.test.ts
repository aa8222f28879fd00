/* A server that works on a long command is waited for; one that is frozen, cut off or busy for too long is not. */
import { describe, expect, test, vi } from 'vitest'
import { observe } from '../../sentinel/info/health.ts'
import { clusterVerdict } from '../../server/control/cluster-verdict.ts'
import { servingOf } from '../../shared/health/checkup.ts'
import { deploymentVerdict } from '../../shared/health/deployment.ts'
import { parseInfo } from '../../shared/health/fields.ts'
import { withRepeats } from '../support/suite.ts'
import { formed } from './cluster/formed.ts'
import { Scene } from './cluster-quorum/scene.ts'
import { Deployment } from './quorum/deployment.ts'
import { infoAt } from './quorum/status.ts'
import { Trio } from './quorum/trio.ts'
import { busyPlanOf, disturbance } from './scenarios/long-commands.ts'
import { type AnyPlan, runPlan } from './scenarios/run-plan.ts'
import { VirtualClient } from './world/client.ts'
import type { Machine } from './world/machine.ts'
import { SENTINEL_PORT, type SentinelMachine } from './world/sentinel-machine.ts'
import { longKey } from './world/work.ts'
import type { World } from './world/world.ts'

const TIMEOUT_MS = 1000
const LIMIT_MS = 8000
const LONG_MS = 6000
const LIMIT = `busy-limit ${LIMIT_MS}`
const MIN_REPLICAS = 'min-replicas-to-write 1 min-replicas-max-lag 2'

interface Stage {
  readonly world: World
  readonly hosts: string[]
  readonly servers: Machine[]
  readonly primary: Machine
  readonly replicas: Machine[]
  readonly sentinel?: SentinelMachine
  /** Of keys that the primary has. */
  readonly tag: string
}

function withSentinels(mode: 'no' | 'receipt', ...directives: string[]): Stage {
  const setup = {
    servers: 3,
    sentinels: 3,
    downAfterMs: TIMEOUT_MS,
    directives: [LIMIT, ...directives],
    lastNeverPromoted: false,
  }
  const deployment = new Deployment(1, setup, {
    mode,
    late: false,
    leaseMs: 1000,
    timeoutMs: 2000,
    priorities: [],
  })
  const { servers, world } = deployment
  for (const host of deployment.hosts) deployment.bootIn(host, 0)
  world.run(3000)
  const hosts = deployment.hosts.map(({ host }) => host)
  const sentinel = deployment.sentinels[0]!
  return { world, hosts, servers, sentinel, primary: servers[0]!, replicas: servers.slice(1), tag: 'a' }
}

function unwatched(): Stage {
  const { servers, world } = new Trio('', 2)
  world.run(1000)
  return { world, hosts: [], servers, primary: servers[0]!, replicas: servers.slice(1), tag: 'a' }
}

function inCluster(mode: 'no' | 'receipt', ...more: string[]): Stage {
  const directives = ['quorum-writes receipt', LIMIT, ...more]
  const { world, servers, keys } =
    mode === 'no'
      ? formed({ nodeTimeoutMs: TIMEOUT_MS, directives: [LIMIT, ...more] }).shards
      : new Scene(3, directives)
  world.run(1000)
  const replicas = servers.filter((_, i) => i > 0 && i % 3 === 0)
  return {
    world,
    hosts: servers.map(({ host }) => host),
    servers,
    primary: servers[0]!,
    replicas,
    tag: keys[0]!,
  }
}

function send({ world }: Stage, { host }: Machine, ...lines: string[]): VirtualClient {
  const client = new VirtualClient(world, host)
  for (const line of lines) client.send(line)
  return client
}

function msUntilReplaced({ world, replicas }: Stage): number {
  const start = world.time.now
  world.runUntil(() => replicas.some(({ node }) => !node.replication.isReplica()), 30_000)
  return world.time.now - start
}

/** The problems on the page of a sentinel, or of a node in another shard. */
function shown({ sentinel, servers }: Stage): string[] {
  const infoOf = ({ host }: { host: string }) => {
    const server = servers.find(each => each.host === host)!
    return server.isPaused ? new Error('It does not answer.') : parseInfo(infoAt(server))
  }
  const ofSentinel = ({ host: where, state }: SentinelMachine) =>
    deploymentVerdict(
      observe(state, [...state.masters.values()][0]!, {
        where,
        info: {},
        now: 0,
        infoOf,
      }),
    )
  const { problems } = sentinel
    ? ofSentinel(sentinel)
    : clusterVerdict(servers[1]!.node.cluster!, ({ ip }) => infoOf({ host: ip }))
  return problems.map(({ severity, code }) => `${severity} ${code}`)
}

/** A write of 20 s, with other writes before, during and after its run on the replicas. */
function expectNoTimeout(stage: Stage): void {
  const { world, primary, replicas, servers, tag } = stage
  for (const server of servers) send(stage, server, `CONFIG SET ${MIN_REPLICAS} repl-ping-replica-period 1`)
  world.run(2000)
  for (const server of servers) send(stage, server, 'CONFIG SET repl-timeout 3 timeout 3 busy-limit 30000')
  world.run(500)
  const start = world.trace.length
  const links = replicas.map(({ node }) => node.replication.link.client)
  const clients = [send(stage, primary, `LPUSH ${longKey(tag, 20_000)} x`)]
  for (let second = 0; second < 42; second++) {
    const waiting = clients.filter(({ replies }) => replies.length === 0)
    world.run(1000)
    expect(waiting.filter(({ isClosed }) => isClosed)).toHaveLength(0)
    clients.push(send(stage, primary, `RPUSH {${tag}}other x`))
    if (!primary.isPaused && second > 20)
      expect(servingOf(primary.node.health.checkup(null, 0, []))).toMatchObject({ ready: true })
  }
  world.run(5000)
  expect(clients.map(({ replies }) => replies[0]).filter(reply => reply?.[0] !== ':')).toEqual([])
  expect(clients.every(({ isClosed }) => isClosed)).toBe(true)
  expect(replicas.every(({ node }, at) => node.replication.link.client === links[at])).toBe(true)
  expect(disturbance(world.trace.slice(start), servers)).toBe(null)
}

type Begin = (...directives: string[]) => Stage

const STAGES: [string, Begin][] = [
  ['sentinels', (...more) => withSentinels('no', ...more)],
  ['sentinels and quorum writes', (...more) => withSentinels('receipt', ...more)],
  ['a cluster', (...more) => inCluster('no', ...more)],
  ['a cluster with quorum writes', (...more) => inCluster('receipt', ...more)],
]

function testStage(_: string, begin: Begin): void {
  test('a long write, read and SAVE are answered, and so is everybody who has waited', {
    tags: 'release',
  }, () => {
    const stage = begin()
    const { world, primary, replicas, servers, tag } = stage
    const start = world.trace.length
    const key = longKey(tag, LONG_MS)
    primary.saveMs = LONG_MS / 2
    for (const [line, reply] of [
      [`LPUSH ${key} x`, ':1'],
      [`LLEN ${key}`, ':1'],
      ['SAVE', '+OK'],
    ] as const) {
      const long = send(stage, primary, line)
      const others: VirtualClient[] = []
      for (let ms = 0; ms < 2 * LONG_MS; ms += 1500) {
        world.run(1500)
        others.push(send(stage, primary, `RPUSH {${tag}}other x`))
        if (primary.node.cluster === null) others.push(send(stage, replicas[0]!, `EXISTS ${key}`))
      }
      world.run(1000)
      expect(long.replies).toEqual([reply])
      expect(others.map(({ replies }) => replies[0]?.[0]).filter(type => type !== ':')).toEqual([])
    }
    expect(disturbance(world.trace.slice(start), servers)).toBe(null)
  })

  test('min-replicas-max-lag, repl-timeout and timeout stand still', { tags: 'release' }, () =>
    expectNoTimeout(begin()),
  )

  test('a change of the shared settings waits for a busy primary', { tags: 'release' }, () => {
    const stage = begin('shared-config yes', 'busy-limit 30000')
    send(stage, stage.primary, `LLEN ${longKey(stage.tag, 20_000)}`)
    stage.world.run(100)
    const operator = send(stage, stage.replicas[0]!, 'CONFIG SET slowlog-max-len 7')
    stage.world.run(22_000)
    expect(operator.replies).toEqual(['+OK'])
  })

  test.each<[string, (stage: Stage) => void]>([
    ['freezes', ({ primary }) => primary.pause(60_000)],
    ['loses its power', ({ primary }) => primary.losePower()],
    [
      'is cut off',
      ({ hosts, primary, world }) => {
        for (const host of hosts) world.network.cut(primary.host, host)
      },
    ],
  ])(
    'a primary that %s in a long command is replaced as soon as an idle one',
    { tags: 'release' },
    (_, strike) => {
      const [idle, busy] = [begin(), begin()]
      send(busy, busy.primary, `LLEN ${longKey(busy.tag, LONG_MS)}`)
      busy.world.run(3 * TIMEOUT_MS)
      strike(idle)
      strike(busy)
      const usualMs = msUntilReplaced(idle)
      const ms = msUntilReplaced(busy)
      expect(ms).toBeGreaterThan(TIMEOUT_MS / 2)
      // A tick of the bus.
      expect(ms).toBeLessThan(usualMs + 100)
    },
  )

  test('the verdict names the servers that are busy, and takes none for lost', () => {
    const stage = begin()
    const { world, primary, replicas, tag } = stage
    send(stage, primary, `LPUSH ${longKey(tag, LONG_MS)} x`)
    world.run(LONG_MS / 2)
    expect(shown(stage)).toEqual(['critical long-command'])
    world.run(LONG_MS)
    const stalls = primary.node.quorum.governs ? ['critical writes-stalled'] : []
    expect(shown(stage)).toEqual([...stalls, ...replicas.map(() => 'warning long-command')])
    world.run(LONG_MS)
    expect(shown(stage)).toEqual([])
  })

  test('CLIENT PAUSE WRITE replaces nobody, and holds writes and messages', () => {
    const stage = begin()
    const { world, primary, servers, tag } = stage
    const start = world.trace.length
    send(stage, primary, 'CONFIG SET repl-ping-replica-period 60', `CLIENT PAUSE ${LONG_MS} WRITE`)
    world.run(100)
    const { end } = primary.node.server.replicationLog
    const clients = [`RPUSH {${tag}}k x`, 'PUBLISH news x'].map(line => send(stage, primary, line))
    world.run(LONG_MS - 500)
    expect(clients.flatMap(({ replies }) => replies)).toEqual([])
    expect(primary.node.server.replicationLog.end).toBe(end)
    world.run(1000)
    expect(clients.flatMap(({ replies }) => replies)).toEqual([':1', ':0'])
    expect(disturbance(world.trace.slice(start), servers)).toBe(null)
  })

  test('a primary that stays busy past the limit is replaced', { tags: 'release' }, () => {
    const stage = begin()
    send(stage, stage.primary, `LLEN ${longKey(stage.tag, 60_000)}`)
    const ms = msUntilReplaced(stage)
    expect(ms).toBeGreaterThan(LIMIT_MS)
    expect(ms).toBeLessThan(LIMIT_MS + 3 * TIMEOUT_MS)
  })
}

withRepeats(describe, [STAGES[0], STAGES[3]], [STAGES[1], STAGES[2]])('with %s', testStage)

test('a replica that has applied a long write does not suspect the primary that it had waited for', () => {
  // With two shards, that would put it in a minority.
  const { keys, servers, world } = new Scene(2, ['quorum-writes receipt'])
  world.run(1000)
  const start = world.trace.length
  const client = new VirtualClient(world, servers[0].host)
  for (let times = 0; times < 3; times++, world.run(2 * LONG_MS + 1000))
    client.send(`LPUSH ${longKey(keys[0], LONG_MS)} x`)
  expect(client.replies).toEqual([':1', ':2', ':3'])
  expect(disturbance(world.trace.slice(start), servers)).toBe(null)
})

test('the timeouts stand still without sentinels too', () => expectNoTimeout(unwatched()))

test.each<[string, (stage: Stage) => void]>([
  ['is frozen', ({ primary }) => primary.pause(3900)],
  ['is busy now and then', stage => send(stage, stage.primary, `LLEN ${longKey('a', 500)}`)],
])('min-replicas-max-lag runs for a primary without replicas that %s', (_, strike) => {
  const stage = unwatched()
  const client = send(stage, stage.primary, `CONFIG SET ${MIN_REPLICAS}`)
  stage.replicas[0]!.losePower()
  for (let times = 0; times < 4; times++, stage.world.run(1000)) strike(stage)
  client.send('SET k v')
  stage.world.runUntil(() => client.replies.length === 2)
  expect(client.replies[1]).toMatch(/^-NOREPLICAS/)
})

test.each([
  ['has a replica', /^\+OK/],
  ['is cut off', /^-NOREPLICAS/],
])('min-replicas-max-lag with one long command after another, on a primary that %s', (how, reply) => {
  const stage = unwatched()
  const { primary, replicas, world } = stage
  const client = send(stage, primary, `CONFIG SET ${MIN_REPLICAS}`)
  if (how === 'is cut off') world.network.cut(replicas[0]!.host, primary.host)
  for (let times = 1; times <= 8; times++) {
    client.send(`LPUSH ${longKey('a', 3000)} x`)
    client.send('SET k v')
    world.runUntil(() => client.replies.length > 2 * times)
    if (times > 3) expect(client.replies.at(-1)).toMatch(reply)
  }
})

test('busy members do not keep a leader that is cut off from them', () => {
  const stage = withSentinels('receipt')
  const { primary, replicas, world } = stage
  for (const { host } of replicas) world.network.cut(host, primary.host)
  send(stage, replicas[0]!, `LLEN ${longKey('a', LONG_MS)}`)
  const writer = send(stage, primary, 'RPUSH k x')
  world.run(2500)
  expect(writer.isClosed).toBe(true)
})

test.each(['no', 'receipt'] as const)(
  'sentinels that do not let it in hear it from its replicas: %s',
  mode => {
    const stage = withSentinels(mode)
    const { primary, servers, world } = stage
    for (const host of stage.hosts.slice(servers.length)) {
      const operator = new VirtualClient(world, host, SENTINEL_PORT)
      operator.send('ACL SETUSER default >other')
      operator.send('SENTINEL CONFIG SET sentinel-pass other')
    }
    world.run(500)
    const start = world.trace.length
    const long = send(stage, primary, `LLEN ${longKey('a', LONG_MS)}`)
    world.run(LONG_MS + 500)
    expect(long.replies).toEqual([':0'])
    expect(disturbance(world.trace.slice(start), servers)).toBe(null)
    expect(primary.log.filter(line => /has refused the signal .*NOAUTH/.test(line))).toHaveLength(3)
  },
)

test('only a member may say that it is busy', () => {
  const stage = withSentinels('receipt', 'user backup on >secret +replconf +sync')
  const { primary, replicas, world } = stage
  const client = send(stage, primary, 'AUTH backup secret', `REPLCONF BUSY ${replicas[0]!.node.server.runId}`)
  world.run(10)
  expect(client.replies).toEqual(['+OK', expect.stringMatching(/^-NOPERM REPLCONF BUSY is only for/)])
})

test.each([1, 4])(
  'without the signal, a plan like that of seed %i breaks the rule calm',
  { tags: 'release' },
  async seed => {
    const plan = busyPlanOf(seed)
    const setup = {
      ...plan.setup,
      nodeTimeoutMs: 500,
      directives: [...plan.setup.directives, 'busy-limit 0'],
    }
    const faults = [{ atMs: 100, kind: 'long commands', ms: 1500, dice: 1 }]
    expect((await runPlan({ ...plan, setup, faults } as AnyPlan)).broken).toEqual(['calm'])
  },
)

test('stalls that follow each other share one connection to a watcher, which ends after them', () => {
  const stage = withSentinels('receipt')
  const { primary, world } = stage
  const dial = vi.spyOn(world.network, 'dial')
  const sockets = () =>
    [...world.network.sockets].filter(({ life }) => life.host === stage.sentinel.host).length
  const before = sockets()
  for (let i = 0; i < 4; i++) {
    send(stage, primary, `LLEN ${longKey('a', 900)}`)
    world.run(2000)
  }
  expect(
    dial.mock.calls.filter(([{ host }, to]) => host === primary.host && to === stage.sentinel.host).length,
  ).toBe(1)
  world.run(15_000)
  expect(sockets()).toBe(before)
})
