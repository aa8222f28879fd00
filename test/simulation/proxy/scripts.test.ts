/* What a client has learned of the cache of scripts still holds after a failover. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { start } from './start.ts'

const SCRIPT = "return(redis.call('INCRBY','to',ARGV[1]))"
const shaOf = (source: string): string => createHash('sha1').update(source).digest('hex')
const SHA = shaOf(SCRIPT)
const TRANSFER = ['MULTI', 'DECRBY from 5', `EVALSHA ${SHA} 0 5`]

test.each([
  ['SCRIPT EXISTS', `SCRIPT EXISTS ${SHA}`, 'receipt'],
  ['SCRIPT EXISTS without quorum writes', `SCRIPT EXISTS ${SHA}`, 'no'],
  ['EVALSHA', `EVALSHA ${SHA} 0 0`, 'receipt'],
  ['EVAL', `EVAL ${SCRIPT} 0 0`, 'receipt'],
  ['SCRIPT LOAD', `SCRIPT LOAD ${SCRIPT}`, 'receipt'],
] as const)('the next primary has a script that another connection knew from %s', (_, line, mode) => {
  const it = start(mode)
  it.ask(`EVAL ${SCRIPT} 0 0`)
  it.connect(line).close()
  const client = it.connect(...TRANSFER)
  it.failOver()
  expect(client.ask('EXEC'), 'the transaction').toBe('*2\r\n:-5\r\n:5')
  expect([client.ask('SCRIPT FLUSH'), client.ask(`SCRIPT EXISTS ${SHA}`)]).toEqual(['+OK', '*1\r\n:0'])
})

test('nothing of a transaction runs if a failover has lost its script', () => {
  const it = start()
  it.ask(`EVAL ${SCRIPT} 0 0`)
  const client = it.connect(...TRANSFER)
  it.failOver()
  expect(client.ask('EXEC'), 'the transaction').toMatch(/^-EXECABORT .*NOSCRIPT/)
  for (const line of TRANSFER.toSpliced(1, 0, `EVAL ${SCRIPT} 0 0`)) client.ask(line)
  expect(client.ask('EXEC')).toBe('*3\r\n:0\r\n:-5\r\n:5')
})

test('a script that cannot be copied now is not promised', () => {
  const it = start()
  it.ask(`EVAL ${SCRIPT} 0 0`)
  const client = it.connect('CLIENT PAUSE 60000 WRITE')
  const { pauses } = it.servers[0].node.server
  pauses.freeze(true)
  expect(client.ask(`SCRIPT EXISTS ${SHA}`)).toBe('*1\r\n:0')
  pauses.freeze(false)
  expect(client.ask(`SCRIPT EXISTS ${SHA}`)).toBe('*1\r\n:1')
})

test('the copies are bounded, and scripts that only EVAL has used displace none', () => {
  const it = start()
  const client = it.connect()
  const copiesAfter = (line: (i: number) => string): number => {
    for (let i = 0; i < 1100; i++) client.send(line(i))
    it.world.runUntil(() => client.replies.length === 1100)
    it.world.run(10)
    client.replies.length = 0
    return it.servers[1].node.server.metadata.count('script-copy')
  }
  expect([copiesAfter(i => `EVAL return(${i}) 0`), copiesAfter(i => `SCRIPT LOAD return(-${i})`)]).toEqual([
    250, 1000,
  ])
})
