/* What the servers write into the journal. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'

test('a server that has been a replica since its start records its promotion', () => {
  const it = new Trio('repl-diskless-sync-delay 0\njournal yes', 0)
  it.world.written = { server: [], sentinel: [], proxy: [] }
  const [primary, replica] = [it.add(), it.add()]
  it.world.run(1500)
  it.demand(primary, 'FAILOVER')
  it.world.runUntil(() => !replica.node.replication.isReplica())
  expect(replica.node.server.journal.kept.journal.entries.map(({ text }) => text)).toContainEqual(
    expect.stringContaining('has become the primary in place of 10.0.1.1:6379'),
  )
})
