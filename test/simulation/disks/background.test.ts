/* Work that a server begins by itself does not stop it, at whichever call its disk hangs. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'

test.each([
  ['the snapshot of a backup', 'backup-to s3://bucket\nbackup-snapshot-interval 1s'],
  ['a save point', 'save 1 1'],
])('%s', (_, config) => {
  const trio = new Trio(`appendonly no\n${config}`, 1)
  const [server] = trio.servers
  const { disk } = server!
  // As with a log that is not on this disk.
  Object.assign(server!.node.server.logger, { notice() {}, warning() {} })
  let calls = 0
  const stops = disk.stops.bind(disk)
  // The disk hangs again after each single call.
  disk.stops = kind => {
    const isStopped = stops(kind)
    disk.hangs = 'yes'
    calls += Number(!isStopped)
    return isStopped
  }
  for (let round = 0; round < 100; round++) {
    trio.world.run(200)
    expect(server!.isPaused).toBe(false)
    expect(trio.ask(server!, `SET k ${'x'.repeat(1000)}`)).toBe('+OK')
    disk.repair()
  }
  expect(calls).toBeGreaterThan(20)
})
