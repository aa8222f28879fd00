/** What the names of `holdfast members` mean. */
import { expect, test } from 'vitest'
import {
  nothingToRemove,
  readNames,
  withAdded,
  withDrained,
  without,
  withReplaced,
} from '../../../cli/jobs/members/names.ts'
import { after, stepsTo } from '../../../cli/jobs/members/steps.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'

type Members = readonly DeploymentMember[]

const three: Members = ['a', 'b', 'c'].flatMap(host => [
  { kind: 'server', host, port: 1, role: 'voter' },
  { kind: 'sentinel', host, port: 2 },
  { kind: 'proxy', host, port: 3 },
])
const rows = (members: Members) =>
  members
    .map(({ kind, role, host, port, drained }) => `${role ?? kind}@${host}:${port}${drained ? '!' : ''}`)
    .sort()

function edit(line: string, present = three): Members {
  const [verb, ...words] = line.split(' ')
  const names = readNames(words)
  if (verb === 'remove') return without(present, names)
  if (verb === 'replace') return withReplaced(present, names)
  return verb === 'drain' ? withDrained(present, names, true) : withAdded(present, names, verb === 'learn')
}

test.each([
  ['add D', 'proxy@d:3 sentinel@d:2 voter@d:1', 12],
  ['add d:2,d:7 proxy=[fd00:0::1]:9 sentinel=e', 'proxy@fd00::1:9 sentinel@d:2 sentinel@e:2 voter@d:7', 13],
  ['learn d a', 'learner@a:1 learner@d:1', 10],
  ['remove a proxy=b c:3', '', 4],
  ['replace a d', 'proxy@d:3 sentinel@d:2 voter@d:1', 9],
  ['replace b:2 b:8', 'sentinel@b:8', 9],
  ['drain a', 'proxy@a:3! sentinel@a:2! voter@a:1!', 9],
])('%s means the same after each of its steps', (line, fresh, length) => {
  const wanted = rows(edit(line))
  expect([wanted.filter(row => !rows(three).includes(row)).join(' '), wanted.length]).toEqual([fresh, length])
  let present = three
  for (const step of stepsTo(edit(line), {
    present,
    primary: three[0],
    hasSyncSet: true,
    minReplicas: 0,
    isUp: () => true,
  })) {
    if (step.act !== 'hand-over') present = after(present, step)
    expect(rows(edit(line, present))).toEqual(wanted)
  }
  expect(rows(present)).toEqual(wanted)
})

test.each([
  ['add redis://:secret@d', /^A member is a host, [^@]*$/],
  ['learn sentinel=d', 'cannot be a learner'],
  ['replace x d', 'x is no member'],
  ['replace a a', 'needs no command'],
  ['replace a d:1', 'has several processes'],
  ['drain x', 'x is no member'],
])('%s is a mistake', (line, why) => expect(() => edit(line)).toThrow(why))

test('a finished replacement that is repeated has nothing left to do', () => {
  const names = readNames(['x', 'c'])
  expect(withReplaced(three, names)).toEqual(three)
  expect(nothingToRemove(names[0])).toMatch(/^Nothing is left to do for x: it has left already/)
})
