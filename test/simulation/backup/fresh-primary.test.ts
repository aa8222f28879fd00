/* A replica becomes the primary just after a full sync, and so lacks the log that waits for the store. */
import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { deployment } from './deployment.ts'

test.each([
  ['no', 0, 0],
  ['no', 300, 5000],
  ['receipt', 300, 5000],
])(
  'with quorum-writes %s, %i ms after its sync, and a replica that follows after %i ms',
  async (mode, afterMs, lateMs) => {
    const { trio, world, servers, store, ask, folder, precious, history } = deployment(
      `quorum-writes ${mode}\nrepl-diskless-sync-delay 0`,
      3,
    )
    const [former, fresh, other] = servers
    store.faultFor = (_, verb) => (verb === 'put' ? 'down' : null)
    ask('SET precious unstored')
    world.run(300)
    const unstoredMs = world.time.now
    ask('FLUSHALL')
    trio.bootEmpty(fresh)
    world.runUntil(() => fresh.isReady && fresh.node.replication.linkUp())
    if (mode !== 'no') world.run(3000)
    if (afterMs > 0) ask('SET a 1')
    world.run(afterMs)
    former.kill()
    if (mode === 'no') trio.failOverTo(fresh)
    else trio.elect(fresh)
    store.faultFor = host => (host === other.host && lateMs > 0 ? 'down' : null)
    if (mode !== 'no') trio.part(fresh, other)
    ask('SET precious later', fresh)
    world.run(lateMs)
    world.network.heal()
    store.faultFor = () => null
    ask(`REPLICAOF ${fresh.host} 6379`, other)
    world.run(6000)
    expect(await (await history()).survey()).toMatchObject({ periods: { length: 1 }, damage: [] })
    const more = { folder: folder(fresh) }
    expect(await precious(unstoredMs, more)).toBe('unstored')
    expect(await precious(LATEST, { ...more, beforeFlush: true })).toBe('unstored')
    expect(servers.slice(1).filter(({ node }) => node.backups.status().isArchiving)).toHaveLength(1)
  },
)
