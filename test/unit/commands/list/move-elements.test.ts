// LMOVEM and BLMOVEM; the replies are those of Redis 8.10's own tests. Their log runs on a second server,
// which must then have the same data.
import { beforeEach, describe, expect, it } from 'vitest'
import { ServerRoom } from '../server-room.ts'

const check = (conversation: string): void => {
  const lines = conversation.trim().split('\n')
  const text = lines.map(line => line.trim()).join('\n')
  expect(new ServerRoom().replay(text)).toBe(text)
}

let room: ServerRoom
let replica: ServerRoom
beforeEach(() => {
  room = new ServerRoom({ 'list-max-listpack-size': '4' })
  replica = new ServerRoom({ 'list-max-listpack-size': '4' })
})

const say = (line: string): string => room.say(line)
const list = (key: string, of = room): string => of.say(`LRANGE ${key} 0 -1`).replaceAll('"', '')

/** The reply of a command and the lists `a` and `b` after it, which the replica must have too. */
function moved(line: string): string {
  const reply = say(line).replaceAll('"', '')
  for (const command of room.logged()) replica.say(command)
  for (const key of ['a', 'b']) {
    expect(list(key, replica)).toBe(list(key))
    expect(replica.say(`PTTL ${key}`)).toBe(say(`PTTL ${key}`))
    expect(replica.say(`OBJECT ENCODING ${key}`)).toBe(say(`OBJECT ENCODING ${key}`))
  }
  return `${reply} ${list('a')} ${list('b')}`
}

const count = (n: number): string => Array.from({ length: n }, (_, i) => i + 1).join(' ')

describe('LMOVEM', () => {
  it.each([
    ['LEFT RIGHT', '[1] [2 3 4 5] [x 1]'],
    ['LEFT LEFT COUNT 3 OBO', '[3 2 1] [4 5] [3 2 1 x]'],
    ['LEFT LEFT COUNT 3 BULK', '[1 2 3] [4 5] [1 2 3 x]'],
    ['RIGHT RIGHT COUNT 3 OBO', '[5 4 3] [1 2] [x 5 4 3]'],
    ['RIGHT RIGHT count 3 bulk', '[3 4 5] [1 2] [x 3 4 5]'],
    ['LEFT RIGHT COUNT 2 OBO', '[1 2] [3 4 5] [x 1 2]'],
    ['LEFT RIGHT COUNT 2 BULK', '[1 2] [3 4 5] [x 1 2]'],
    ['RIGHT LEFT COUNT 2 OBO', '[4 5] [1 2 3] [4 5 x]'],
    ['RIGHT LEFT COUNT 2 BULK', '[4 5] [1 2 3] [4 5 x]'],
    ['LEFT LEFT COUNT 1 BULK', '[1] [2 3 4 5] [1 x]'],
    ['LEFT RIGHT COUNT 100 BULK', '[1 2 3 4 5] [] [x 1 2 3 4 5]'],
    ['LEFT RIGHT EXACTLY 5 OBO', '[1 2 3 4 5] [] [x 1 2 3 4 5]'],
    ['LEFT RIGHT EXACTLY 6 OBO', '(nil) [1 2 3 4 5] [x]'],
  ])('to another list, %s', (words, expected) => {
    say(`RPUSH a ${count(5)}`)
    say('RPUSH b x')
    expect(moved(`LMOVEM a b ${words}`)).toBe(expected)
    say('DEL a b')
    say(`RPUSH a ${count(5)}`)
    expect(moved(`LMOVEM a b ${words}`)).toBe(expected.replace(/ ?x ?(?=[\d\]])/, '').replace('[]]', '[]'))
  })

  it.each([
    ['LEFT RIGHT COUNT 2 BULK', '[1 2] [3 4 5 1 2] []'],
    ['RIGHT LEFT COUNT 2 OBO', '[4 5] [4 5 1 2 3] []'],
    ['LEFT LEFT COUNT 3 OBO', '[3 2 1] [3 2 1 4 5] []'],
    ['LEFT LEFT COUNT 3 BULK', '[1 2 3] [1 2 3 4 5] []'],
    ['RIGHT RIGHT COUNT 3 OBO', '[5 4 3] [1 2 5 4 3] []'],
    ['LEFT RIGHT COUNT 9 OBO', '[1 2 3 4 5] [1 2 3 4 5] []'],
    ['LEFT LEFT COUNT 9 OBO', '[5 4 3 2 1] [5 4 3 2 1] []'],
    ['RIGHT RIGHT COUNT 5 OBO', '[5 4 3 2 1] [5 4 3 2 1] []'],
    ['RIGHT RIGHT EXACTLY 5 BULK', '[1 2 3 4 5] [1 2 3 4 5] []'],
  ])('within a list, %s', (words, expected) => {
    say(`RPUSH a ${count(5)}`)
    say('PEXPIRE a 100000')
    expect(moved(`LMOVEM a a ${words}`)).toBe(expected)
    expect(say('PTTL a')).toBe(':100000')
  })

  it('of thousands, and of large elements', () => {
    room = new ServerRoom()
    replica = new ServerRoom()
    for (let i = 0; i < 50; i++) say(`RPUSH a ${count(100).replace(/\d+/g, n => `e${i * 100 + Number(n)}`)}`)
    moved('LMOVEM a b RIGHT LEFT COUNT 3000 BULK')
    expect([say('LLEN a'), say('LLEN b'), say('LINDEX b 0')]).toEqual([':2000', ':3000', '"e2001"'])
    moved('LMOVEM b a LEFT LEFT EXACTLY 3000 OBO')
    expect([say('LLEN a'), say('EXISTS b'), say('LINDEX a 0')]).toEqual([':5000', ':0', '"e5000"'])
    say(`RPUSH b ${'x'.repeat(20_000)} ${'y'.repeat(9_000)} 17`)
    moved('LMOVEM b a RIGHT RIGHT COUNT 3 BULK')
    expect([say('LINDEX a -1'), say('LINDEX a -2')]).toEqual(['"17"', `"${'y'.repeat(9_000)}"`])
  })

  it('tells what happened', () => {
    check(`
      > RPUSH a 1 2 3
      :3
      log: RPUSH a 1 2 3
      event: 0 new a
      event: 0 rpush a
      > LMOVEM a b LEFT RIGHT COUNT 2 BULK
      ["1" "2"]
      log: MULTI
      log: RPUSH b 1 2
      log: LPOP a 2
      log: EXEC
      event: 0 new b
      event: 0 rpush b
      event: 0 lpop a
      > LMOVEM a b RIGHT LEFT
      ["3"]
      log: LMOVE a b RIGHT LEFT
      event: 0 lpush b
      event: 0 rpop a
      event: 0 del a
      > LMOVEM a b LEFT RIGHT
      (nil)
      > LMOVEM a b LEFT RIGHT COUNT 5 BULK
      (nil)
      > BLMOVEM b b LEFT LEFT 0 COUNT 2 OBO
      ["1" "3"]
      log: MULTI
      log: LPOP b 2
      log: LPUSH b 3 1
      log: EXEC
      event: 0 lpush b
      event: 0 lpop b
    `)
  })

  it('refuses', () => {
    say('RPUSH a 1 2')
    say('SET text x')
    const move = (words: string) => say(`LMOVEM ${words}`)
    expect(move('a b LEFT')).toBe("-ERR wrong number of arguments for 'lmovem' command")
    for (const n of ['0', '-1', 'a', '1.5']) {
      expect(move(`a b LEFT RIGHT COUNT ${n} BULK`)).toBe('-ERR count should be greater than 0')
      expect(move(`a b LEFT RIGHT EXACTLY ${n} OBO`)).toBe('-ERR count should be greater than 0')
    }
    for (const words of [
      'LEFT RIGHT COUNT 2',
      'LEFT RIGHT COUNT',
      'LEFT RIGHT COUNT 2 OBO extra',
      'LEFT RIGHT BAD 2 OBO',
      'LEFT RIGHT COUNT 2 BAD',
      'BAD RIGHT COUNT 2 OBO',
      'LEFT BAD COUNT 2 OBO',
      'LEFT BAD',
    ]) {
      expect(move(`a b ${words}`), words).toBe('-ERR syntax error')
    }
    expect(move('text b LEFT LEFT')).toMatch(/^-WRONGTYPE/)
    expect(move('a text LEFT LEFT COUNT 2 OBO')).toMatch(/^-WRONGTYPE/)
    expect(list('a')).toBe('[1 2]')
    expect(say('BLMOVEM a b LEFT LEFT x COUNT 2')).toBe('-ERR timeout is not a float or out of range')
    expect(say('BLMOVEM a b LEFT LEFT -1')).toBe('-ERR timeout is negative')
    expect(say('BLMOVEM a b LEFT LEFT 0 COUNT 2')).toBe('-ERR syntax error')
  })
})

describe('BLMOVEM', () => {
  it('takes what there is of COUNT, and waits while there is nothing', () => {
    const waiter = room.connect()
    expect(room.say('BLMOVEM a b LEFT RIGHT 0 COUNT 5 BULK', waiter)).toBe('')
    say('RPUSH a 1 2')
    expect(room.heard(waiter)).toBe('*2\r\n$1\r\n1\r\n$1\r\n2\r\n')
    expect(list('b')).toBe('[1 2]')
  })

  it.each([
    ['RPUSH', 'RPUSH a 3'],
    ['LINSERT', 'LINSERT a AFTER 2 3'],
    ['LMOVE', 'LMOVE feed a LEFT RIGHT'],
    ['LMOVEM', 'LMOVEM feed a LEFT RIGHT COUNT 1 OBO'],
    ['SORT', 'SORT numbers STORE a'],
    ['RENAME', 'RENAME ready a'],
    ['RPUSHX', 'RPUSHX a 3'],
  ])('waits until there are EXACTLY as many, which %s brings', (_, line) => {
    const waiter = room.connect()
    say('RPUSH a 1')
    say('RPUSH feed 3')
    say('RPUSH numbers 3 1 2')
    say('RPUSH ready 1 2 3')
    expect(room.say('BLMOVEM a b LEFT RIGHT 0 EXACTLY 3 BULK', waiter)).toBe('')
    say('RPUSH a 2')
    expect(room.heard(waiter)).toBe('')
    say(line)
    expect(room.heard(waiter)).toBe('*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n')
    expect([list('a'), list('b')]).toEqual(['[]', '[1 2 3]'])
  })

  it('ends with a null array', () => {
    const waiter = room.connect()
    room.say('BLMOVEM a b LEFT RIGHT 1 EXACTLY 3 BULK', waiter)
    room.pass(1000)
    room.engine.endTurn()
    expect(room.heard(waiter)).toBe('*-1\r\n')
    say('MULTI')
    say('BLMOVEM a b LEFT RIGHT 0 EXACTLY 3 BULK')
    expect(say('EXEC')).toBe('[(nil)]')
  })
})
