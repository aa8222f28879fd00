/* Faults between the moment at which a leader completes a new set, and that at which all founders know it. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { chooseSurvivor } from '../../../cli/jobs/failover/accept-loss.ts'
import { Founder } from '../../../server/quorum/automatic/founder.ts'
import { parseInfo } from '../../../shared/health/fields.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { infoAt } from './status.ts'
import { Trio } from './trio.ts'

const LONG = 'x'.repeat(1000)
const AS_REPLICA = 'replicaof 10.0.1.1 6379'

function restart(it: Trio, server: Machine, role: string): void {
  server.kill()
  server.disk.install(PROCESS.configFile, `protected-mode no\nappendonly yes\n${role}\n`)
  server.boot()
  it.world.runUntil(() => server.isReady)
}

function writeAlone(it: Trio, server: Machine): void {
  for (const line of ['CONFIG SET quorum-writes no', `SET own ${LONG}`])
    expect(it.ask(server, line)).toBe('+OK')
}

const WAYS: Record<string, (it: Trio, founder: Machine) => void> = {
  'is promoted': (it, founder) => {
    it.ask(founder, 'REPLICAOF NO ONE')
    it.ask(founder, `PUBLISH __sentinel__:hello ${LONG}`)
    expect(founder.node.server.replicationLog.end).toBeGreaterThan(LONG.length)
  },
  'is restarted and promoted': (it, founder) => {
    restart(it, founder, AS_REPLICA)
    it.ask(founder, 'REPLICAOF NO ONE')
    writeAlone(it, founder)
  },
  'is restarted as a primary': (it, founder) => {
    restart(it, founder, '')
    writeAlone(it, founder)
  },
  'is restarted as a primary before and after a rewrite': (it, founder) => {
    restart(it, founder, '')
    it.ask(founder, 'BGREWRITEAOF')
    it.world.run(500)
    restart(it, founder, '')
  },
  'is promoted, writes, and is killed at once': (it, founder) => {
    it.ask(founder, 'REPLICAOF NO ONE')
    writeAlone(it, founder)
    restart(it, founder, AS_REPLICA)
  },
}

const setOf = (server: Machine) => server.node.quorum.core.ctx.state.set
const statesOf = (it: Trio) => it.servers.map(server => it.info(server, 'state'))

/** The first server has completed a set of three. The second hears of that, and the third is cut off. */
function foundedUnheard(): Trio {
  const it = new Trio('')
  const [a, b, c] = it.servers
  expect(it.ask(a, 'SET early 1')).toBe('+OK')
  for (const server of [b, c, a]) it.ask(server, 'CONFIG SET quorum-writes receipt')
  for (let i = 0; i < 10_000 && setOf(a)?.founding !== false; i++) it.world.run(0.5)
  it.isolate(c)
  it.until(b, 'state', 'follower')
  it.world.run(100)
  return it
}

describe('a set that a founder has not heard of', () => {
  test('serves nobody until it has, under any leader', () => {
    const it = foundedUnheard()
    const [a, b] = it.servers
    expect(it.ask(a, 'INCR early')).toMatch(/^-NOREPLICAS .*have not joined/)
    it.ask(b, 'REPLICAOF NO ONE')
    it.until(b, 'state', 'forming')
    expect(it.ask(b, 'INCR early')).toMatch(/^-NOREPLICAS/)
    it.world.network.heal()
    it.until(b, 'state', 'leader')
    expect(it.ask(b, 'INCR early')).toBe(':2')
  })

  test('gives way to one that this founder makes with two other servers', () => {
    const it = foundedUnheard()
    const [a, b, c] = it.servers
    it.ask(c, 'REPLICAOF NO ONE')
    for (let i = 0; i < 2; i++) it.add(`replicaof ${c.host} 6379\n`)
    it.until(c, 'state', 'leader')
    expect(it.ask(c, 'INCR early')).toBe(':2')
    expect(it.ask(a, 'INCR early')).toMatch(/^-NOREPLICAS/)
    it.world.network.heal()
    for (const server of [a, b]) it.ask(server, `REPLICAOF ${c.host} 6379`)
    it.until(c, 'members', '5')
    expect(it.ask(a, 'GET early')).toBe('$1\r\n2')
  })

  test.each(Object.entries(WAYS))('is abandoned if that one %s', (_, stray) => {
    const it = foundedUnheard()
    const [a, , c] = it.servers
    const { id } = setOf(a)
    stray(it, c)
    it.world.network.heal()
    it.world.run(3000)
    expect(it.servers.map(server => setOf(server).id)).not.toContain(id)
    it.ask(c, `REPLICAOF ${a.host} 6379`)
    it.until(a, 'state', 'leader')
    expect(it.ask(a, 'INCR early')).toBe(':2')
  })

  test.each<[string, (it: Trio) => unknown]>([
    ['a new server', it => it.add()],
    ['a lower minimum', it => it.ask(it.servers[0], 'CONFIG SET quorum-min-servers 2')],
    ['the mode switched off', it => it.ask(it.servers[0], 'CONFIG SET quorum-writes no')],
    ['an accepted loss', it => it.ask(it.servers[0], 'QUORUM ACCEPT-LOSS')],
  ])('does without it after %s', (_, remedy) => {
    const it = foundedUnheard()
    it.servers[2].kill()
    remedy(it)
    it.world.run(15_000)
    expect(it.ask(it.servers[0], 'INCR early')).toBe(':2')
  })

  test('is forming for the tools, which accept a loss on its leader', () => {
    const [a, b] = foundedUnheard().servers
    const servers = [b, a].map(server => ({
      address: server.host,
      info: parseInfo(infoAt(server, 'replication', 'quorum')),
    }))
    expect(summarizeSyncSet(servers)).toMatchObject({ state: 'forming', leader: null })
    expect(chooseSurvivor('m', servers, [], null).where).toBe(a.host)
  })
})

test('sentinels replace a founder that is gone with a set which only they have heard of', () => {
  const it = new Trio('')
  const [a, b, c] = it.servers
  const config = `sentinel monitor m ${a.host} 6379 1\nsentinel down-after-milliseconds m 5000\n`
  new SentinelMachine(it.world, '10.0.2.1', config).boot()
  it.ask(c, 'CONFIG SET replica-priority 0')
  expect(it.ask(a, 'SET early 1')).toBe('+OK')
  it.world.run(1500)
  for (const server of [b, c, a]) it.ask(server, 'CONFIG SET quorum-writes receipt')
  for (let i = 0; i < 10_000 && setOf(a)?.founding !== false; i++) it.world.run(0.5)
  it.isolate(a)
  it.world.run(3000)
  expect(it.servers.map(server => it.info(server, 'generation'))).toEqual(['1', '0', '0'])
  a.losePower()
  it.until(b, 'state', 'forming')
  it.add(`replicaof ${b.host} 6379\n`)
  it.until(b, 'state', 'leader')
  expect(it.ask(b, 'INCR early')).toBe(':2')
})

test('a new set does not give way to one that was abandoned after its call', () => {
  const it = foundedUnheard()
  const [a, b, c] = it.servers
  for (const server of [b, c]) {
    server.kill()
    it.wipe(server)
    restart(it, server, server === b ? '' : `replicaof ${b.host} 6379`)
  }
  it.world.network.heal()
  it.world.runUntil(() => b.node.quorum.rivals.isCalled)
  a.kill()
  it.add(`replicaof ${b.host} 6379\n`)
  it.world.run(6000)
  it.ask(b, 'CONFIG SET quorum-writes receipt')
  it.world.run(1000)
  expect(it.ask(b, 'INCR n'), 'the new set serves').toBe(':1')
})

test('a replica of an unfinished founding follows its restarted primary', () => {
  const it = new Trio('')
  const [a, b, c] = it.servers
  c.losePower()
  it.ask(a, 'CONFIG SET quorum-writes receipt')
  it.world.run(500)
  expect(setOf(b).founding).toBe(true)
  it.restart(a)
  it.world.run(5000)
  expect(b.node.replication.linkUp(), 'the replica has its link').toBe(true)
})

test('a planned failover that meets the end of the founding is an election', () => {
  const it = new Trio('')
  const [a, b] = it.servers
  const operator = it.connect(a)
  a.disk.syncMs = 50
  it.when(a, 'of the provisional sync set', () => operator.send(`FAILOVER TO ${b.host} 6379`))
  it.ask(a, 'CONFIG SET quorum-writes receipt')
  it.world.run(8000)
  expect(operator.replies).toEqual(['+OK'])
  expect(statesOf(it), 'the states after the failover').toEqual(['follower', 'leader', 'follower'])
})

test('a set that its leader cannot save serves nobody until it can', () => {
  const it = new Trio('')
  const [a] = it.servers
  const { file, world } = a.node.quorum
  const write = file.write.bind(file)
  file.write = (state, done) => (state.set.founding ? write(state, done) : world.after(1, () => done('full')))
  it.ask(a, 'CONFIG SET quorum-writes receipt')
  expect(it.ask(a, 'SET k 1')).toMatch(/^-NOREPLICAS .*cannot be written/)
  file.write = write
  it.until(a, 'state', 'leader')
})

test('a set outlives its leader from the moment at which that serves', () => {
  const it = foundedUnheard()
  const [a, b] = it.servers
  it.world.network.heal()
  for (let i = 0; i < 100_000 && a.node.quorum.state !== 'leader'; i++) it.world.run(0.05)
  it.isolate(a)
  a.losePower()
  it.ask(b, 'REPLICAOF NO ONE')
  it.until(b, 'state', 'leader')
  expect(it.ask(b, 'INCR early')).toBe(':2')
})

describe('where the members answer as 0.3 does, and the set serves at once', () => {
  test.each(Object.entries(WAYS))('a confirmed write outlasts a founder that %s', (_, stray) => {
    const spy = vi.spyOn(Founder.prototype, 'declines').mockReturnValue(undefined)
    onTestFinished(() => spy.mockRestore())
    const it = foundedUnheard()
    const [a, b, c] = it.servers
    expect(it.ask(a, 'SET kept 1')).toBe('+OK')
    a.kill()
    stray(it, c)
    it.world.network.heal()
    it.ask(b, 'REPLICAOF NO ONE')
    it.world.run(3000)
    a.boot()
    it.world.run(5000)
    expect(statesOf(it).sort()).toEqual(['follower', 'follower', 'leader'])
    expect(it.ask(b, 'GET kept')).toBe('$1\r\n1')
  })
})
