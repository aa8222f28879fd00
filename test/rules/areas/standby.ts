/* The rules of docs/internals/sites.md. */
import { rowsIn } from '../rows.ts'
import type { Rule } from '../rules.ts'

const rule = rowsIn('simulation/standby/safety.test.ts')
const ofReturns = rowsIn('simulation/standby/returning.test.ts')
const [BIDS, DECIDE, LEARNING, ORDERS, RETURNING] = ['bids', 'decide', 'learning', 'orders', 'returning'].map(
  name => `server/site/core/${name}.ts`,
)
const SITE = 'server/site/site.ts'
const STATUS = 'server/site/status.ts'
const STUCK = /never: a primary/

export const rules: Rule[] = [
  rule('A standby gets only committed bytes', /a dirty read/, [
    'server/replication/feeder.ts',
    'offset <= commit.offset',
    'true',
  ]),
  rule('A seal binds as soon as it is logged', /a write after the seal/, [
    STATUS,
    '= latestOf(facts)!',
    '= state.record',
  ]),
  rule('A sealed site serves nothing', /a stale read/, [STATUS, 'null : SEALED', 'null : null']),
  rule('A sealed primary logs nothing', /full syncs/, [
    'server/quorum/quorum.ts',
    'founding.site?.isSealed === true',
    'false',
  ]),
  rule('A standby takes over only with the seal in its log', STUCK, [
    DECIDE,
    '!hasDataFor(facts, bid) ||',
    '',
  ]),
  rule('The seal is on disk before the stream is cut', STUCK, [DECIDE, 'facts.isSynced ?', 'true ?']),
  rule('A candidate that has confirmed nothing has lost nothing', STUCK, [BIDS, '!isIntact &&', 'false &&']),
  rule('A server saves its new role before it follows', /the stream of the other site/, [
    SITE,
    "saved.site?.role === 'standby' &&",
    '',
  ]),
  rule('A forced promotion needs most voters', /a promotion of one server/, [
    ORDERS,
    '!hasMajority && !takesMinority',
    'false',
  ]),
  rule('Only a server with the best data leads', /with the data that was chosen/, [
    'server/quorum/core/election.ts',
    'waitsForDisk || objection',
    'waitsForDisk',
  ]),
  rule('Lifting a seal skips an epoch', /the roles/, [DECIDE, 'epoch + 2', 'epoch']),
  rule('A server that starts asks before it serves', /a stale read/, [
    STATUS,
    'if (isUnsure(facts))',
    'if (false)',
  ]),
  rule('A deposed server keeps its writes', /the kept writes/, [
    LEARNING,
    'isNewEpoch && mayHaveOwnWrites(facts, record)',
    'false',
  ]),
  rule('A site that has served waits for its operator', /the roles/, [DECIDE, '&& !hasServed', '']),
  rule('A command names its epoch', /a late command/, [
    ORDERS,
    'UNPAIRED if (epoch !== record.epoch)',
    'UNPAIRED\nif (false)',
  ]),
  rule('A detached site deposes nobody', /the roles/, [LEARNING, '!disowns(known, record, site)', 'true']),
  rule('A site that has lost data does not overwrite its standby', /an accepted loss/, [
    SITE,
    'offset > facts.end',
    'false',
  ]),
  rule('A server that refuses clients still applies the stream', /refused writes/, [
    'server/engine/admission/checks.ts',
    'isStream ? null : this.server.authority.refusal',
    'this.server.authority.refusal',
  ]),
  rule('A member stays in a set that may have begun a later epoch', /the roles/, [
    LEARNING,
    'lead > 0',
    'false',
  ]),
  rule('A repeated promotion replaces a bid that cannot win', STUCK, [ORDERS, '&& !isStuck', '']),
  rule('A bid ends when none of its members has data', /never: a standby/, [
    BIDS,
    'isHopeless(facts, bid)',
    'false',
  ]),
  rule('A contested set elects without sentinels', STUCK, [DECIDE, 'isContested(facts)', 'false']),
  rule('A member without a vote leaves a contested set', /the roles/, [
    LEARNING,
    'isVoteless(facts, set)',
    'false',
  ]),
  ofReturns('Silence is no answer', /a second primary/, [RETURNING, 'areMost(agreeing, other)', 'true']),
  ofReturns('A refused login hides no promotion', /the roles/, [
    'server/site/greetings.ts',
    'second.idle && id',
    'false',
  ]),
  ofReturns('A founding counts as a forced promotion', /the roles/, [RETURNING, '!isListed &&', 'false &&']),
  ofReturns('A wiped server goes by its own primary', /the roles/, [LEARNING, 'correction(facts) ??', '']),
  ofReturns('A record of an earlier standby is no news', /the roles/, [
    'shared/replication/sites.ts',
    'later < 0',
    'false',
  ]),
  ofReturns('A replica that is not listed yet hears of a switch', /the roles/, [
    SITE,
    '? latestOf(this.observer) :',
    '? null :',
  ]),
  {
    name: 'A deposed site keeps its members',
    scenario: ['simulation/standby/members.test.ts', 'stays off is no voter after a promotion and a rejoin'],
    fails: /10\.0\.1\.3/,
    off: [[DECIDE, '!overrides(members, kept)', 'true']],
  },
  ofReturns('A greeting does not break up a founding', /the founder/, [RETURNING, '!isFounder', 'true']),
  ofReturns('A standby that is gone bars no founding', /the founding/, [RETURNING, '!acceptsLoss', 'true']),
  ofReturns('A founder forgets the record of its predecessor', /the founder/, [
    RETURNING,
    '!link.isUp',
    'true',
  ]),
]
