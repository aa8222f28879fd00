// Under `ulimit -d` allocations fail, and V8 ends the process if one of its own does. The server stays clear.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { ARENA_FULL } from '../../../server/memory/reserve.ts'
import { encodeRequest } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'

test.runIf(process.platform === 'linux')('readers, data and saves leave memory to the runtime', async () => {
  const server = await startHoldfast({ args: ['--client-output-buffer-limit', 'replica 0 0 0'] })
  const mappedKib = Number(/VmData:\s*(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'latin1'))![1])
  await server.kill9()
  server.dataKib = mappedKib + 300 * 1024
  await server.start()
  const [client, reader, replica] = await Promise.all([server.connect(), server.connect(), server.connect()])

  await client.send('SETRANGE', 'k', 50_000, 'x')
  replica.stopReading()
  replica.write(encodeRequest(['PSYNC', '?', '-1']))
  for (let n = 0; n < 400 && !server.output.includes('output buffer limits'); n++)
    await client.send('SET', 'large', Buffer.alloc(1_000_000))
  expect(server.output).toContain('output buffer limits')

  // Until its replies are collected, they may leave no room for writes.
  reader.stopReading()
  reader.write(Buffer.concat(Array(9000).fill(encodeRequest(['GET', 'k']))))
  await expect.poll(() => server.output).toContain('Evicting client')

  const replies = await client.pipeline(Array.from({ length: 200 }, (_, n) => ['SETRANGE', n, 1e6, 'x']))
  expect(replies.at(-1)).toMatchObject({ text: ARENA_FULL })
  await client.send('BGSAVE')
  await expect.poll(() => server.output).toContain('Background saving terminated with success')

  const keys = plain(await client.send('DBSIZE'))
  await server.kill9()
  await server.start()
  expect(plain(await (await server.connect()).send('DBSIZE'))).toBe(keys)
})

test.runIf(process.platform === 'linux')(
  'small writes beside a large value do not each read /proc',
  async () => {
    const server = await startHoldfast()
    await server.kill9()
    server.dataKib = 3 * 2 ** 20
    await server.start()
    const client = await server.connect()
    const reads = () => Number(/syscr: (\d+)/.exec(readFileSync(`/proc/${server.pid}/io`, 'latin1'))![1])
    // Any write to this hash might have to move the large field.
    await client.send('HSET', 'h', 'large', Buffer.alloc(9 * 2 ** 20))
    const before = reads()
    const replies = await client.pipeline(Array.from({ length: 10_000 }, (_, n) => ['HSET', 'h', n, 'v']))
    expect(plain(replies.at(-1)!)).toBe(1)
    expect(reads() - before).toBeLessThan(replies.length)
  },
)
