/*
 * For PROXY=shards: a test that was written for one server ends where it gets one of the refusals of
 * docs/shards.md, and is counted. test/differential/shards.test.ts judges whether those are justified.
 */
import { afterAll, aroundEach } from 'vitest'
import { tagged, untagged } from './one-slot.ts'
import { encodeRequest, RawClient } from './raw-client.ts'
import type { Reply } from './reply.ts'

const REFUSAL = new RegExp(
  [
    '^CROSSSLOT',
    'is about one node',
    'not allowed in cluster mode',
    'denied in Cluster mode',
    'cannot be part of a transaction',
    '^ERR With shards',
    'non local key',
    'not in the slot of a declared key',
    "'no-cluster' flag",
    'do not hash to the same slot',
  ].join('|'),
)

const counts = { whole: 0, refused: 0 }
const { next, write } = RawClient.prototype
/** Most conversations about waiting have several keys, and would end at once. */
let isInOneSlot = false

RawClient.prototype.write = function (bytes) {
  write.call(this, isInOneSlot && typeof bytes !== 'string' ? tagged(Buffer.from(bytes)) : bytes)
}

RawClient.prototype.next = async function (patienceMs) {
  return judged(await next.call(this, patienceMs))
}

/** All replies are read first, or the next test that uses this connection would take them for its own. */
RawClient.prototype.pipeline = async function (requests) {
  this.write(Buffer.concat(requests.map(encodeRequest)))
  const replies: Reply[] = []
  while (replies.length < requests.length) replies.push(await next.call(this))
  return replies.map(judged)
}

function judged(reply: Reply): Reply {
  if (reply.kind !== 'error' || !REFUSAL.test(reply.text)) return isInOneSlot ? untagged(reply) : reply
  throw Object.assign(new Error(reply.text), { name: 'Refusal' })
}

aroundEach(async (run, { task }) => {
  isInOneSlot = task.fullTestName.startsWith('Holdfast > waiting')
  await run()
  const hasEndedThere = task.result!.errors?.every(({ name }) => name === 'Refusal')
  counts[hasEndedThere ? 'refused' : 'whole']++
  if (hasEndedThere) Object.assign(task.result!, { state: 'pass', errors: [] })
})

afterAll(() => console.log(`${counts.whole} tests ran whole, and ${counts.refused} up to a refusal.`))
