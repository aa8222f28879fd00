/* The rules of docs/internals/members.md in their order, and further clauses. */
import { rowsIn } from '../rows.ts'
import type { Edit, Rule } from '../rules.ts'

const DEPLOYMENT = 'server/deployment/deployment.ts'
const INTRODUCTIONS = 'server/deployment/introductions.ts'
const PRESENCE = 'server/deployment/presence.ts'
const REMOVAL = 'server/deployment/removal.ts'
const MIRROR = 'sentinel/core/deployment/mirror.ts'

const mend = rowsIn('simulation/quorum/record-mends.test.ts')
const stray = rowsIn('simulation/members-tool/strays.test.ts')

function rule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, fails, scenario: ['simulation/quorum/record.test.ts', test] }
}

export const rules: Rule[] = [
  rule(
    'an empty server serves nothing',
    'empty servers serve nothing until they are founded (no)',
    /expected '\+OK'/,
    [DEPLOYMENT, 'if (this.mustJoin) return NO_RECORD', ''],
  ),
  rule(
    'a replica takes no stream that lacks the record',
    'a wiped primary serves nothing, overwrites nobody, and joins again (no)',
    /the keys of the replica/,
    [INTRODUCTIONS, 'governs || server.inCluster', 'true'],
  ),
  rule(
    'the first sync set has the member IDs of the record',
    'with a server that has only the record',
    /the read: expected '\$-1'/,
    [DEPLOYMENT, '!server.authority.leads && !refounds', 'false'],
    [DEPLOYMENT, '!this.isConfirmed && !refounds', 'false'],
  ),
  rule(
    'a founder votes at once',
    'a set outlives a founder that only one other has heard',
    /no quorum_state:leader/,
    ['server/quorum/quorum.ts', 'hasData: roster.hasFoundedData', 'hasData: false'],
  ),
  rule('only voters join the sync set', 'so their end stops nothing', /the write/, [
    'server/quorum/core/reconfiguration.ts',
    'voters.some(({ id }) => id === member.id)',
    'true',
  ]),
  rule('an empty server joins the leader that calls it', 'without any sentinel', /the read/, [
    'server/quorum/quorum.ts',
    'roster.calledBy(request.from)',
    '{}',
  ]),
  rule(
    'a primary whose state file was damaged waits for most voters',
    'takes its entry under a new ID',
    /the write/,
    [DEPLOYMENT, 'return this.isUnsure ?', 'return false ?'],
  ),
  rule(
    'a primary finds its entry by the address at which it is reached',
    'takes its entry under a new ID',
    /its entry/,
    [PRESENCE, 'self.host || reachedAt', 'self.host'],
  ),

  mend('a member of a dissolved set binds no later voters', /the value/, [
    'server/quorum/bootstrap.ts',
    ') last = report.set',
    ') {}',
  ]),
  mend('a record that only a replaced primary has does not bring it back', /the value/, [
    DEPLOYMENT,
    'votersOf(record).length > 1 &&',
    'false &&',
  ]),
  mend('a learner does not vouch for a primary whose state file was damaged', /the write/, [
    DEPLOYMENT,
    '!hasMajority(tracked(record, present), present)',
    'present.length < 2',
  ]),
  mend('replicas with keys do not copy an unfounded primary', /the keys/, [
    INTRODUCTIONS,
    "? 'data' :",
    "? 'none' :",
  ]),
  mend('a voter without the directive votes and takes over', /no quorum_state:leader|not in the sync set/, [
    PRESENCE,
    "peer.deploymentId !== '' ||",
    'true ||',
  ]),
  mend("a server that moves to a wiped one's address leaves it its own", /the record/, [
    'server/deployment/changes.ts',
    'if (former >= 0) members',
    'if (false) members',
  ]),
  mend('a replica that has left can join another deployment', /belongs to the deployment/, [
    'server/commands/replication/quorum.ts',
    'deployment.leave()',
    '',
  ]),
  mend('a removed primary that returns between two leaders does not elect itself', /its state/, [
    'server/quorum/core/election.ts',
    '&& !isMember(this.set, id)',
    '&& false',
  ]),

  ...['receipt', 'no'].map(mode =>
    stray(`a server that is promoted as it is removed hands over (${mode})`, /lacks the record/, [
      'sentinel/core/deployment/standing.ts',
      '.some(each => each.masterLinkUp)',
      '.some(() => false)',
    ]),
  ),
  stray('wiped sentinels of a wiped primary get the record from a peer', /the read/, [
    MIRROR,
    '|| staysUnfounded(step, master)',
    '',
  ]),
  stray('a sentinel that hears of the founding from a peer first does not doubt its primary', /the doubts/, [
    MIRROR,
    'primary.lastInfoSent > master.recordOfferedAt && !primary.infoPending',
    'true',
  ]),
  rule(
    'a server without a record takes the mode `no` from its primary',
    'a reinstalled server whose file is older than the switch to no leaves quorum writes off',
    /leader/,
    [INTRODUCTIONS, 'this.quorum.switchOff()', ''],
  ),
  stray('an address is removed although a member moves there meanwhile', /the voters/, [
    'cli/jobs/members/change.ts',
    'movedSince(first, last)',
    '[]',
  ]),
  stray('a removed primary that boots again takes no write, and can be added', /the write/, [
    'server/node/startup/startup.ts',
    'yield* askVoters(parts, ports)',
    '',
  ]),
  stray('a removed primary serves only until it reaches a voter', /the write/, [
    REMOVAL,
    'this.ask(() => {})',
    '{}',
  ]),
  stray('a removal that a failover has undone stops no primary', /the write/, [
    REMOVAL,
    '!votersOf(shown).some(voter => isAmong(present, voter))',
    'true',
  ]),
]
