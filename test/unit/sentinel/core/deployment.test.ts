/* The record in a sentinel's files and settings. test/simulation/sites has whole deployments. */
import { expect, test } from 'vitest'
import { formatSaved, parseSaved } from '../../../../sentinel/config/saved-state.ts'
import { configLines } from '../../../../sentinel/core/admin/config-lines.ts'
import { votesNeeded } from '../../../../sentinel/core/state.ts'
import { Core, load, MYID, OTHER, PEER } from './harness.ts'

const sentinel = (host: string, id?: string) => ({ kind: 'sentinel', host, port: 26379, id })
const server = (host: string) => ({ kind: 'server', host, port: 6379, role: 'voter' })
const SERVERS = [server('10.0.0.1'), server('10.0.0.2')]
const MEMBERS = [...SERVERS, sentinel('10.0.2.1', MYID), sentinel('10.0.2.2', PEER)]
const json = (members: object[], version = 5) =>
  JSON.stringify({ id: 'one', generation: 1, version, members })
const hello = (host: string, id: string) => `${host},26379,${id},0,m,10.0.0.1,6379,0`

function recorded(members: object[] = MEMBERS, ...more: string[]): Core {
  return new Core(['sentinel deployment-id m one', `sentinel known-deployment m ${json(members)}`, ...more])
}

function primaryReports(core: Core, ...lines: string[]): void {
  const { request } = core.connect(core.master.primary).find(({ type }) => type === 'send')
  core.event({ type: 'reply', request, reply: ['role:master', ...lines].join('\r\n') })
  core.tick()
}

test.each(['', '# since 0.5: '])('a state file keeps the record, in lines that begin with "%s"', prefix => {
  const lines = configLines(recorded().state).map(line =>
    line.includes('deployment') ? prefix + line : line,
  )
  const text = formatSaved('sentinel.conf', 1, [], lines.join('\n'))
  const [state] = load(parseSaved('state', text).lines.map(({ argv }) => argv.join(' ')))
  expect(JSON.stringify(state.masters.get('m').record)).toBe(json(MEMBERS))
})

test('a bad ID or record is an error, and the record of another ID is dropped', () => {
  expect(() => new Core(['sentinel deployment-id m a,b'])).toThrow('up to 64 letters')
  expect(() => new Core(['sentinel known-deployment m {}'])).toThrow('Malformed record')
  expect(recorded(MEMBERS, 'sentinel deployment-id m two').master.record).toBeNull()
})

test('a member takes another ID only after it has given up its own', () => {
  const core = recorded()
  const set = (id: string) => {
    core.command('set', 'm', 'deployment-id', id)
    core.write()
    return `${core.master.deploymentId} ${core.master.record?.version}`
  }
  expect(['two', 'one', '', 'a b', 'two'].map(set)).toEqual([
    'one 5',
    'one 5',
    ' undefined',
    ' undefined',
    'two undefined',
  ])
})

test('a listed name stands for its address', () => {
  const core = recorded([server('one.example'), ...MEMBERS.slice(1), sentinel('one.example')])
  core.event({ type: 'hello', link: null, text: hello('10.0.0.1', OTHER) })
  expect([...core.master.sentinels.keys()]).toEqual([PEER, OTHER])
  expect([...core.master.replicas.keys()]).toEqual(['10.0.0.2:6379'])
})

test('a member that has moved to the address of another counts once, and keeps its seat', () => {
  const core = recorded([...MEMBERS, sentinel('10.0.2.3', OTHER), sentinel('10.0.2.4')])
  core.event({ type: 'hello', link: null, text: hello('10.0.2.3', PEER) })
  core.event({ type: 'hello', link: null, text: hello('10.0.2.2', 'd'.repeat(40)) })
  core.tick(300)
  expect([...core.master.sentinels.keys()]).toEqual([PEER, '10.0.2.4:26379'])
  expect(votesNeeded(core.master)).toBe(3)
})

test('a primary on old files does not take the record back', () => {
  const core = recorded()
  primaryReports(
    core,
    'deployment_id:one',
    'deployment_state:confirmed',
    `deployment_record:${json(SERVERS, 2)}`,
  )
  expect(core.master.record.version, 'the version').toBe(5)
})

test.each([
  ['deployment_id:one\r\ndeployment_state:unrecorded', true],
  ['deployment_id:two\r\ndeployment_state:unrecorded', true],
  ['holdfast_version:0.4.0', false],
])('a primary with %j is down: %s', (info, isDown) => {
  const core = recorded()
  core.master.downAfter = 60_000
  primaryReports(core, info)
  expect(core.master.primary.sdown).toBe(isDown)
})

test('a client without a login brings no record, whose sentinels would get our password', () => {
  const core = recorded(MEMBERS, 'sentinel sentinel-pass secret')
  const text = `deployment,one,1,2,10.0.2.9,26379,${OTHER},0,m,10.0.0.2,6379,0,${json(MEMBERS, 6)}`
  const versionAfter = (anonymous: boolean) => {
    core.event({ type: 'hello', link: null, text, anonymous })
    return core.master.record.version
  }
  expect([true, false].map(versionAfter)).toEqual([5, 6])
})
