/* The names of the members' requests on the wire are those that release 0.7.0 reads and sends. */
import { expect, test } from 'vitest'
import { readRequest, requestText } from '../../../server/quorum/messages.ts'

const id = 'a'.repeat(40)
const from = { id, host: '10.0.1.1', port: 6379 }
const numbers = { generation: 1, epoch: 1, version: 1, leaseMs: 1000 }
const set = {
  id,
  origin: id,
  leader: id,
  mode: 'receipt',
  founding: false,
  ending: false,
  members: [from],
  ...numbers,
}

test.each([
  ['pre-vote', 'probe'],
  ['request-vote', 'fence'],
  ['timeout-now', 'take-over'],
  ['join', 'join'],
])('%s is sent as %s', (kind, name) => {
  const request = { kind, from, set, epoch: 2, deployment: 'one' }
  const text = requestText(request, 'one')
  expect(JSON.parse(text)).toEqual({ ...request, kind: name })
  expect(readRequest(text)).toEqual(request)
})

test.each(['null', '{}', JSON.stringify({ kind: 'pre-vote', from, set })])('%s is no request', text => {
  expect(readRequest(text)).toBeNull()
})
