// What RedisBloom 8.8 answered to the same requests, and payloads that it made.
import { createHash } from 'node:crypto'
import { beforeEach, expect, it } from 'vitest'
import { sketchCommands } from '../../../support/sketch-commands.ts'
import { ServerRoom } from '../server-room.ts'

let room: ServerRoom
beforeEach(() => {
  room = new ServerRoom({}, sketchCommands)
})

/** Of all lengths up to 28 bytes. */
const items = (count: number): string[] =>
  Array.from({ length: count }, (_, n) => `${'item'.slice(0, n % 5).repeat(n % 7)}${n}`)

/** The hash of all chunks of SCANDUMP, which it loads into the key `copy`. */
function copyInChunks(family: string, key: string): string {
  const hash = createHash('sha1')
  room.say('DEL copy')
  for (let cursor = '0'; ;) {
    const reply = room.raw([`${family}.SCANDUMP`, key, cursor])
    const [head, next] = /^\*2\r\n:(\d+)\r\n.*\r\n/.exec(reply)!
    if (next === '0') break
    const chunk = reply.slice(head.length, -2)
    hash.update(chunk, 'latin1')
    expect(room.raw([`${family}.LOADCHUNK`, 'copy', next, chunk])).toBe('+OK\r\n')
    cursor = next
  }
  expect(room.raw(['DUMP', 'copy'])).toBe(room.raw(['DUMP', key]))
  return hash.digest('hex')
}

it('the bits of a Bloom filter of three layers', () => {
  room.say('BF.RESERVE b 0.001 1000 EXPANSION 4')
  room.raw(['BF.MADD', 'b', ...items(8000)])
  expect(copyInChunks('BF', 'b')).toBe('6a44795d51df7010effb95d756519c973518375d')
})

it('the slots of a Cuckoo filter, after kicks and after compactions', () => {
  room.say('CF.RESERVE c 5000 BUCKETSIZE 3 EXPANSION 4')
  room.raw(['CF.INSERT', 'c', 'ITEMS', ...items(9000)])
  expect(copyInChunks('CF', 'c')).toBe('284b39795e4f320d86d8885a47fd7d443d705056')
  for (const item of items(4500)) room.raw(['CF.DEL', 'c', item])
  expect(copyInChunks('CF', 'c')).toBe('a9efdac41e01727f9c32f1f45fcadfa95a724f48')
})

it('the collisions of count-min', () => {
  room.say('CMS.INITBYDIM m 1500 3')
  room.raw(['CMS.INCRBY', 'm', ...items(3000).flatMap((item, n) => [item, String(n)])])
  expect(room.say(`CMS.QUERY m ${items(6).join(' ')}`)).toBe('[:3031 :445 :2 :2551 :2421 :2617]')
})

it('the ties of Top-K, when no chance is involved', () => {
  room.say('TOPK.RESERVE t 4 100 3 1')
  room.raw(['TOPK.INCRBY', 't', ...items(900).flatMap((item, n) => [item, String(n % 13)])])
  expect(room.say('TOPK.LIST t')).toBe('["iiiii831" "itemitemitemitem844" "ititititit12" "25"]')
})

it('the estimates of a t-digest after several compressions', () => {
  room.say('TDIGEST.CREATE d')
  room.raw([
    'TDIGEST.ADD',
    'd',
    ...Array.from({ length: 5000 }, (_, n) => String(((n * 7919) % 10_007) ** 2)),
  ])
  expect(room.say('TDIGEST.QUANTILE d 0.001 0.5 0.99')).toBe(
    '["64" "2.537721271359327e+7" "9.816435921891895e+7"]',
  )
  expect(room.say('TDIGEST.CDF d 1000 5e7')).toBe('["0.0029158767772511853" "0.7064755825201844"]')
})

it.each([
  [
    'BF.MEXISTS k a b c d',
    '[:1 :1 :1 :0]',
    'B4EwFuWiib74BAIDAgICBQICAgIEmpmZmZmZqT8CBQRK99Se3vAYQAJAQAIABQgARCCMEBIAIAICAgQEmpmZmZmZmT' +
      '8CBgQL2B94MLYeQAJAQAIABQgwAAAGAIABAAIBAA4Abz2+nFvLg2M=',
  ],
  [
    'CF.MEXISTS k a e f',
    '[:1 :1 :0]',
    'B4EwFuWiiYIUBAICAgICBQIAAgICFAIBAgIFBMsAxBACAgUEAAAGvAAOAASAgI/dmjMH',
  ],
  ['CMS.QUERY k a', '[:3]', 'B4EIxKT5Ng8QAAICAgICAwUQAwAAAAAAAAADAAAAAAAAAAAOAM23y24cL87c'],
  [
    'TOPK.LIST k WITHCOUNT',
    '["a" :3]',
    'B4FOikr5Ng8QAAICAgICAQTNzMzMzMzsPwUQF/U88gMAAAAAAAAAAAAAAAXDHjABAADgDQAEF/U88gEgGgiAgyKF83' +
      '8AAAMgCyAAAAAFAQAFAmEAAA4AiII0iqnzpfA=',
  ],
  [
    'TDIGEST.BYRANK k 0 1',
    '["1" "3"]',
    'B4FMMhL5Ng8QAAQAAAAAAABZQAQAAAAAAADwPwQAAAAAAAAIQAJCYgICAgACAQQAAAAAAAAAQAQAAAAAAAAAAAQAAA' +
      'AAAADwPwQAAAAAAAAIQAQAAAAAAADwPwQAAAAAAADwPwAOAP94McZhWXGM',
  ],
  [
    'TDIGEST.MAX k',
    '"5"',
    'B4FMMhL5Ng8QAAQAAAAAAABZQAQAAAAAAAAUQAQAAAAAAAAUQAJCYgIAAgECAAQAAAAAAAAAAAQAAAAAAADwPwAOAO' +
      'ndUWxWgU0E',
  ],
])('a payload of Redis answers %s', (request, reply, payload) => {
  expect(room.raw(['RESTORE', 'k', '0', Buffer.from(payload, 'base64').latin1Slice()])).toBe('+OK\r\n')
  expect(room.say(request)).toBe(reply)
})
