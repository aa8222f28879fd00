/* A server whose quorum or deployment has not been wired to its authority may do nothing. */
import { expect, test } from 'vitest'
import { Authority } from '../../../server/engine/authority.ts'
import { ServerRoom } from '../commands/server-room.ts'

const ACTS = [
  'append',
  'append-setting',
  'append-note',
  'append-admitted',
  'write',
  'mark',
  'archive',
] as const

test.each([
  [[], 'fenced', []],
  [['mandate'], 'fenced', []],
  [['exclusion'], 'unconfirmed', []],
  [['mandate', 'exclusion'], 'primary', ACTS],
])('with the inputs %j it is %s', (inputs, state, acts) => {
  const { server } = new ServerRoom({}, [])
  const authority = new Authority(server)
  for (const input of inputs) authority[input] = server.authority[input]
  expect([authority.state, ACTS.filter(act => authority.may(act))]).toEqual([state, acts])
})
