/* A founder becomes a primary before it hears of the finished set. It votes, but not with its own log. */
import { expect, test } from 'vitest'
import { PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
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

/** The first two servers confirm a write, and the first dies. The third has not heard of the complete set. */
function foundedUnheard(): Trio {
  const it = new Trio('')
  const [a, b, c] = it.servers
  for (const server of [b, c, a]) it.ask(server, 'CONFIG SET quorum-writes receipt')
  for (let i = 0; i < 10_000 && a.node.quorum.core.ctx.state.set?.founding !== false; i++) it.world.run(0.5)
  it.isolate(c)
  it.until(a, 'state', 'leader')
  expect(it.ask(a, 'SET kept 1')).toBe('+OK')
  a.losePower()
  return it
}

test.each(Object.entries(WAYS))('a confirmed write outlasts a founder that %s', (_, stray) => {
  const it = foundedUnheard()
  const [, b, c] = it.servers
  stray(it, c)
  it.world.network.heal()
  it.ask(b, 'REPLICAOF NO ONE')
  it.world.run(5000)
  expect([b, c].map(server => it.info(server, 'state')).sort()).toEqual(['follower', 'leader'])
  expect(it.ask(b, 'GET kept')).toBe('$1\r\n1')
})

test('such a founder is not intact for a candidate that ignores where it left', () => {
  const it = foundedUnheard()
  const [, b, c] = it.servers
  WAYS['is promoted'](it, c)
  const { self, state } = b.node.quorum.core.ctx
  const reply = it.ask(c, `REPLCONF QUORUM ${JSON.stringify({ kind: 'probe', from: self, set: state.set })}`)!
  expect(JSON.parse(reply.slice(reply.indexOf('{')))).toMatchObject({
    intact: false,
    leftAt: expect.any(Number),
  })
})
