/* How a sentinel reacts when a primary refuses to hand over. */

import { beforeEach, expect, test } from 'vitest'
import { masters } from '../../../../sentinel/core/admin/queries.ts'
import { ROLE_CHANGED, SHUTTING_DOWN } from '../../../../shared/replication/hello.ts'
import type { Reply } from '../../../../shared/resp/reply.ts'
import { Core } from './harness.ts'

const info = ['run_id:x', 'holdfast_version:1.0.0', 'role:master', 'master_failover_state:no-failover']
const listed = 'slave0:ip=10.0.0.2,port=6379,state=online,offset=1,lag=0'

let core: Core

/** Replies to the last request of that command, whenever it was sent. */
function answer(command: string, reply: Reply): void {
  const sent = core.actions.findLast(
    action => action.type === 'send' && action.commands.some(words => words[0] === command),
  )
  if (sent?.type !== 'send') throw new Error(`${command} was not sent`)
  core.event({ type: 'reply', request: sent.request, reply })
}

beforeEach(() => {
  core = new Core()
  core.connect(core.master.primary)
  answer('INFO', [...info, listed].join('\r\n'))
  const [replica] = core.master.replicas.values()
  core.connect(replica!)
  answer('INFO', 'role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\nmaster_link_status:up')
  core.command('failover', 'm')
  core.write()
})

test('the primary is asked, with a pause that outlasts the change', () => {
  const asked = core.actions.flatMap(action => (action.type === 'send' ? [action.commands] : []))
  expect(asked).toContainEqual([
    ['MULTI'],
    ['CLIENT', 'PAUSE', '5000', 'WRITE'],
    ['FAILOVER', 'TO', '10.0.0.2', '6379', 'TIMEOUT', '4000'],
    ['EXEC'],
  ])
  expect(core.master.failoverState).toBe('wait_promotion')
})

test('where it may not do that at all, the replica is promoted in the classic way', () => {
  answer('FAILOVER', { error: 'EXECABORT Transaction discarded because of previous errors.' })
  const promotion = core.actions.find(action => action.type === 'send' && action.commands[0]![0] === 'MULTI')
  expect(promotion).toMatchObject({ commands: [['MULTI'], ['SLAVEOF', 'NO', 'ONE'], ...[{}, {}, {}, {}]] })
})

test('where it refuses just now, it stays the primary and its clients write on', () => {
  answer('FAILOVER', ['OK', { error: 'ERR FAILOVER already in progress.' }])
  expect(core.sent()).toContain('CLIENT UNPAUSE')
  expect(core.told()).toEqual(['-failover-abort-master-timeout master m 10.0.0.1 6379'])
  expect(core.master.failoverState).toBe('none')
})

test('paused clients do not wait until the new configuration is on disk', () => {
  core.event({ type: 'hello', link: core.master.promoted!.pubsub.id, text: ROLE_CHANGED })
  answer('ROLE', ['master', 1, []])
  const sent = core.actions.flatMap(action => (action.type === 'send' ? action.commands : []))
  expect(sent).toContainEqual(['CLIENT', 'UNPAUSE'])
  expect(core.actions.map(({ type }) => type)).toContain('persist')
})

test.each([
  ['after its clients have been dismissed', 'quorum_mode:no', false, ['EXEC', 'CONFIG REWRITE']],
  ['at once if it is shutting down', 'quorum_mode:no', true, ['CONFIG REWRITE', undefined]],
  ['at once if it would not announce that', '', false, ['CONFIG REWRITE', undefined]],
])('the old primary rewrites its file %s', (_, field, ending, wanted) => {
  const { primary, promoted } = core.master
  primary.info += `\r\n${field}`
  if (ending) core.event({ type: 'hello', link: primary.pubsub.id, text: SHUTTING_DOWN })
  core.event({ type: 'hello', link: promoted!.pubsub.id, text: ROLE_CHANGED })
  answer('ROLE', ['master', 1, []])
  const first = core.sent().at(-1)
  answer('SLAVEOF', ['OK'])
  core.write()
  expect([first, core.sent().at(-1)]).toEqual(wanted)
})

test('SENTINEL MASTERS names the new primary from the promotion on', () => {
  const named = () => (masters(core.state, 0) as [{ fields: string[] }])[0].fields.slice(0, 4).join(' ')
  expect(named()).toBe('name m ip 10.0.0.1')
  core.event({ type: 'hello', link: core.master.promoted!.pubsub.id, text: ROLE_CHANGED })
  answer('ROLE', ['master', 1, []])
  expect([core.master.failoverState, named()]).toEqual(['reconf_slaves', 'name m ip 10.0.0.2'])
})
