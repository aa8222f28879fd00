/* What `status` says about quorum writes when it cannot ask every server. */
import { expect, test } from 'vitest'
import { Refused } from '../../../cli/core/errors/failure.ts'
import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { isModeKnown, serverRow } from '../../../shared/health/report.ts'
import { summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'

const ANSWERS = {
  leader: { role: 'master', quorum_state: 'leader', quorum_generation: '1' },
  follower: { role: 'slave', quorum_state: 'follower', quorum_generation: '1' },
  asynchronous: { role: 'slave' },
  locked: new Refused('It needs a password.'),
  down: new Mistake('Cannot connect.'),
}

test.each([
  ['locked locked locked', false],
  ['down down down', false],
  ['locked follower follower', false],
  ['down asynchronous locked', false],
  ['leader locked locked', true],
  ['down follower follower', true],
  ['down asynchronous asynchronous', true],
])('%s: known is %s', (servers, isKnown) => {
  const asked = servers.split(' ').map((name, port) => ({
    address: { host: 'db', port },
    where: `db:${port}`,
    answer: ANSWERS[name],
  }))
  const rows = asked.map(server =>
    serverRow(server, { isDown: server.answer instanceof Mistake, isLinked: null }),
  )
  const infos = asked.map(({ where, answer }) => ({
    address: where,
    info: answer instanceof Mistake ? null : answer,
  }))
  expect(isModeKnown(summarizeSyncSet(infos), rows)).toBe(isKnown)
})
