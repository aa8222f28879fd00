// Streams and their groups, through their commands, compared with a model; with small nodes, so that they
// fill and empty. At the end everything is removed and the arena must be empty.

import type { Arbitrary } from 'fast-check'
import { array, assert, constantFrom, integer, oneof, option, property, record, tuple } from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOfSuite } from '../../support/suite.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'
import { idOf, idText, StreamModel } from './stream-model.ts'

/** A request and the model's reply; the clock advances by this many ms before. */
interface Step {
  line: string
  answer(model: StreamModel): string
  passMs?: number
}

const group = constantFrom('g', 'h')
const consumer = constantFrom('alice', 'bob', 'carol')
const ms = integer({ min: 0, max: 24 })
const seq = integer({ min: 0, max: 2 })
const id = tuple(ms, seq).map(([ms, seq]) => idOf(ms, seq))
const ids = array(id, { minLength: 1, maxLength: 5 })
const count = integer({ min: 1, max: 6 })
const anyCount = option(count, { nil: undefined })
const flag = constantFrom(false, true)
const fields = constantFrom('f 1', 'f 2', 'f 3', 'f 1 g 2', 'other 123456', `long ${'x'.repeat(50)}`)
const idle = constantFrom(0, 0, 5, 20)
const texts = (all: readonly number[]) => all.map(idText).join(' ')
const counted = (count: number | undefined) => (count === undefined ? '' : ` COUNT ${count}`)
const most = Number.POSITIVE_INFINITY

const trim = oneof(
  integer({ min: 0, max: 12 }).map(keep => ({ words: `MAXLEN ${keep}`, how: { keep } })),
  id.map(from => ({ words: `MINID ${idText(from)}`, how: { from } })),
)

const adds: Arbitrary<Step> = tuple(ms, integer({ min: -4, max: 2 }), fields, option(trim, { freq: 8 })).map(
  ([ms, seq, fields, trim]) => ({
    line: `XADD s${trim === null ? '' : ` ${trim.words}`} ${ms}-${seq < 0 ? '*' : seq} ${fields}`,
    answer: model => model.add(ms, Math.max(-1, seq), fields.split(' '), trim?.how),
  }),
)

const limits = tuple(id, id, option(integer({ min: 0, max: 6 }), { nil: undefined }), flag, flag, flag)

const onEntries: Arbitrary<Step>[] = [
  ids.map(ids => ({ line: `XDEL s ${texts(ids)}`, answer: model => model.remove(ids) })),
  trim.map(({ words, how }) => ({ line: `XTRIM s ${words}`, answer: model => model.trim(how) })),
  limits.map(([from, to, count, reverse, noFrom, noTo]) => {
    const ends = [noFrom ? idText(from) : `(${idText(from)}`, noTo ? idText(to) : `(${idText(to)}`]
    const [first, last] = [noFrom ? from : from + 1, noTo ? to : to - 1]
    if (reverse) ends.reverse()
    return {
      line: `${reverse ? 'XREVRANGE' : 'XRANGE'} s ${ends.join(' ')}${counted(count)}`,
      // There is no entry before 0-0.
      answer: model => {
        if (!noTo && to === 0) return '-ERR invalid end ID for the interval'
        return count === 0 && model.exists ? '(nil)' : model.range(first, last, count ?? most, reverse)
      },
    }
  }),
  constantFrom<Step>({ line: 'XLEN s', answer: model => model.length }),
  tuple(id, anyCount).map(([after, count]) => ({
    line: `XREAD${counted(count)} STREAMS s ${idText(after)}`,
    answer: model => model.read(after, count ?? most),
  })),
  constantFrom<Step>({ line: 'DEL s', answer: model => model.delete() }),
]

const place = oneof(id, constantFrom<'$'>('$'))
const placeText = (at: number | '$') => (at === '$' ? '$' : idText(at))

const onGroups: Arbitrary<Step>[] = [
  tuple(group, place, flag).map(([group, at, make]) => ({
    line: `XGROUP CREATE s ${group} ${placeText(at)}${make ? ' MKSTREAM' : ''}`,
    answer: model => model.createGroup(group, at, make),
  })),
  tuple(group, place).map(([group, at]) => ({
    line: `XGROUP SETID s ${group} ${placeText(at)}`,
    answer: model => model.setId(group, at),
  })),
  tuple(group, consumer).map(([group, consumer]) => ({
    line: `XGROUP CREATECONSUMER s ${group} ${consumer}`,
    answer: model => model.createConsumer(group, consumer),
  })),
]

const rare: Arbitrary<Step>[] = [
  group.map(group => ({ line: `XGROUP DESTROY s ${group}`, answer: model => model.destroyGroup(group) })),
  tuple(group, consumer).map(([group, consumer]) => ({
    line: `XGROUP DELCONSUMER s ${group} ${consumer}`,
    answer: model => model.deleteConsumer(group, consumer),
  })),
]

const history: Arbitrary<Step> = tuple(group, consumer, anyCount, id).map(
  ([group, consumer, count, after]) => ({
    line: `XREADGROUP GROUP ${group} ${consumer}${counted(count)} STREAMS s ${idText(after)}`,
    answer: model => model.readHistory(group, consumer, after, count ?? most),
  }),
)

const news: Arbitrary<Step> = tuple(group, consumer, anyCount, flag, flag).map(
  ([group, consumer, count, a, b]) => ({
    line: `XREADGROUP GROUP ${group} ${consumer}${counted(count)}${a && b ? ' NOACK' : ''} STREAMS s >`,
    answer: model => model.readNew(group, consumer, count ?? most, a && b),
  }),
)

const late: Arbitrary<Step> = tuple(group, consumer, count, idle).map(([group, consumer, count, idle]) => ({
  line: `XREADGROUP GROUP ${group} ${consumer} COUNT ${count} CLAIM ${idle} STREAMS s >`,
  answer: model => model.readIdle(group, consumer, count, idle),
}))

const claimOptions = record({
  minIdle: idle,
  idle: option(integer({ min: 0, max: 40 }), { nil: undefined }),
  retries: option(integer({ min: 0, max: 9 }), { nil: undefined }),
  force: flag,
  justId: flag,
  lastId: option(id, { nil: undefined, freq: 4 }),
})

const onPending: Arbitrary<Step>[] = [
  tuple(group, ids).map(([group, ids]) => ({
    line: `XACK s ${group} ${texts(ids)}`,
    answer: model => model.acknowledge(group, ids),
  })),
  tuple(group, consumer, ids, claimOptions).map(([group, consumer, ids, how]) => {
    const words = [`XCLAIM s ${group} ${consumer} ${how.minIdle} ${texts(ids)}`]
    if (how.idle !== undefined) words.push(`IDLE ${how.idle}`)
    if (how.retries !== undefined) words.push(`RETRYCOUNT ${how.retries}`)
    if (how.force) words.push('FORCE')
    if (how.justId) words.push('JUSTID')
    if (how.lastId !== undefined) words.push(`LASTID ${idText(how.lastId)}`)
    return { line: words.join(' '), answer: model => model.claim(group, consumer, ids, how) }
  }),
  tuple(group, consumer, idle, id, anyCount, flag).map(([group, consumer, minIdle, from, count, justId]) => ({
    line: `XAUTOCLAIM s ${group} ${consumer} ${minIdle} ${idText(from)}${counted(count)}${justId ? ' JUSTID' : ''}`,
    answer: model => model.claimIdle(group, consumer, minIdle, from, count ?? 100, justId),
  })),
  group.map(group => ({ line: `XPENDING s ${group}`, answer: model => model.pendingSummary(group) })),
  tuple(group, id, id, count, option(consumer, { nil: undefined }), idle).map(
    ([group, from, to, count, consumer, idle]) => ({
      line:
        `XPENDING s ${group}${idle > 0 ? ` IDLE ${idle}` : ''} ${idText(from)} ${idText(to)} ${count}` +
        (consumer === undefined ? '' : ` ${consumer}`),
      answer: model => model.pendingEntries(group, from, to, count, consumer, idle),
    }),
  ),
  group.map(group => ({ line: `XINFO CONSUMERS s ${group}`, answer: model => model.consumers(group) })),
]

const step: Arbitrary<Step> = oneof(
  { weight: 6, arbitrary: adds },
  { weight: 4, arbitrary: oneof(...onEntries) },
  { weight: 2, arbitrary: oneof(...onGroups) },
  { weight: 1, arbitrary: oneof(...rare) },
  { weight: 5, arbitrary: oneof(news, history, late) },
  { weight: 6, arbitrary: oneof(...onPending) },
)

const timed = tuple(step, constantFrom(0, 0, 0, 1, 7)).map(([step, passMs]) => ({ ...step, passMs }))

/** Everything that the model knows, requested from both. */
const everything: Step[] = [
  { line: 'XRANGE s - +', answer: model => model.range(0, most, most, false) },
  ...['g', 'h'].flatMap((group): Step[] => [
    {
      line: `XPENDING s ${group} - + 1000`,
      answer: model => model.pendingEntries(group, 0, most, most, undefined, 0),
    },
    { line: `XINFO CONSUMERS s ${group}`, answer: model => model.consumers(group) },
  ]),
]

const begin: Step[] = [
  { line: 'XGROUP CREATE s g 0-0 MKSTREAM', answer: model => model.createGroup('g', 0, true) },
  { line: 'XGROUP CREATE s h 0-0', answer: model => model.createGroup('h', 0, false) },
]

/** A group's lag is the number of entries that it has not read, or unknown. */
function expectLags(room: ServerRoom, model: StreamModel): void {
  for (const [, name, lag] of room.say('XINFO GROUPS s').matchAll(/"name" "(\w+)".*?"lag" (\S+?)\]/g)) {
    if (lag !== '(nil)') expect({ name, lag }).toEqual({ name, lag: `:${model.unread(name!)}` })
  }
}

describe.each([
  ['2', '0'],
  ['0', '40'],
  ['100', '4096'],
])('stream-node-max-entries %s, stream-node-max-bytes %s', (entries, bytes) => {
  it('answers as the model does', async () => {
    const course = array(timed, { minLength: 40, maxLength: 90, size: 'max' })
    const room = new ServerRoom({ 'stream-node-max-entries': entries, 'stream-node-max-bytes': bytes })
    const { keyspace } = room.server
    const clear = () => {
      room.say('DEL s')
      while (keyspace.reclaim());
      return keyspace.arena.used
    }
    // The effects of the first key remain.
    room.say('XADD s 1-0 f v')
    const empty = clear()
    await assert(
      property(course, steps => {
        clear()
        const model = new StreamModel()
        for (const { line, answer, passMs = 0 } of [...begin, ...steps, ...everything]) {
          if (passMs > 0) room.pass(passMs)
          model.now = room.now
          expect(room.say(line), line).toBe(answer(model))
          expectLags(room, model)
        }
        expect(clear()).toBe(empty)
      }),
      { numRuns: runsOfSuite(60) },
    )
  })
})

const policy = constantFrom('KEEPREF', 'DELREF', 'ACKED')

/** Requests that the model does not support, including those that replicas of Redis 7.2 do not know. */
const logged: Arbitrary<string> = oneof(
  { weight: 12, arbitrary: adds.map(({ line }) => line) },
  { weight: 4, arbitrary: oneof(...onEntries, ...onGroups).map(({ line }) => line) },
  { weight: 5, arbitrary: news.map(({ line }) => line) },
  { weight: 5, arbitrary: oneof(...onPending).map(({ line }) => line) },
  tuple(policy, ids).map(([policy, ids]) => `XDELEX s ${policy} IDS ${ids.length} ${texts(ids)}`),
  tuple(group, policy, ids).map(
    ([group, policy, ids]) => `XACKDEL s ${group} ${policy} IDS ${ids.length} ${texts(ids)}`,
  ),
  tuple(policy, trim).map(([policy, { words }]) => `XTRIM s ${words} ${policy}`),
  tuple(policy, trim, fields).map(([policy, { words }, fields]) => `XADD s ${policy} ${words} * ${fields}`),
  integer({ min: 0, max: 12 }).map(keep => `XTRIM s MAXLEN ~ ${keep} LIMIT 5 DELREF`),
  late.map(({ line }) => line),
)

/**
 * The whole stream, except when consumers were seen and consumers that have nothing pending, since these are
 * not always logged.
 */
function replicated(room: ServerRoom): string {
  return room
    .say('XINFO STREAM s FULL COUNT 0')
    .replaceAll(/"(seen|active)-time" \S+ /g, '')
    .replaceAll(/\["name" "\w+" "pel-count" :0 "pending" \[\]\] ?/g, '')
    .replaceAll(' ]', ']')
}

it('what is logged makes the same stream and groups, in words of Redis 7.2', async () => {
  const later = /^(XDELEX|XACKDEL|XREADGROUP)| (KEEPREF|DELREF|ACKED|CLAIM) /
  const nodes = { 'stream-node-max-entries': '3' }
  await assert(
    property(array(tuple(logged, constantFrom(0, 0, 3)), { minLength: 40, maxLength: 90 }), course => {
      const [primary, replica] = [new ServerRoom(nodes), new ServerRoom(nodes)]
      for (const line of ['XGROUP CREATE s g 0 MKSTREAM', 'XGROUP CREATE s h 0']) primary.say(line)
      for (const [line, passMs] of course) {
        primary.pass(passMs)
        primary.say(line)
        replica.pass(passMs)
        for (const command of primary.logged()) {
          expect(command).not.toMatch(later)
          expect(replica.say(command), command).not.toMatch(/^-/)
        }
        expect(replicated(replica), line).toBe(replicated(primary))
      }
    }),
    { numRuns: runsOfSuite(60) },
  )
})
