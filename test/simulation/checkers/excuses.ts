/*
 * All that a run may get away with, and all that its operator may do, each with the sentence of the manual
 * that allows it. `excuses.test.ts` looks the sentences up, and `make sim` prints how often each was used.
 */

/** From docs/guarantees.md and docs/migration.md. */
export const EXCUSES = {
  'successor lacks it': 'Writes that a primary had and that its successor lacks.',
  'restart lacks it': 'Writes that a primary had and that it lacks after a restart, also with an empty disk.',
  'replaced primary': 'Writes that a primary takes after it has been replaced.',
  'lost offer':
    'Writes to a slot during an atomic migration whose source is replaced or restarts without its offer of the slot.',
  'torn key':
    'Writes to a key that `MIGRATE` has moved, or that is written before the slot is closed, if a primary of ' +
    'either shard is replaced or restarts while the slot is open.',
  'stray copy': 'A copy of such a key may stay behind on the other shard.',
  'reply in a snapshot':
    'A primary that has a write only from a snapshot cannot repeat its reply or messages.',
  'two deaths': 'A request that was in flight when two servers ended gets an error.',
  'ended proxy': 'A proxy that ends takes its connections with it.',
  'crossed close': 'runs twice if the proxy had passed its reply on, and the client has not read it.',
  'moved channel': 'A subscriber is closed when the slot of its channel moves.',
  'closed without a quorum':
    'Without quorum writes, an accident closes those that may have lost writes or messages.',
  'primary without users': 'gets them back from the replicas that have kept running',
  'clocks apart': "needs the primaries' clocks to agree within 5 s.",
  evicted: 'Keys still expire and are evicted',
  'damaged majority': 'or starts on damaged files | what only they had; it **stops** |',
  rollback: 'writes that only one other member has can be lost while that member is away',
  'accepted loss': 'It loses only the writes that a majority has lost, and that no member has any more.',
  recovery: 'When every member is back with its own undamaged files, they go on with the latest data',
  'forced promotion': '`holdfast site promote --force` loses the writes that the standby had not received.',
  'closed by a promotion': 'Proxies close the connections that may have lost writes by it.',
  'detached proxy': 'The proxies of a detached site turn their clients away.',
  'no disk has it':
    'A write is in no such file if all servers that had it have lost it, with their disks or power.',
} as const

/** From docs/runbook.md. */
export const STEPS = {
  'fix: open slots': '| Slots are left open. | `holdfast cluster fix <cluster>` |',
  'fix: new addresses': '| All nodes have new addresses. | `holdfast cluster fix <all nodes>` |',
  'fix: emptied node':
    '| A node has come back without its `nodes.conf`. | `holdfast cluster fix <cluster>` |',
  'add-replica, remove-node':
    '| `fix` leaves such a node outside, or its former ID inside. | `holdfast cluster add-replica <cluster> <node>`, ' +
    'then `remove-node` of that ID |',
  'fix --accept-loss': '| A shard has no primary or no leader, but a node with data. |',
  'fix --accept-loss unassigned': '| Slots have no owner. |',
  'QUORUM ACCEPT-LOSS': '| Most members of the sync set are gone, or may have lost writes. |',
  'members found --accept-loss': '`holdfast members found --accept-loss`',
  'replica-promote-diverged':
    '| A primary has started on damaged files, and no server belongs to a founded deployment. |',
  'members add': 'holdfast members add',
  'empty directory': 'start it with an empty directory, and repeat the command',
  'failover --accept-loss, relocate': '| The primary is gone, and no replica is fit:',
  'site promote --force':
    '| One of two sites has lost most of its members, or a promotion was left unfinished. |',
  relocate: 'or the sentinels know only a replica or empty servers. | [`holdfast members relocate',
  'set-ntp': 'Run `timedatectl set-ntp true` there.',
  'replica-priority': 'its `replica-priority` is above 0',
  REPLICAOF: 'let the sentinels reconfigure it, or run `REPLICAOF` yourself',
} as const

export type Excuse = keyof typeof EXCUSES
export type Step = keyof typeof STEPS

/** How many writes or keys each excuse has covered in a run, and how often each step was taken. */
export type Tally = Partial<Record<Excuse | Step, number>>

export function count(tally: Tally, name: Excuse | Step, times = 1): void {
  if (times > 0) tally[name] = (tally[name] ?? 0) + times
}
