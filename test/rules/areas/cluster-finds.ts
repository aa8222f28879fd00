/* The mends of the finds in test/simulation/cluster, and the rules of docs/internals/ownership.md that replace some. */
import { rowsIn } from '../rows.ts'
import type { Edit, Rule } from '../rules.ts'

const CORE = 'server/cluster/core'
const COMMIT = `${CORE}/ownership/slot-commit.ts`
const OFFER = 'server/cluster/migration/offer.ts'
const OPEN_SLOTS = 'server/cluster/routing/open-slots.ts'
const COPIES = 'simulation/cluster-quorum/copies.test.ts'
const REGISTERS = 'simulation/cluster/registers.test.ts'

const EPOCHS_DECIDE: Edit = [
  `${CORE}/ownership/rules.ts`,
  'return digest === Digest.none ||',
  'return true ||',
]

const mend = rowsIn('simulation/cluster/mends.test.ts')

export const rules: Rule[] = [
  {
    name: 'a target keeps what a client has written or deleted there',
    off: [[OPEN_SLOTS, "&& this.has(nameOf(db, key), 'target')", '&& false']],
    scenario: [COPIES, 'also after a failover there'],
    fails: /expected '\+OK' to match/,
  },
  {
    name: 'a source serves no copy of a slot that is in doubt',
    off: [['server/cluster/routing/router.ts', '&& this.openSlots.isInDoubt(slot)', '&& false']],
    scenario: [COPIES, 'has undone even the opening of the slot'],
    fails: /to deeply equal/,
  },
  {
    name: "in a slot that is in doubt, MIGRATE leaves the target's copy unless the source has written the key",
    off: [['server/migration/migrations.ts', "&& parcel.yieldsTo !== 'any copy'", '']],
    scenario: [COPIES, 'has undone the moves'],
    fails: /expected \[ 'new', '\$-1', 'old'/,
  },
  {
    name: "only in a slot that is in doubt does a source give up its copy for the target's write",
    off: [['server/migration/migrations.ts', "return yieldsTo !== 'nothing'", 'return true']],
    scenario: [COPIES, 'called off at both ends'],
    fails: /instead of rejecting/,
  },
  {
    name: 'a slot whose move was called off is never in doubt',
    off: [[OPEN_SLOTS, "if (this.stateOf(slot) !== 'unwatched') ", '']],
    scenario: [COPIES, 'called off before an accepted loss'],
    fails: /instead of rejecting/,
  },
  {
    name: 'a source dials the target again when another node has its address',
    off: [
      [OFFER, 'if (isError) return link.destroy()', 'if (isError) return'],
      [OFFER, '|| this.link.ip !== node.ip', ''],
    ],
    scenario: ['simulation/cluster/slot-migration.test.ts', 'its target to another address (mixed: false)'],
    fails: /not within .*job/,
  },
  mend('an old marker is given up although one of its slots has come back', /the resumed offer has ended/, [
    OFFER,
    '|| this.answer!.ageMs > PATIENCE_MS',
    '',
  ]),
  mend(
    'a forced failover waits for the data of the shard that the replica has just joined',
    /the key: expected ':0'/,
    [`${CORE}/election.ts`, "cause !== 'lost-data' && !isLastResort", "cause === 'failed'"],
  ),
  mend('a primary opens no slot while it hands over to its replica', /expected '\+OK'/, [
    `${CORE}/admin.ts`,
    'if (state.isChallenged()) return HANDING_OVER if (way',
    'if (way',
  ]),
  mend('SETSLOT takes no epoch at a primary whose replica has asked for votes', /expected '\+OK'/, [
    `${CORE}/admin.ts`,
    'if (state.isChallenged()) return HANDING_OVER bumpEpoch',
    'bumpEpoch',
  ]),
  mend(
    'a new replica has the ID of its shard when it is elected',
    /the ID of its shard/,
    [`${CORE}/admin.ts`, '!node.hasToldShard', 'false'],
    [`${CORE}/detection.ts`, '!primary.hasToldShard', 'false'],
  ),
  {
    name: 'a node that restarts without its election does not follow its own replica for ever',
    off: [[`${CORE}/ownership/leaders.ts`, '!recall(state, term)', '!myself.isPrimary']],
    scenario: [REGISTERS, 'that restarts without its election leads again'],
    fails: /does not have the stream of/,
  },
  mend(
    "under Redis's rule too, a node that restarts without its election leads again",
    /the owner: expected undefined/,
    [`${CORE}/roles.ts`, 'recallPromotion(state, sender, header.configEpoch)', '{}'],
  ),

  {
    name: 'a term decides who leads a shard',
    off: [EPOCHS_DECIDE],
    scenario: [REGISTERS, 'is not undone by any epoch that its predecessor takes'],
    fails: /expected \[ '-MOVED/,
  },
  {
    name: 'a version decides who owns a slot',
    off: [EPOCHS_DECIDE],
    scenario: [REGISTERS, 'gets the slots that it had not heard of, and wins none back'],
    fails: /expected \[ '10.0.1.4', '10.0.1.2' \]/,
  },
  mend('an offer waits until the replicas have answered', /the members: expected ':1'/, [
    COMMIT,
    '!state.isChallenged() && unheardReplicas(state, since).length === 0',
    'true',
  ]),
  mend('the log has the outcome that nodes.conf lacks', /the key: expected ':0'/, [
    'server/cluster/migration/outcomes.ts',
    'text !== undefined',
    'false',
  ]),
  {
    name: 'a source keeps its keys until the outcome is final',
    off: [[OFFER, 'isOver = isDecided(', 'isOver = this.foreign().length > 0 || isDecided(']],
    scenario: [REGISTERS, 'serves, and the source keeps its keys until the replica has it'],
    fails: /expected \[ 'accepted', \+0/,
  },
  {
    name: 'a successor without the marker gives the slots back',
    off: [[COMMIT, "entry.stage === 'accepted' &&", 'false &&']],
    scenario: [REGISTERS, 'the slots return to the source, and the successor never serves them'],
    fails: /expected \[ '\+OK', ':1' \]/,
  },
]
