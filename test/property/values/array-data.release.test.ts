import { expect, it } from 'vitest'
import { arrayCommands } from '../../../server/commands/array/index.ts'
import { leaked, Subject } from '../../unit/keyspace/snapshot-scene.ts'
import { describePagedType } from './paged-contract.ts'

function element(random): string {
  const n = random.below(1000)
  return [
    `${n - 500}`,
    `${n / 4}`,
    `${2n ** 62n - BigInt(n)}`,
    'x'.repeat(n % 40),
    'y'.repeat(230 + (n % 50)),
  ][random.below(5)]
}

const elements = (random, count: number): string[] => Array.from({ length: count }, () => element(random))

describePagedType('array', {
  commands: arrayCommands,
  fill(subject) {
    subject.say('ARINSERT', 'small', 'a', 12, 1.5, 'a longer text', 'z'.repeat(300), 2n ** 60n)
    subject.say('ARMSET', 'small', 70, -1, 2n ** 63n, 'far')
    subject.say('ARINSERT', 'big', ...elements(subject.random, 5000), 'z'.repeat(70_000))
  },
  change(subject, key) {
    const { random } = subject
    const n = random.below(key === 'big' ? 5000 : 80)
    const requests = [
      ['ARSET', key, n, ...elements(random, 1 + random.below(100))],
      ['ARMSET', key, n, element(random), n * 3, element(random)],
      ['ARINSERT', key, element(random)],
      ['ARDEL', key, n, n + 2],
      ['ARDELRANGE', key, n, n + random.below(150)],
      ['ARSEEK', key, n],
      ['ARSCAN', key, n, 0, 'LIMIT', 9],
      random.below(8) === 0 ? ['ARRING', key, 4000 + n, 'r'] : ['ARLASTITEMS', key, 5],
    ]
    subject.say(...requests[random.below(requests.length)])
  },
})

it.each([
  ['in a few pages', 300, 1n, 10],
  ['in slices that change their form', 200, 201n, 10],
  ['in slices that are always dense', 200, 201n, 0],
  ['in slices that are sparse up to a page', 300, 29n, 256],
  ['in a slice each, up to the highest indexes', 1500, 2n ** 53n + 4097n, 10],
])('an array holds what a map holds, with elements %s', (_, positions, stride, kmax) => {
  const subject = new Subject(Number(process.env.HOLDFAST_SEED ?? 1), arrayCommands)
  const { random } = subject
  subject.room.server.keyspace.limits.arraySparseKmax = kmax
  const model = new Map<number, string>()
  const index = (n: number) => BigInt(n) * stride
  const position = (n: bigint) => (n < 2n ** 63n ? `:${n}\r\n` : bulk(String(n)))
  const bulk = (text?: string) => (text === undefined ? '$-1\r\n' : `$${text.length}\r\n${text}\r\n`)
  for (let step = 0; step < 3000; step++) {
    const [n, other, choice] = [random.below(positions), random.below(positions), random.below(100)]
    const between = (a: number, b: number) =>
      [...model.keys()].filter(k => (k - a) * (k - b) <= 0).sort((x, y) => (a <= b ? x - y : y - x))
    if (choice < (step < 2000 ? 80 : 30)) {
      const text = element(random)
      expect(subject.say('ARSET', 'a', index(n), text)).toBe(model.has(n) ? ':0\r\n' : ':1\r\n')
      model.set(n, text)
    } else if (choice < 90) {
      expect(subject.say('ARGET', 'a', index(n))).toBe(bulk(model.get(n)))
      expect(subject.say('ARDEL', 'a', index(n))).toBe(model.delete(n) ? ':1\r\n' : ':0\r\n')
    } else if (choice < 95) {
      const end = Math.max(0, n - random.below(step < 2000 ? 5 : positions / 2))
      const removed = between(n, end).filter(k => model.delete(k))
      expect(subject.say('ARDELRANGE', 'a', index(n), index(end))).toBe(`:${removed.length}\r\n`)
    } else {
      const pairs = between(n, other).map(k => `*2\r\n${position(index(k))}${bulk(model.get(k))}`)
      expect(subject.say('ARSCAN', 'a', index(n), index(other))).toBe(`*${pairs.length}\r\n${pairs.join('')}`)
      expect(subject.say('ARCOUNT', 'a')).toBe(`:${model.size}\r\n`)
      expect(subject.say('ARLEN', 'a')).toBe(
        position(model.size === 0 ? 0n : index(Math.max(...model.keys())) + 1n),
      )
    }
  }
  expect(leaked(subject.keyspace)).toBe(0)
})
