/* Which tasks are closed when other clients have used up the proxy's budget. */
import { expect, test } from 'vitest'
import { Budget } from '../../../proxy/core/budget.ts'
import { Call } from '../../../proxy/core/shards/call.ts'
import type { Legs } from '../../../proxy/core/shards/legs.ts'
import { Output } from '../../../proxy/core/shards/output.ts'

const MIB = 1 << 20

function start(usedMib: number) {
  const budget = new Budget(64 * MIB)
  budget.bytes = usedMib * MIB
  return new Output(budget).taskReplies
}

const legWith = (...calls: Call[]): Legs => ({ all: () => [{ calls }] }) as unknown as Legs

test('a reply that can be passed on is not closed for a helper call before it', () => {
  const taskReplies = start(65)
  const [helper, first, second] = [new Call(), new Call(), new Call()]
  taskReplies.allowStreaming({ calls: [first, second], elements: () => null })
  taskReplies.add(2 * MIB)
  expect(taskReplies.exceedsBudget(legWith(helper, first, second))).toBe(false)
  expect(taskReplies.exceedsBudget(legWith(helper, second, first))).toBe(true)
  expect(taskReplies.exceedsBudget(legWith(helper))).toBe(true)
})

test.each([
  [2, 65, false],
  [16, 65, false],
  [17, 17, true],
  [2, 129, true],
])(
  'replies of %i MiB that are held whole, with %i of 64 MiB in use: closed is %s',
  (held, used, isClosed) => {
    const taskReplies = start(used)
    taskReplies.add(held * MIB)
    expect(taskReplies.exceedsBudget(legWith())).toBe(isClosed)
  },
)
