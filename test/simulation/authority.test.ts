/* What a server says that it is, and what a tool finds in the INFO of Redis, which does not say it. */
import { expect, test } from 'vitest'
import { parseInfo } from '../../shared/health/fields.ts'
import { authorityOf } from '../../shared/replication/authority.ts'
import { Estate, hosts } from './members-tool/estate.ts'

const stateIn = (text: string): string => authorityOf(parseInfo(text)).state
const statesOf = (it: Estate, ...numbers: number[]): string[] => numbers.map(n => stateIn(it.ask(n, 'INFO')))
const reasonOf = (it: Estate, n: number): string =>
  authorityOf(parseInfo(it.ask(n, 'INFO replication'))).reason

test.each(['receipt', 'no'])('empty servers are fenced until they are founded (%s)', async mode => {
  const it = new Estate(mode)
  it.world.run(1000)
  expect(statesOf(it, 1, 2)).toEqual(['fenced', 'fenced'])
  expect(it.ask(1, 'GET k')).toBe(`-MASTERDOWN ${reasonOf(it, 1)}`)
  await it.found()
  expect(statesOf(it, 1, 2)).toEqual(['primary', 'replica'])
})

test.each([
  ['receipt', 'unconfirmed'],
  ['no', 'primary'],
])('a primary without its replicas under quorum-writes %s is %s', async (mode, state) => {
  const it = await Estate.founded(mode)
  it.kill(2, 3)
  it.world.run(3000)
  expect(statesOf(it, 1)).toEqual([state])
  expect(reasonOf(it, 1)).toBe(mode === 'no' ? '' : '1 of 3 members answer, 2 are needed')
})

test('a removed primary is fenced', async () => {
  const it = await Estate.founded('no')
  it.kill(1)
  it.start(4)
  await it.change(hosts(2, 3, 4))
  it.servers.get(1).boot()
  it.world.run(2000)
  expect(statesOf(it, 1)).toEqual(['fenced'])
  expect(reasonOf(it, 1)).toMatch(/^this server was removed/)
})

test.each([
  [{ role: 'master', loading: '0' }, 'primary'],
  [{ role: 'master', loading: '1' }, 'loading'],
  [{ role: 'slave', loading: '0', master_link_status: 'down' }, 'replica'],
])('Redis with %o is %s', (info, state) => {
  expect(authorityOf(info)).toEqual({ state, reason: '' })
})
