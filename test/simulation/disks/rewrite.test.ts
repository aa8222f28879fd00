/* The switch to the next incremental file, for which writes wait. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'

const SYNC_MS = 200

/** A rewrite has begun, with a write that is not synced yet. */
function switching(prepare = _server => {}) {
  const it = new Trio('appendfsync no', 1)
  const [server] = it.servers
  server.disk.syncMs = SYNC_MS
  it.ask(server, 'INCR n')
  prepare(server)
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

test.each([1.5, 2, 2.5, 3.5])('loses no synced write with the power after %d syncs', syncs => {
  const { it, server } = switching()
  it.world.run(syncs * SYNC_MS)
  server.losePower()
  restart(it, server)
  expect(it.ask(server, 'INCR n')).toBe(':2')
})

test('leaves the manifest alone until the old file is synced', () => {
  let goOn = () => {}
  const { it, server } = switching(({ node }) => {
    const { file } = node.persistence.aof.writer
    const sync = file.sync.bind(file)
    file.sync = done => {
      goOn = () => sync(done)
    }
  })
  const parts = () => server.node.persistence.aof.files.onDisk().incremental.map(({ seq }) => seq)
  it.world.run(5 * SYNC_MS)
  expect(parts()).toEqual([1])
  goOn()
  it.world.run(1.5 * SYNC_MS)
  expect(parts()).toEqual([1, 2])
})

test('writes the manifest again if only its draft has failed', () => {
  const { it, server } = switching(({ disk }) => {
    disk.room = 0
  })
  const { files, writer } = server.node.persistence.aof
  expect(files.drafted.file.error).toMatch('No space')
  server.disk.room = Number.POSITIVE_INFINITY
  it.world.run(3.5 * SYNC_MS)
  expect([writer.turning, it.ask(server, 'INCR n')]).toEqual([false, ':2'])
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
