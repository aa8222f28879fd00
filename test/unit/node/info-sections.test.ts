/* Parts of INFO that clients of Redis 8 expect. */
import { expect, test } from 'vitest'
import { NodeGroup } from './group.ts'

function start() {
  const group = new NodeGroup()
  return (line: string) => group.ask(group.a, ...line.split(' '))
}

test('the keyspace line counts the hashes that have a field with an expiry', () => {
  const say = start()
  for (const line of ['HSET plain f v', 'HSETEX a EX 100 FIELDS 2 f v g w', 'HSETEX b EX 100 FIELDS 1 f v'])
    say(line)
  expect(say('INFO keyspace')).toContain('keys=3,expires=0,avg_ttl=0,subexpiry=2')
  say('HPERSIST b FIELDS 1 f')
  expect(say('INFO keyspace')).toContain('subexpiry=1')
})

test('the figures of search are a part of the section modules, but not of the default', () => {
  const say = start()
  expect(say('INFO modules')).toMatch(/module:name=search.*search_number_of_indexes:0/s)
  expect(say('INFO')).not.toContain('search_number_of_indexes')
})
