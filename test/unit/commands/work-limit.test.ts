// Short requests that would take minutes, on values of unusual shapes.
import { expect, it } from 'vitest'
import { timeSeriesCommands } from '../../../server/commands/time-series/index.ts'
import { TOO_MUCH_WORK } from '../../../server/commands/work-limit.ts'
import { clientState } from '../../../shared/client/client.ts'
import { sketchCommands } from '../../support/sketch-commands.ts'
import { ServerRoom } from './server-room.ts'

const newRoom = () =>
  new ServerRoom({ 'repl-backlog-size': '8mb' }, [...sketchCommands, ...timeSeriesCommands])
const times = (count: number, words: string): string =>
  Array.from({ length: count }, (_, n) => words.replaceAll('#', String(n))).join(' ')

function expectReplicaAgrees(room: ServerRoom): void {
  const replica = newRoom()
  const primary = replica.connect()
  primary.set(clientState.master)
  for (const request of room.logged()) replica.say(request, primary)
  expect(replica.raw(['DUMP', 'k'])).toBe(room.raw(['DUMP', 'k']))
}

it('equal items take a Cuckoo filter only to cf-max-expansions', () => {
  const room = newRoom()
  expect(room.say(`CF.INSERT k ITEMS ${times(20_000, 'a')}`)).toBe(
    `[${times(128, ':1')} ${times(19_872, ':-1')}]`,
  )
  expect(room.say('CF.INFO k')).toContain('filters :32 ')
  expectReplicaAgrees(room)
})

it('distinct items may take it further, as in Redis', () => {
  expect(newRoom().say(`CF.INSERT k CAPACITY 64 ITEMS ${times(5000, '#')}`)).toBe(`[${times(5000, ':1')}]`)
})

const digest = ['TDIGEST.CREATE k COMPRESSION 100000', `TDIGEST.ADD k ${times(60_000, '#')}`]

it.each([
  ['CMS.INCRBY k', times(1000, 'a 1'), ['CMS.INITBYDIM k 1 1000000']],
  ['CMS.QUERY k', 'a'.repeat(20_000), ['CMS.INITBYDIM k 1 1000000']],
  ['CMS.MERGE k 5000', times(5000, 'k'), ['CMS.INITBYDIM k 1000000 1']],
  ['TOPK.ADD k', times(1000, '#'), ['TOPK.RESERVE k 1 1 1000000 0.9']],
  ['TOPK.QUERY k', times(10_000, '#'), ['TOPK.RESERVE k 1000000']],
  ['TOPK.INCRBY k', 'a 100000', ['TOPK.RESERVE k 1 1 100000 0.9']],
  ['TDIGEST.MERGE k 5000', times(5000, 'k'), digest],
  ['TDIGEST.CDF k', times(100_000, '#'), digest],
  ['CF.COMPACT', 'k', [`CF.INSERT k ITEMS ${times(2000, 'a')}`]],
])('%s is refused before it begins', (command, rest, setup) => {
  const room = newRoom()
  room.server.store.set([['cf-max-expansions', '1000']])
  room.pipeline(...setup)
  room.logged()
  expect(room.say(`${command} ${rest}`)).toContain(TOO_MUCH_WORK)
  expect(room.logged()).toEqual([])
})

it('a replica does what its primary has accepted', () => {
  const room = newRoom()
  room.say('TOPK.RESERVE k 1 1 10000 0.9')
  const primary = room.connect()
  primary.set(clientState.master)
  room.say('TOPK.INCRBY k a 100000', primary)
  expect(room.say('TOPK.COUNT k a')).toBe('[:100000]')
})

it.each([
  [
    'CF.INSERT k ITEMS',
    `${times(1000, 'a')} b`,
    ':-1',
    ['CF.RESERVE k 65536 BUCKETSIZE 255 MAXITERATIONS 65535 EXPANSION 0'],
  ],
  ['TOPK.INCRBY k', `a 180 ${times(1000, '# 100000')}`, TOO_MUCH_WORK, ['TOPK.RESERVE k 1 1 2500 0.9']],
  ['BF.MADD k', times(10, times(1500, '#')), TOO_MUCH_WORK, ['BF.RESERVE k 0.01 1 EXPANSION 1']],
  [
    'TS.MADD',
    `k 70000 1 ${times(4000, 'k 59999 2')} k 70001 1`,
    TOO_MUCH_WORK,
    ['TS.CREATE k CHUNK_SIZE 1048576', `TS.MADD ${times(60_000, 'k # 1')}`],
  ],
])('%s ends at the limit, and logs what it has done', { tags: 'release' }, (command, rest, last, setup) => {
  const room = newRoom()
  room.pipeline(...setup)
  expect(room.say(`${command} ${rest}`).slice(-last.length - 1, -1)).toBe(last)
  expectReplicaAgrees(room)
})
