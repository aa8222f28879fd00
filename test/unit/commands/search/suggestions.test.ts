/* FT.SUG*. */
import { expect, test } from 'vitest'
import { SearchRoom, utf8 } from './search-room.ts'

test('the prefix itself comes first, and then weight counts against length', () => {
  const room = new SearchRoom().load(
    'FT.SUGADD s teapot 4 PAYLOAD p',
    'FT.SUGADD s Teacup 6',
    'FT.SUGADD s tea 1',
  )
  expect(room.ask('FT.SUGGET s TEA WITHSCORES')).toEqual(['tea', '2147483648', 'Teacup', '3', 'teapot', '2'])
  expect(room.ask('FT.SUGADD s teapot 4 INCR')).toBe(3)
  expect(room.ask('FT.SUGGET s te MAX 2 WITHPAYLOADS')).toEqual(['teapot', 'p', 'Teacup', null])
  expect(room.ask('FT.SUGGET s tea TRIM')).toEqual(['tea'])
  expect(['teacup', 'Teacup', 'tea', 'teapot'].map(text => room.ask('FT.SUGDEL s', text))).toEqual([
    0, 1, 1, 1,
  ])
  expect([room.ask('EXISTS s'), room.ask('FT.SUGLEN s'), room.ask('FT.SUGGET s t')]).toEqual([0, 0, []])
})

test('the best few are the first of all', () => {
  const room = new SearchRoom()
  const ends = ['', 'a', 'Z', '\x80', '\xf1', ...['é', '語', '𝄞'].map(utf8)]
  const weights = ['1', '0.1', '1', '2.7', '-3', '1e-9', '0.1', '1e30', '12']
  for (const [n, text] of ends
    .flatMap(first => ends.map(second => `t${first}${second}`))
    .reverse()
    .entries())
    room.load(['FT.SUGADD s', text, weights[n % weights.length]!, 'INCR'])
  for (const request of ['FT.SUGGET s t', 'FT.SUGGET s ta FUZZY']) {
    const all = room.ask(`${request} MAX 99`)
    expect(all).toHaveLength(57)
    for (let most = 1; most < all.length; most++)
      expect(room.ask(`${request} MAX ${most}`)).toEqual(all.slice(0, most))
  }
})

test('other keys and bad requests change nothing', () => {
  const room = new SearchRoom().load('ZADD z 0 m', 'SET t x')
  for (const request of [
    'FT.SUGADD z a 1',
    'FT.SUGDEL z m',
    'FT.SUGADD t a 1',
    'FT.SUGLEN t',
    'FT.SUGGET z m',
  ])
    expect(room.ask(request), request).toMatch(/^-WRONGTYPE/)
  expect(room.ask('FT.SUGADD s a many')).toBe('-ERR invalid score')
  expect(room.ask('FT.SUGADD s', 'a'.repeat(256), '1')).toMatch(/at most 255 characters/)
  expect([room.ask('DBSIZE'), room.ask('ZCARD z')]).toEqual([2, 1])
})

test('FUZZY finds exactly those that begin within one edit', () => {
  const wordsUpTo = (n: number): string[] =>
    n === 0 ? [] : [...'abé'].flatMap(first => ['', ...wordsUpTo(n - 1)].map(rest => first + rest))
  const words = wordsUpTo(5).filter((_, n) => n % 4 !== 0)
  const room = new SearchRoom().load(...words.map(word => ['FT.SUGADD s', utf8(word), '1']))
  for (const prefix of wordsUpTo(4)) {
    const edits = [...prefix].map((letter, n) => `${prefix.slice(0, n)}(.?|.${letter})${prefix.slice(n + 1)}`)
    const near = new RegExp(`^(${edits.join('|')})`)
    expect(room.ask('FT.SUGGET s', utf8(prefix), 'FUZZY', 'MAX', '999').sort(), prefix).toEqual(
      words
        .filter(word => near.test(word))
        .map(utf8)
        .sort(),
    )
  }
})
