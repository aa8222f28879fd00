/* Each checker finds a server or a sentinel that is broken on purpose, in a run that is sound without that. */
import { expect, test } from 'vitest'
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { Args } from '../../shared/resp/args.ts'
import type { Fault, Plan } from './scenarios/plan.ts'
import type { Hooks } from './scenarios/run.ts'
import { breaks, runPlan } from './scenarios/run-plan.ts'
import { report, shrink } from './scenarios/shrink.ts'
import type { Machine } from './world/machine.ts'

type Sabotage = NonNullable<Hooks['ready']>

const ALWAYS = ['appendonly yes', 'appendfsync always']

function planWith(directives: string[], ...faults: [Fault['kind'], dice: number, ms?: number][]): Plan {
  return {
    seed: 1,
    setup: { servers: 3, sentinels: 3, downAfterMs: 1000, directives, lastNeverPromoted: false },
    faults: faults.map(([kind, dice, ms = 50], i) => ({ atMs: 3000 + 500 * i, kind, ms, dice })),
  }
}

const NO_FEED = { feed() {}, feedAhead() {} }

/** With these dice, a crash hits the primary alone. */
const PRIMARY = 3

/** Overwrites a string behind the back of the log. */
function overwrite({ node }: Machine, key: string, value: string): void {
  const db = node.server.keyspace.databases[0]!
  db.write(Args.of(key), 0)
  db.set(Buffer.from(value), 0, value.length, -1)
}

function onReplicas(act: (server: Machine) => void): Sabotage {
  return (server, { world }) =>
    world.time.after(2000, () => server.node.replication.isReplica() && act(server))
}

/** Lets the server run each request of a transaction in this way. */
function onExec(change: (run: () => void, server: Machine) => void): Sabotage {
  return server => {
    const { engine, replication } = server.node
    const runAll = engine.runAll.bind(engine)
    engine.runAll = (client, queue) => {
      if (replication.isReplica()) runAll(client, queue)
      else change(() => runAll(client, queue), server)
    }
  }
}

const repliesBeforeTheDisk: Sabotage = ({ node, disk }) => {
  node.server.confirmation.holds = () => false
  disk.slowestMs = 900
}

const CASES: [what: string, rule: string, plan: Plan, sabotage: Sabotage][] = [
  [
    'a replica with another journal',
    'prefix',
    planWith([], ['save', 0]),
    onReplicas(server => overwrite(server, 'journal', 'x')),
  ],
  [
    'a replica with a key of its own',
    'digest',
    planWith([], ['save', 0, 6000]),
    onReplicas(server => overwrite(server, 'own', 'x')),
  ],
  ['replies before the sync', 'durability', planWith(ALWAYS, ['power loss', PRIMARY]), repliesBeforeTheDisk],
  [
    'everysec without syncs',
    'durability',
    {
      ...planWith(['appendonly yes']),
      faults: [{ atMs: 11_000, kind: 'power loss', ms: 50, dice: PRIMARY }],
    },
    ({ node }) => (node.persistence.aof.syncsPaused = () => true),
  ],
  [
    'a WAIT that counts replicas that lack the write',
    'WAIT',
    planWith([], ['save', 0]),
    ({ node }, { world }) => {
      node.server.confirmation.replicasWith = () => 2
      world.time.after(1000, () => Object.assign(node.replication.primary.feeder, NO_FEED))
    },
  ],
  [
    'a write that runs twice',
    'once',
    planWith([]),
    onExec((run, { node }) => {
      run()
      node.server.reply.mute()
      run()
      node.server.reply.unmute()
    }),
  ],
  [
    'a write that is refused but runs',
    'refused',
    planWith([], ['save', 0]),
    ({ node: { server } }, { world }) => {
      const send = server.outbox.send.bind(server.outbox)
      server.outbox.send = (client, buf, start, end) => {
        if (world.time.now > 1000) return send(client, buf, start, end)
        const lie = latin1Bytes(
          latin1(buf, start, end - start).replace(/QUEUED\r\n\*.*/s, 'QUEUED\r\n-ERR no\r\n'),
        )
        return send(client, lie, 0, lie.length)
      }
    },
  ],
  [
    'a handover that does not wait for the replica',
    'lost',
    planWith([], ['failover', 1]),
    ({ node }, { world }) => {
      world.time.after(2500, () => {
        if (node.replication.isReplica()) return
        Object.assign(node.replication.primary.feeder, NO_FEED)
        node.engine.commands.rename('failover', '')
      })
    },
  ],
  [
    'a server that does not obey REPLICAOF',
    'healing',
    planWith([], ['pause', PRIMARY, 3000]),
    ({ node }) => (node.replication.follow = () => {}),
  ],
  [
    'a sentinel that forgets its epoch',
    'sentinels',
    planWith([], ['failover', 1, 3000]),
    (_, { world, sentinels }) => world.time.after(5000, () => (sentinels[0]!.state.currentEpoch = 0)),
  ],
  [
    'a log that drops what a replica still needs',
    'crash',
    planWith([], ['save', 0]),
    ({ node }, { world }) => world.time.after(2000, () => node.server.replicationLog.reset(1e6)),
  ],
]

test.each(CASES)('%s breaks the rule %s', async (_, rule, plan, sabotage) => {
  expect((await runPlan(plan)).violation).toBe(null)
  // A loss of power may happen to keep everything.
  const plans = [1, 2, 3, 4].map(seed => ({ ...plan, seed }))
  expect(await breaks(plans, [rule], { ready: sabotage })).toBe(true)
})

test('a failing plan shrinks to the fault and the directives that matter, and its report tells the story', async () => {
  const plan = planWith(
    [...ALWAYS, 'hz 20'],
    ['save', 0],
    ['power loss', PRIMARY],
    ['delay', 0],
    ['reset', 0],
  )
  const small = await shrink(plan, 'durability', { ready: repliesBeforeTheDisk })
  expect(small.faults.map(({ kind }) => kind)).toEqual(['power loss'])
  expect(small.setup.directives).toEqual(ALWAYS)
  expect(report(small, await runPlan(small, { ready: repliesBeforeTheDisk }))).toMatch(
    /FAULT power loss: 10\.0\.1\.1 .* 10\.0\.1\.1 starts.*"durability" is broken: 10\.0\.1\.1 lost /s,
  )
})
