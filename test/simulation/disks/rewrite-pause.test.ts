/* Large writes to a small data set do not have its append only file rewritten all the time. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'

test.each([
  ['', 1],
  ['auto-aof-rewrite-min-size 64mb', 2],
])('with "%s", 140 MB in a few seconds cause %i rewrites at once, and two in all', (config, count) => {
  const it = new Trio(config, 1)
  const [server] = it.servers
  const rewrites = () => Number(/aof_rewrites:(\d+)/.exec(it.ask(server, 'INFO persistence')!)![1])
  for (let n = 0; n < 14; n++) {
    it.ask(server, "EVAL redis.call('SET','k',string.rep('x',1e7))redis.call('DEL','k') 0")
    it.world.run(300)
  }
  expect(rewrites()).toBe(count)
  it.world.run(11_000)
  expect(rewrites()).toBe(2)
})
