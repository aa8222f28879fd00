// The copies of queued requests are used again by later transactions.
import { expect, test } from 'vitest'
import { ServerRoom } from '../commands/server-room.ts'

test('an open transaction keeps its requests, short and long, while others run', () => {
  const room = new ServerRoom()
  const slow = room.connect()
  const values = Array.from({ length: 20 }, (_, i) => String(i).repeat(i % 3 === 0 ? 600 : i))
  room.say('MULTI', slow)
  for (const [i, value] of values.entries()) {
    room.say(`RPUSH list ${value}`, slow)
    const words = 'x '.repeat(i + 1).trim()
    expect(room.pipeline('MULTI', `LPUSH other ${words}`, 'DEL other', 'EXEC')).toContain(`[:${i + 1} :1]`)
  }
  room.logged()
  room.say('EXEC', slow)
  expect(room.logged()).toEqual(['MULTI', ...values.map(value => `RPUSH list ${value}`), 'EXEC'])
})
