/*
 * Exactly once (docs/internals/proxy.md) as a small model, of which every state is visited: a client sends
 * GET, INCR, INCR through up to three connections. A connection that the proxy has left may still deliver its
 * requests. An election keeps any part of the log that has what is committed, and may choose the same server.
 */
import { expect, test } from 'vitest'

const RULES = [
  'a trailer is one transaction with its write',
  'a trailer has the earlier replies that the proxy may lack',
  'an attachment ends the older connections',
  'a connection ends with its epoch',
  'the answer waits for the commit',
  'a forgotten entry means unknown',
  'a missing reply means unknown',
] as const
type Rule = (typeof RULES)[number]

/** Request n is right with the reply n; the first is the read. */
const REQUESTS = 3
type Replies = Record<number, number>
type Entry = { adds: number; replies: Replies }
type Link = { server: number; epoch: number; next: number; unlogged: Replies; isEnded: boolean }

const START = {
  log: [] as Entry[],
  committed: 0,
  leader: 0,
  epoch: 0,
  /** The leader's table lacks the records, or their replies, before these offsets. */
  forgotten: 0,
  stripped: 0,
  links: [{ server: 0, epoch: 0, next: 0, unlogged: {}, isEnded: false }] as Link[],
  /** On the way to the proxy on its current connection: a reply, and the offset that it waits for. */
  held: [] as [number, number][],
  resumeToken: 0,
  got: [] as number[],
  isClosed: false,
}
type State = typeof START

const sum = (log: Entry[]): number => log.reduce((n, { adds }) => n + adds, 0)

function run(s: State, at: number, has: (rule: Rule) => boolean): void {
  const link = s.links[at]
  if (link.isEnded || link.server !== s.leader || link.next === REQUESTS) return
  if (link.epoch !== s.epoch && has('a connection ends with its epoch')) return
  const n = link.next++
  const reply = sum(s.log) + Math.sign(n)
  if (n > 0 || has('a trailer has the earlier replies that the proxy may lack')) link.unlogged[n] = reply
  if (n > 0) {
    const replies = link.unlogged
    link.unlogged = {}
    if (has('a trailer is one transaction with its write')) s.log.push({ adds: 1, replies })
    else s.log.push({ adds: 1, replies: {} }, { adds: 0, replies })
  }
  if (at === s.links.length - 1 && link.epoch === s.epoch) s.held.push([reply, s.log.length])
}

function attach(s: State, has: (rule: Rule) => boolean): void {
  if (s.links.length === 3 || (s.committed < s.log.length && has('the answer waits for the commit'))) return
  if (has('an attachment ends the older connections'))
    for (const link of s.links) link.isEnded ||= link.server === s.leader
  const since = (offset: number): Replies =>
    Object.assign({}, ...s.log.slice(offset).map(each => each.replies))
  const last = Math.max(-1, ...Object.keys(since(s.forgotten)).map(Number))
  const replies = since(Math.max(s.forgotten, s.stripped))
  while (s.got.length in replies) s.got.push(replies[s.got.length])
  s.isClosed =
    last < 0
      ? s.forgotten > s.resumeToken && has('a forgotten entry means unknown')
      : s.got.length <= last && has('a missing reply means unknown')
  s.held = []
  s.resumeToken = s.log.length
  s.links.push({ server: s.leader, epoch: s.epoch, next: s.got.length, unlogged: {}, isEnded: s.isClosed })
}

function* steps(from: State, has: (rule: Rule) => boolean): Generator<(s: State) => unknown> {
  for (const at of from.links.keys()) yield s => run(s, at, has)
  yield s => attach(s, has)
  yield s => (s.committed = Math.min(s.committed + 1, s.log.length))
  yield s => (s.forgotten = s.log.length)
  yield s => (s.stripped = s.log.length)
  if (from.held[0]?.[1] <= from.committed) yield s => s.got.push(s.held.shift()![0])
  for (let kept = from.committed; from.epoch < 2 && kept <= from.log.length; kept++)
    for (const leader of [0, 1])
      yield s =>
        Object.assign(s, {
          leader,
          epoch: s.epoch + 1,
          log: s.log.slice(0, kept),
          held: [],
          forgotten: 0,
          stripped: 0,
        })
}

function flaw({ got, log, committed, isClosed, forgotten, stripped }: State): string | null {
  if (got.some((reply, n) => reply !== n)) return 'a wrong reply'
  if (sum(log.slice(0, committed)) >= REQUESTS) return 'a write counts twice'
  if (sum(log) < got.length - 1) return 'an answered write is lost'
  return isClosed && forgotten + stripped === 0 ? 'closed without a reason' : null
}

function explore(without?: Rule): { found: string | null; states: number } {
  const seen = new Set([JSON.stringify(START)])
  for (const text of seen) {
    const state: State = JSON.parse(text)
    if (flaw(state) !== null) return { found: flaw(state), states: seen.size }
    if (state.isClosed) continue
    for (const step of steps(state, rule => rule !== without)) {
      const next: State = JSON.parse(text)
      step(next)
      for (const link of next.links) if (link.isEnded) Object.assign(link, START.links[0], { isEnded: true })
      seen.add(JSON.stringify(next))
    }
  }
  return { found: null, states: seen.size }
}

test('each write counts once, and each reply is the original one', () => {
  const { found, states } = explore()
  expect(found).toBeNull()
  expect(states).toBeGreaterThan(1000)
})

test.each(RULES)('the rule is needed: %s', rule => {
  expect(explore(rule).found).not.toBeNull()
})
