/* The commands of arrays, and their words: indexes at the edges of pages, slices and 64 bits. */
import { syntaxes, type Vocabulary } from '../streams/grammar.ts'
import { float, integer } from '../streams/numbers.ts'
import type { Random } from '../streams/random.ts'

const EDGES = [64n, 4096n, 2n ** 32n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 3n]
const ODD_INDEXES = ['-1', '+3', ' 4', '007', '-0', '-01', '1.0', '', '5\0x', '18446744073709551616']
const ODD_NUMBERS = ['-0.0', '-0', '1.0', '1.50', 'inf', '-inf', '1e4932', '0x10', '2305843009213693952']
const ATOMS = String.raw`a b B 1 . \d \D \w \W \s \. \x31 \x{20} \xe9 [a-c] [^a] []a] [a-] [[:upper:]] [\d] \Qa.\E`
const BROKEN = String.raw`( [ [] a** a{ a{} a{2,1} a{256} [b-a] [[:foo:]] [[.a.]] \ (a)\1 \2 (?x) ) *a a{1}{2} (?i)a`

function index(random: Random): string {
  const choice = random.real()
  if (choice < 0.7) return String(random.integer(0, random.pick([12, 150, 150, 9000])))
  if (choice < 0.98) return String(random.pick(EDGES) + BigInt(random.integer(-3, 3)))
  return random.pick(ODD_INDEXES)
}

function element(random: Random): string {
  const choice = random.real()
  if (choice < 0.2) return String(random.integer(-300, 300))
  if (choice < 0.3) return integer(random)
  if (choice < 0.4) return String(random.integer(-90_000, 90_000) / random.pick([10, 16, 1000, 7]))
  if (choice < 0.43) return float(random)
  if (choice < 0.45) return random.pick(ODD_NUMBERS)
  if (choice < 0.5) return 'ab'.repeat(random.integer(120, 135))
  return Array.from({ length: random.integer(0, 9) }, () => random.pick([...'aabAB1. \n\xe9\xc9'])).join('')
}

function expression(random: Random, depth = 0): string {
  const pieces = Array.from({ length: random.integer(1, 3) }, () => {
    const isGroup = depth === 0 && random.chance(0.2)
    const atom = isGroup
      ? `(${expression(random, 1)}|${expression(random, 1)})`
      : random.pick(ATOMS.split(' '))
    return atom.endsWith('E') ? atom : atom + random.pick(['', '', '', '*', '+', '?', '{2}', '{1,2}', '+?'])
  })
  if (depth > 0) return pieces.join('')
  // Redis misses some matches if an anchor is inside a repeated group.
  return random.pick(['', '', '^']) + pieces.join('') + random.pick(['', '', '$'])
}

export const arrayWords: Vocabulary = {
  array: random => `array:${random.integer(0, 3)}`,
  ring: random => `array:${random.integer(3, 5)}`,
  at: index,
  near: random => String(random.integer(0, 200)),
  size: random => String(random.pick([1, 3, 3, 20, 20, 20, 70, 70, 0, 2 ** 62])),
  // In Redis `$` also matches before a zero byte.
  element: random => element(random).replaceAll('\0', ''),
  needle: random => random.pick(['', 'a', 'Ab', 'aa', '1', '\xe9', '.']),
  glob: random => random.pick(['*', 'a*', '*B', '?', '[a-b]*1*', '-*', '']),
  expression: random => (random.chance(0.15) ? random.pick(BROKEN.split(' ')) : expression(random)),
}

export const arraySyntaxes = syntaxes(`
  4 ARSET <array> <at> <element>...
  2 ARSET <array> <near> <element>... <element>... <element>... <element>... <element>... <element>...
  3 ARMSET <array> (<at> <element>)...
  3 ARINSERT <array> <element>...
  5 ARRING <ring> <size> <element>...
  ARSEEK <array> <at>
  0.3 ARSEEK <ring> <near>
  2 ARDEL <array> <at>...
  0.2 ARDEL <ring> <near>
  0.3 ARDELRANGE <array> (<at> <at>)...
  0.5 ARDELRANGE <array> <near> <near>
  ARGET <array> <at>
  ARMGET <array> <at>...
  ARGETRANGE <array> <at> <at>
  2 ARSCAN <array> <at> <at> [LIMIT <size>]
  ARLASTITEMS (<array>|<ring>) (0|1) [REV]
  ! ARRING gapless <size> <element>... ; ARLASTITEMS gapless <size> [REV]
  (ARLEN|ARCOUNT|ARNEXT) (<array>|<ring>)
  5 AROP <array> (<at> <at>|<near> <near>) (SUM|MIN|MAX|AND|OR|XOR|USED|MATCH <element>)
  2 ARGREP <array> (-|+|<at>) (-|+|<at>) (EXACT <needle>|MATCH <needle>|GLOB <glob>)... [AND|OR] [NOCASE] [WITHVALUES] [LIMIT <size>]
  3 ARGREP <array> - + RE <expression> [RE <expression>] [AND] [NOCASE] WITHVALUES
  ! 0.5 DUMP (<array>|<ring>)
  ! 0.3 (TYPE|OBJECT ENCODING|PERSIST) <array>
  ! 0.2 COPY <array> <array> REPLACE
  ! 0.1 EXPIRE <ring> 1000
  ! 0.05 SET <array> text ; ARLEN @ ; ARINSERT @ a ; DEL @
  ! 0.05 DEL <array>
`)
