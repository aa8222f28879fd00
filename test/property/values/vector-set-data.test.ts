import { expect, it } from 'vitest'
import { vectorSetCommands } from '../../../server/commands/vector-set/index.ts'
import { Subject } from '../../unit/keyspace/snapshot-scene.ts'
import { describePagedType } from './paged-contract.ts'

const FORMS = {
  small: { before: ['REDUCE', 2], dimensions: 3, names: 5, after: ['M', 4] },
  big: { before: [], dimensions: 120, names: 220, after: ['NOQUANT', 'M', 4] },
}

/** Few different components, so that many distances are equal. */
function vector({ random }, dimensions) {
  return [
    'FP32',
    Buffer.from(Float32Array.from({ length: dimensions }, () => random.below(3)).buffer).latin1Slice(),
  ]
}

function add(subject, key, n, { before, dimensions, after } = FORMS[key]) {
  const attributes = n % 2 === 0 ? ['SETATTR', `{"n":${n}}`] : []
  return subject.say(
    'VADD',
    key,
    ...before,
    ...vector(subject, dimensions),
    n,
    ...after,
    'EF',
    12,
    ...attributes,
  )
}

function change(subject, key, form = FORMS[key]) {
  const { random } = subject
  const n = random.below(form.names)
  const choice = random.below(10)
  if (choice < 5) add(subject, key, n, form)
  else if (choice < 7) subject.say('VREM', key, n)
  else if (choice < 9) subject.say('VSETATTR', key, n, 'x'.repeat(random.below(3) * 40))
  else subject.say('VSIM', key, 'ELE', n, 'EF', 2, 'COUNT', 2, 'FILTER', '.n > 1')
}

describePagedType('vectorset', {
  commands: vectorSetCommands,
  fill(subject) {
    for (const [key, { names }] of Object.entries(FORMS)) for (let n = 0; n < names; n++) add(subject, key, n)
  },
  change,
})

it.each(['Q8', 'BIN'])('a loaded set of %s goes on as the original does', quantization => {
  const form = { before: [], dimensions: 6, names: 200, after: [quantization, 'M', 4] }
  const [original, reloaded] = [new Subject(1, vectorSetCommands), new Subject(1, vectorSetCommands)]
  for (let round = 0; round < 10; round++) {
    for (const subject of [original, reloaded]) for (let n = 0; n < 120; n++) change(subject, 'key', form)
    const reply = reloaded.say('DUMP', 'key')
    expect(reply).toBe(original.say('DUMP', 'key'))
    expect(reloaded.say('RESTORE', 'key', 0, reply.slice(reply.indexOf('\n') + 1, -2), 'REPLACE')).toBe(
      '+OK\r\n',
    )
  }
})

it('names stay in order while their leaves split and vanish', () => {
  const subject = new Subject(1, vectorSetCommands)
  const range = (...bounds) => subject.say('VRANGE', 'key', ...bounds).match(/n\d+/g) ?? []
  const names = Array.from({ length: 2500 }, (_, i) => `n${(i * 7919) % 2500}`)
  for (const name of names) subject.say('VADD', 'key', ...vector(subject, 3), name, 'EF', 1, 'M', 4)
  names.sort()
  for (const name of names.splice(0, 1200)) expect(subject.say('VREM', 'key', name)).toBe(':1\r\n')
  expect(range('-', '+')).toEqual(names)
  for (let i = 0; i < names.length; i++) expect(range(`(${names[i]}`, '+', 1)[0]).toBe(names[i + 1])
  expect(range(`[${names[9]}`, `(${names[1200]}`)).toEqual(names.slice(9, 1200))
  expect(range(`[${names[1200]}`, `(${names[9]}`)).toEqual([])
})
