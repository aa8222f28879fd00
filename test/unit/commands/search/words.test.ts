/* Synonyms, dictionaries, corrections, highlights and explanations. */
import { expect, test } from 'vitest'
import { SearchRoom, utf8 } from './search-room.ts'

const kitchen = () =>
  new SearchRoom().load(
    'FT.CREATE i SCHEMA t TEXT u TEXT n NUMERIC g TAG',
    'HSET a t kettle',
    'HSET b t kettle u nettle',
    'HSET c t settle',
    'HSET secret t mettle',
  )

test('synonyms belong to their index, and end with it', () => {
  const room = kitchen().load(
    'FT.ALIASADD other i',
    'FT.SYNUPDATE other pots Boiler kettle',
    'FT.SYNUPDATE i heat SKIPINITIALSCAN boiler',
  )
  expect(room.ask('FT.SYNDUMP i')).toEqual(['boiler', ['pots', 'heat'], 'kettle', ['pots']])
  room.load('FT.DROPINDEX i')
  expect(room.ask('FT.SYNUPDATE i pots pan')).toBe('-Unknown index name')
  expect(room.load('FT.CREATE i SCHEMA t TEXT').ask('FT.SYNDUMP i')).toEqual([])
})

test('a dictionary counts its changes, takes all words or none, and is flushed', () => {
  const room = new SearchRoom()
  expect([room.ask('FT.DICTADD d z y y x'), room.ask('FT.DICTDEL d y y w')]).toEqual([3, 1])
  expect(room.ask('FT.DICTADD d v', 'w'.repeat(1025))).toMatch(/at most 1024 bytes/)
  expect(room.ask('FT.DICTDUMP d')).toEqual(['x', 'z'])
  expect(room.load('FLUSHALL').ask('FT.DICTDUMP d')).toEqual([])
})

test('corrections come from the named fields and dictionaries, the commonest first', () => {
  const room = kitchen().load('FT.DICTADD d Fettle')
  const check = (rest: string) => [room.ask(`FT.SPELLCHECK i ${rest}`)].flat(4).join(' ')
  expect(check('xettle|settle')).toBe('TERM xettle 0.5 kettle 0.25 mettle 0.25 nettle 0.25 settle')
  expect(check('@u:xettle TERMS INCLUDE d')).toBe('TERM xettle 0.25 nettle 0 Fettle')
  expect([check('ketl'), check('ketl DISTANCE 2')]).toEqual(['TERM ketl', 'TERM ketl 0.5 kettle'])
  expect(check('fettle TERMS EXCLUDE d')).toBe('')
  expect(check('x TERMS INCLUDE e')).toBe('-Dict does not exist: e')
  room.load('ACL SETUSER u on nopass +@all ~c', 'AUTH u x')
  expect(check('mettle')).toBe('TERM mettle 0.25 settle')
})

test('HIGHLIGHT marks the forms that have matched, as they are written', () => {
  const room = kitchen().load(['HSET d u boils t', utf8('Boiling ÄPFEL, not pears.')])
  const shown = (query: string, options: string) =>
    room.ask('FT.SEARCH i', utf8(query), ...options.split(' '))[2]
  expect(shown('boil äpf*', 'HIGHLIGHT')).toEqual([
    'u',
    '<b>boils</b>',
    't',
    utf8('<b>Boiling</b> <b>ÄPFEL</b>, not pears.'),
  ])
  expect(shown('boil', 'RETURN 2 u t HIGHLIGHT FIELDS 1 u TAGS [ ]')).toEqual([
    'u',
    '[boils]',
    't',
    utf8('Boiling ÄPFEL, not pears.'),
  ])
  expect(room.ask('FT.SEARCH i boil HIGHLIGHT TAGS [')).toMatch(/^-Bad arguments for HIGHLIGHT/)
})

test('SUMMARIZE keeps the passages with the rarest words', () => {
  const filler = 'word '.repeat(12)
  const room = kitchen().load(['HSET d u short t', `${filler}kettle ${filler}hot\n\nsamovar ${filler}`])
  const shown = (options: string) => room.ask('FT.SEARCH i', 'kettle samovar', ...options.split(' '))[2]
  expect(shown('SUMMARIZE FRAGS 1 LEN 2')).toEqual(['u', 'short', 't', 'hot samovar word... '])
  expect(shown('SUMMARIZE LEN 0 SEPARATOR / HIGHLIGHT')[3]).toBe('<b>kettle</b>/<b>samovar</b>/')
})

test('an explanation shows how the clauses bind', () => {
  const room = kitchen()
  const query = ['@t:boils -@g:{x*} | @n:[(1 +inf]', 'DIALECT', '2']
  const lines = [
    'UNION {',
    '  INTERSECT {',
    '    @t:UNION {',
    '      @t:boils',
    '      @t:+boil(expanded)',
    '      @t:boil(expanded)',
    '    }',
    '    NOT{',
    '      TAG:@g {',
    '        PREFIX{x*}',
    '      }',
    '    }',
    '  }',
    '  NUMERIC {1.000000 < @n <= inf}',
    '}',
    '',
  ]
  expect(room.ask('FT.EXPLAINCLI i', ...query)).toEqual(lines)
  expect(room.ask('FT.EXPLAIN i', ...query)).toBe(lines.join('\n'))
})
