/* The switch to the next incremental file, for which writes wait. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'

const SYNC_MS = 200

/** A rewrite has begun, with a write that is not synced yet. */
function switching() {
  const it = new Trio('appendfsync no', 1)
  const [server] = it.servers
  server.disk.syncMs = SYNC_MS
  it.ask(server, 'INCR n')
  it.ask(server, 'BGREWRITEAOF')
  it.world.run(20)
  return { it, server }
}

function restart(it, server): void {
  server.disk.repair()
  server.boot()
  it.world.runUntil(() => server.isReady)
}

test('takes the time of two syncs', () => {
  const { it, server } = switching()
  const { writer } = server.node.persistence.aof
  it.world.run(1.5 * SYNC_MS)
  expect(writer.turning).toBe(true)
  it.world.run(SYNC_MS)
  expect(writer.turning).toBe(false)
})

test.each([0.5, 1, 1.5, 2, 2.5])('loses nothing in a kill after %d syncs', syncs => {
  const { it, server } = switching()
  it.world.run(syncs * SYNC_MS)
  server.kill()
  restart(it, server)
  expect(it.ask(server, 'INCR n')).toBe(':2')
})

test('is repeated after its syncs have failed', () => {
  const { it, server } = switching()
  server.disk.failsSyncs = true
  it.world.run(3000)
  expect(it.ask(server, 'INCR n')).toMatch(/^-MISCONF/)
  server.disk.failsSyncs = false
  it.world.run(10_000)
  expect(it.ask(server, 'INCR n')).toBe(':2')
  server.kill()
  restart(it, server)
  expect(it.ask(server, 'INCR n')).toBe(':3')
})
