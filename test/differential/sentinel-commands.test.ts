/*
 * The same requests to a redis-sentinel and to ours, which watch the same two ports without servers: their
 * replies and the events that they publish. Commands that only later versions or our sentinel have are tested
 * separately, with the expected value.
 */
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { splitArgs } from '../../shared/config/split-args.ts'
import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { type ServerProcess, startSentinel } from '../support/servers.ts'
import { entriesOf } from './help.ts'
import { commandLines, laterLines, ourCommands, sentinelLines } from './sentinel-lines.ts'

const config = `
sentinel monitor m 127.0.0.1 17010 2
sentinel monitor other 127.0.0.1 17011 1
`

let real: ServerProcess
let ours: ServerProcess
let theirs: RawClient
let mine: RawClient

beforeAll(async () => {
  ;[real, ours] = await Promise.all([startSentinel({ config }, 'redis'), startSentinel({ config })])
  ;[theirs, mine] = await Promise.all([real.connect(), ours.connect()])
})

function ask(client: RawClient, line: string): Promise<unknown> {
  return client.send(...(splitArgs(line) ?? [])).then(plain)
}

describe('SENTINEL', () => {
  test.each(sentinelLines)('%s', async line => {
    const [expected, found] = await Promise.all([ask(theirs, line), ask(mine, line)])
    expect(found).toEqual(expected)
  })

  test('the events of all that', async () => {
    const told = (process: ServerProcess) =>
      process.output.match(/[+-](monitor|set|reset-master|vote-for-leader) .*/g)
    // A line of the log may arrive after the reply.
    await vi.waitFor(() => expect(told(ours)?.sort()).toEqual(told(real)?.sort()), 30_000)
  })

  test.each(laterLines)('%s', async (line, expected) => {
    expect(await ask(mine, line)).toEqual(expected)
  })

  test.each(['SENTINEL', 'COMMAND'])('%s HELP has every entry of a redis-sentinel', async container => {
    const [expected, found] = await Promise.all([entriesOf(theirs, container), entriesOf(mine, container)])
    expect(expected).toContain('HELP')
    expect(expected.filter(name => !found.includes(name))).toEqual([])
  })
})

describe('other commands', () => {
  test.each(commandLines)('%s', async line => {
    const [expected, found] = await Promise.all([ask(theirs, line), ask(mine, line)])
    expect(found).toEqual(expected)
  })

  test('COMMAND LIST: every command of a redis-sentinel, and those that are told apart', async () => {
    const names = async (client: RawClient) => (await ask(client, 'COMMAND LIST')) as string[]
    const [expected, found] = [await names(theirs), await names(mine)]
    expect(expected.filter(name => !found.includes(name)).sort()).toEqual([])
    expect(found.filter(name => !expected.includes(name)).sort()).toEqual([...ourCommands].sort())
  })
})
