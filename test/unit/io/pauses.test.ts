/* A connection that is paused reads nothing, however soon that follows its resumption. */
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { setImmediate as nextRound } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Connection } from '../../../shared/io/net/connection.ts'
import { listen } from '../../../shared/io/net/listener.ts'

test('a pause in the tick of a resumption holds', async () => {
  const accepted = Promise.withResolvers<Connection>()
  const listener = await listen({ host: '127.0.0.1', port: 0 }, 10, socket =>
    accepted.resolve(new Connection(socket)),
  )
  const client = connect((listener.address() as AddressInfo).port, '127.0.0.1')
  const [connection] = await Promise.all([accepted.promise, once(client, 'connect')])
  let bytes = 0
  connection.open({ data: (_, n) => void (bytes += n), closed() {} })
  connection.pause(true)
  await new Promise(written => client.write('PING\r\n', written))
  for (let round = 0; round < 5; round++) await nextRound()
  const whilePaused = bytes
  connection.pause(false)
  while (bytes === 0) await nextRound()
  for (const each of [client, connection]) each.destroy()
  listener.close()
  expect([whilePaused, bytes]).toEqual([0, 6])
})
