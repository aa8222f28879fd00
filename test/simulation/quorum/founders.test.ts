/* Faults between the moment at which a primary founds a sync set, and that at which its voters know it. */
import { expect, test } from 'vitest'
import { Trio } from './trio.ts'

/** Recorded servers with a key, whose quorum writes are off. */
function asynchronous(): Trio {
  const it = new Trio('')
  it.record()
  it.demand(it.servers[0], 'SET early 1')
  return it
}

test('sentinels replace a founder that is gone with a set which only they have heard of', () => {
  const it = asynchronous()
  const [a, b, c] = it.servers
  it.watch(5000)
  it.ask(c, 'CONFIG SET replica-priority 0')
  for (const server of [b, c]) it.demand(server, 'CONFIG SET quorum-writes receipt')
  it.when(a, 'elected as the leader', () => it.isolate(a))
  it.connect(a).send('CONFIG SET quorum-writes receipt')
  it.world.run(3000)
  expect(it.servers.map(server => it.info(server, 'generation'))).toEqual(['1', '0', '0'])
  a.losePower()
  it.world.run(30_000)
  expect(it.info(b, 'state'), 'the successor').toBe('forming')
  expect([it.ask(b, 'QUORUM ACCEPT-LOSS'), it.ask(b, 'INCR early')]).toEqual(['+OK', ':2'])
})

test('a set that its leader cannot save serves nobody until it can', () => {
  const it = asynchronous()
  const [a] = it.servers
  const { file, world } = a.node.quorum
  const write = file.write.bind(file)
  file.write = (state, done) => (state.set === null ? write(state, done) : world.after(1, () => done('full')))
  it.ask(a, 'CONFIG SET quorum-writes receipt')
  expect(it.ask(a, 'SET k 1'), 'the write').toMatch(/^-NOREPLICAS .*cannot be written/)
  file.write = write
  it.until(a, 'state', 'leader')
})

test('a set outlives its leader from the moment at which that serves', () => {
  const it = asynchronous()
  const [a, b] = it.servers
  it.connect(a).send('CONFIG SET quorum-writes receipt')
  for (let i = 0; i < 100_000 && a.node.quorum.state !== 'leader'; i++) it.world.run(0.05)
  it.isolate(a)
  a.losePower()
  it.elect(b)
  expect(it.ask(b, 'INCR early')).toBe(':2')
})
