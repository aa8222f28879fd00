// The worker of a snapshot writes a full sync directly to the replicas' sockets: one replica reads, the other
// does not.
import { createHash } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import type { Socket } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { until } from '../../support/appliance.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { askForFullSync } from '../persistence/saving-fixture.ts'

/** Enough data that a worker is used and that the sockets are full without a reader; hard to compress. */
const strings = 1200
const stringBytes = 32 * 1024
const markBytes = 40

let primary: ServerProcess
beforeAll(async () => {
  // Both replicas share one walk, which begins when the second one has connected.
  const args = ['--repl-diskless-sync-delay', '3600', '--repl-diskless-sync-max-replicas', '2']
  primary = await startHoldfast({ args })
  const client = await primary.connect()
  for (let at = 0; at < strings; at++) {
    const value = createHash('shake256', { outputLength: stringBytes }).update(String(at)).digest()
    await client.send('SET', `key:${at}`, value)
  }
  return () => client.close()
})
afterAll(() => primary.stop())

/** Only sockets count: the worker thread stays, with the descriptors of its event loop. */
function descriptors(): number {
  const directory = `/proc/${primary.pid}/fd`
  return readdirSync(directory).filter(fd =>
    statSync(`${directory}/${fd}`, { throwIfNoEntry: false })?.isSocket(),
  ).length
}

/** Reads up to the mark that the first lines contain; returns the payload before it. */
async function payload(socket: Socket): Promise<Buffer> {
  const chunks: Buffer[] = []
  let [mark, tail] = ['', '']
  for await (const chunk of socket) {
    chunks.push(chunk)
    mark ||= /\$EOF:([0-9a-f]{40})\r\n/.exec(Buffer.concat(chunks).toString('latin1', 0, 4096))?.[1] ?? ''
    tail = (tail + chunk.toString('latin1', Math.max(0, chunk.length - markBytes))).slice(-markBytes)
    if (mark !== '' && tail === mark) break
  }
  const all = Buffer.concat(chunks)
  return all.subarray(all.indexOf('\r\n', all.indexOf('$EOF:')) + 2, -markBytes)
}

test('a replica that does not read holds up the other until it goes, and leaves no descriptor', async () => {
  const before = descriptors()
  const [stalled, reader] = [await askForFullSync(primary), await askForFullSync(primary)]
  let received = 0
  const whole = payload(reader).then(bytes => {
    received = bytes.length
    return bytes
  })
  await until(
    'the payload is under way',
    async () => reader.bytesRead,
    bytes => bytes > 1024 * 1024,
  )
  expect(received).toBe(0)
  stalled.destroy()
  const bytes = await whole
  expect(bytes.length).toBeGreaterThan(strings * stringBytes)
  const sum = new Crc64()
  sum.update(bytes, 0, bytes.length - 8)
  expect(sum.matches(bytes, bytes.length - 8)).toBe(true)
  await until(
    'the descriptors are closed',
    async () => descriptors(),
    count => count === before,
  )
})
