/* The pipelines and the clients that `holdfast check --shards` names. */
import { expect, test } from 'vitest'
import { commandsOf } from '../../../cli/jobs/check/configuration.ts'
import { Traffic } from '../../../cli/jobs/check/shards/traffic.ts'

function named(lines: string, apartUs = 5): string[] {
  const traffic = new Traffic(commandsOf('server'))
  for (const [i, line] of lines.split('; ').entries())
    traffic.hear({ atUs: i * apartUs, db: 0, from: '10.0.0.5:50312', words: line.split(' ') })
  traffic.end()
  return [...traffic.refused.values()]
    .filter(({ example }) => example.reason === 'order')
    .map(({ example, tally }) => `${example.subject}: ${example.keys} ${tally.count}`)
}

test('a plain value after a write of another slot is named', () => {
  expect(named('SET a 1; GET c; SET b 1; SET a 2')).toEqual(['SET after SET: a,b 2'])
  expect(named('RPUSH a 1; SADD b 1')).toEqual(['SADD after RPUSH: a,b 1'])
})

test.each([
  'SET a 1; RPUSH b 1',
  'SET a 1; DEL b',
  'SET a 1; EXPIRE b 0',
  'SET {a}1 1; SET {a}2 1',
  'GET a; SET b 1',
  'SET a 1 NX; SET b 1',
  'SET a 1; MULTI; SET b 1; EXEC',
])('%s keeps its order', lines => expect(named(lines)).toEqual([]))

test('writes that are a round trip apart are no pipeline', () => {
  expect(named('SET a 1; SET b 1', 100)).toEqual([])
})

test('a list that is older than the name of a client does not erase it', () => {
  const traffic = new Traffic(commandsOf('server'))
  for (const line of ['CLIENT SETNAME shop', 'RENAME a b'])
    traffic.hear({ atUs: 0, db: 0, from: '10.0.0.5:50312', words: line.split(' ') })
  traffic.list('id=7 addr=10.0.0.5:50312 name= flags=N db=0 user=default lib-name=\n')
  traffic.end()
  expect([...traffic.refused.values()].flatMap(({ tally }) => [...tally.clients])).toEqual([
    '10.0.0.5 name=shop',
  ])
})
