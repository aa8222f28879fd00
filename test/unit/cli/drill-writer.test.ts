/* The writer of a drill, on a client that stands for a server. */
import { expect, test } from 'vitest'
import type { Client } from '../../../cli/jobs/drill/clients.ts'
import { PREFIX, Writer } from '../../../cli/jobs/drill/writer.ts'

test('a first write that is applied long after its connection has ended erases nothing', async () => {
  let value: string | null = null
  let late: (() => void) | null = null
  const client = {
    status: 'ready',
    on() {},
    async set(_key: string, first: string, ...options: unknown[]) {
      const apply = () => void (value = options.includes('NX') ? (value ?? first) : first)
      if (late !== null) return apply()
      late = apply
      throw new Error('Command timed out')
    },
    append: async (_key: string, entry: string) => (value += entry),
    expire: async () => 1,
    get: async () => value,
  }
  const writer = new Writer({ name: 'here', shards: [[0]], open: () => client as unknown as Client }, PREFIX)
  writer.start()
  await writer.advance(2, Infinity)
  late!()
  await writer.read(Infinity)
  const [lane] = writer.lanes
  expect(lane!.ledger.tally(lane!.value!, false)).toMatchObject({ lost: 0, doubled: 0 })
})
