import { expect, test } from 'vitest'
import { lowerCase, trim, upperCase, wordsOf } from '../../../shared/bytes/ascii.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { lookalikeIn, plainText } from '../../../shared/config/edited-text.ts'
import { readConfig } from '../../../shared/config/parse.ts'
import { fromUtf8 } from '../../../shared/config/split-args.ts'
import { filesOf } from './fixture.ts'

const text = 'port 1\nrequirepass "voilà 🙂"\n'
const utf16 = (each: string) => Buffer.from(each, 'utf16le')
const utf32 = (each: string) => Buffer.from(Uint32Array.from(each, c => c.codePointAt(0)!).buffer)

function read(files: Record<string, string>, file = 'a') {
  return [...readConfig({ file, stdin: null, options: null }, filesOf(files))].map(line => line.argv)
}

test.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
  ['two files with marks', Buffer.from(`\ufeff${text.replace('\n', '\n\ufeff')}`)],
  ['carriage returns', Buffer.from(text.replaceAll('\n', '\r'))],
])('%s is read', (_, saved) => {
  expect(plainText(saved.toString('latin1'))).toBe(fromUtf8(text))
})

test.each([
  ['UTF-16LE', utf16(`\ufeff${text}`)],
  ['UTF-16BE', utf16(`\ufeff${text}`).swap16()],
  ['UTF-16LE without a mark', utf16(text)],
  ['UTF-16BE without a mark', utf16(text).swap16()],
  ['UTF-32LE', utf32(`\ufeff${text}`)],
  ['UTF-32BE', utf32(`\ufeff${text}`).swap32()],
])('%s is refused with its cause', (_, saved) => {
  expect(() => read({ a: saved.toString('latin1') })).toThrow(/a:1: .*UTF-16 or UTF-32/)
})

test.each([
  ['UTF-16 after UTF-8', `port 1\n${utf16('requirepass x\r\n').toString('latin1')}`, /a:2: .*UTF-16/],
  ['UTF-8 after UTF-16', `${utf16('\ufeff# one\r\n').toString('latin1')}requirepass x\n`, /a:1: .*UTF-16/],
])('%s is refused with its cause', (_, saved, message) => {
  expect(() => read({ a: saved })).toThrow(message)
})

test('included files may have a mark, and lack their last line feed', () => {
  expect(read({ 'd/1': '# no end', 'd/2': '\xef\xbb\xbfhz 1', 'd/3': 'hz 2' }, 'd/*')).toEqual([
    ['hz', '1'],
    ['hz', '2'],
  ])
})

test.each([
  [fromUtf8('é\u00a0x'), 'Column 2 has a non-breaking space (U+00A0)'],
  [fromUtf8('dir \u201cx\u201d'), 'Column 5 has a typographic quote (U+201C)'],
  [fromUtf8('port \u200b1'), 'Column 6 has an invisible character (U+200B)'],
  [fromUtf8('max\u2013clients 1'), 'Column 4 has a typographic dash (U+2013)'],
])('the lookalike in %j is named', (line, message) => {
  expect(lookalikeIn(line)).toContain(message)
})

test('the bytes of other characters are neither spaces nor letters', () => {
  const word = fromUtf8('àÀßµÿ…à')
  expect(lookalikeIn(word)).toBeNull()
  expect(lowerCase(`A${word}`)).toBe(`a${word}`)
  expect(upperCase(`a${word}\xff`)).toBe(`A${word}\xff`)
  expect(trim(` \t${word}\r\n`)).toBe(word)
  expect(wordsOf(` ${word}\v${word}`)).toEqual([word, word])
})

test('a message shows bytes and ordinary strings alike', () => {
  expect(readable(`${fromUtf8('città 🙂')} in /données/日本, \xff\xc3`)).toBe('città 🙂 in /données/日本, ÿÃ')
})
