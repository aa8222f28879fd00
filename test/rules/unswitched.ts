/* The pinned finds that have no switch of their own. */

/** Their mends went with the ownership by config epochs. By the rule that prevents them now. */
export const SUPERSEDED: Record<string, string[]> = {
  'a term decides who leads a shard': [
    'a replaced target does not claim the slots back from its successor',
    'a source believes the primary of the target that has kept the slots',
    'a successor takes an import from its predecessor, which has restarted with the claim but no keys',
    'a replaced primary that wakes up to a collision undoes no failover and no migration',
    'a primary that is cut off does not defend an import with an epoch that undoes its replacement',
    'a replaced target without slots does not answer for its shard',
    'an elected replica does not follow its predecessor, which has taken the same epoch',
  ],
  'a version decides who owns a slot': [
    'a primary that has restarted does not serve a slot that another claims in its epoch',
    'a source that was deaf does not take back slots that have moved on from the target',
    'a replaced target that was paused does not claim a slot that has returned to its source',
    'a target of SETSLOT defends its slot against the successor of a source that has conceded',
    'a marker from an old file does not take a slot that is on its way between two other nodes',
  ],
  'an offer waits until the replicas have answered': [
    'a target leaves the slots to a successor of the source that offers others',
    'a target leaves the slots to a source that was promoted again without the offer',
  ],
  'a successor without the marker gives the slots back': [
    'a replaced target that returns with its claim does not take what the source has served since',
  ],
  'the log has the outcome that nodes.conf lacks': [
    'a handover does not end while nodes.conf cannot be saved',
  ],
}

/** The product was right, and a checker or the simulated operator was mended. */
export const OF_THE_SIMULATOR = [
  'fsync that no primary has taken promises nothing in a power loss',
  'emptied members wait for the one that may have the data, until its loss is accepted',
  'two emptied nodes whose addresses have changed fill both their shards',
  'the ledger leaves a write with the source while the claim of the target is unsaved',
  'a write that arrives after the last read belongs in the backup',
]
