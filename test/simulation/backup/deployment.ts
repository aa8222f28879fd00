/* A deployment with a precious key, whose history outgrows its limit within seconds. */

import { LATEST } from '../../../cli/core/flags/times.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { backupFindings } from '../../../shared/health/backups.ts'
import { stringAt } from '../checkers/data.ts'
import { Trio } from '../quorum/trio.ts'
import { restored } from './restored.ts'

export const SMALL = 'backup-max-size 64kb'
/** This has room for a few undo points beside the window. */
export const MODEST_BYTES = 256 * 1024
export const MODEST = `backup-max-size ${MODEST_BYTES}`
export const BRIEF = 'backup-retention 1s\nbackup-snapshot-interval 1s\nbackup-max-size 1'

export function deployment(config = SMALL, count = 1) {
  const trio = new Trio(`backup-to s3://bucket\n${config}`, count)
  const { world, servers } = trio
  const [primary] = servers
  const ask = (line, server = primary) => trio.ask(server, line)
  const info = (server = primary) =>
    Object.fromEntries(
      ask('INFO', server)
        .split('\r\n')
        .map(line => line.split(/:(.*)/)),
    )
  const folder = (server = primary) => server.node.backups.status().folder
  /** Each second of it takes 12 KiB of the store. */
  const churn = (seconds, server = primary) => {
    for (let n = 0; n < seconds; n++, world.run(1000)) ask(`SET churn ${'x'.repeat(10_000)}`, server)
  }
  world.run(1500)
  ask('MSET precious yes a 1 b 2')
  world.run(1500)
  return {
    ...{ trio, world, servers, primary, ask, info, folder, churn, store: world.store },
    problems: server =>
      [...backupFindings(info(server), server.node.server.keyspace.state.now)].map(({ code }) => code),
    precious: async (atMs = LATEST, more = {}) =>
      stringAt(await restored(world, atMs, { folder: folder(), ...more }), 'precious'),
    lastMarkMs: async () => (await restored(world, LATEST, { folder: folder() })).fromMs,
    bytes: () => [...world.store.objects.values()].reduce((sum, { length }) => sum + length, 0),
    history: async () => (await ShardHistory.allIn(world.store.forTools))[0],
    /** Another deployment on the same store; with `state`, as a copy of the directory. */
    other(config, state) {
      const server = world.boot('10.0.9.1', `backup-to s3://bucket\n${config}\n`)
      if (state !== undefined) {
        server.kill()
        server.disk.install('/backup.state', state)
        server.boot()
      }
      world.run(1000)
      return server
    },
    state: () => primary.disk.text('backup.state'),
  }
}
