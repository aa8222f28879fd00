/* A cluster's messages do not reach the store. test/simulation/backup/reach.test.ts has those of one shard. */
import { expect, test } from 'vitest'
import { blankMessages } from '../../../server/backup/blank-messages.ts'
import { encodeRequest } from '../../support/raw-client.ts'

const PREFIX = 'holdfast-message '
const BODY = '7:PUBLISH4:news6:secret'

test('the record of a message is overwritten, but no key or value that looks like one', () => {
  const logOf = (body: string): Buffer =>
    Buffer.concat(
      [
        ['SET', 'key', PREFIX + BODY],
        ['PING', PREFIX + body],
        ['INCR', PREFIX + BODY],
      ].map(words => encodeRequest(words)),
    )
  const log = logOf(BODY)
  blankMessages(log, ['PUBLISH', 'SPUBLISH'])
  expect(log).toEqual(logOf('\0'.repeat(BODY.length)))
})

test('an entry of an outbox keeps its name, and loses its message', () => {
  const logOf = (value: string): Buffer =>
    Buffer.from(encodeRequest(['PING', `holdfast-metadata 3:SET6:outbox4:ab 11:1${value.length}:${value}`]))
  const log = logOf(BODY)
  blankMessages(log, ['PUBLISH', 'SPUBLISH'])
  expect(log).toEqual(logOf('\0'.repeat(BODY.length)))
})
