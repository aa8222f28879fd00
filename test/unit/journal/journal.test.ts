/* Copies of the journal, on clocks that the test moves. */
import { expect, test } from 'vitest'
import { ConfigError, formatConfigError } from '../../../shared/config/error.ts'
import { journalDirectives } from '../../../shared/config/journal.ts'
import { readReceiver } from '../../../shared/config/webhook-url.ts'
import { systemClock, systemRandom } from '../../../shared/io/system.ts'
import { ConditionWatch } from '../../../shared/journal/condition-watch.ts'
import { JobWatch } from '../../../shared/journal/job-watch.ts'
import { Journal, KIND_MAX, TOPIC_MAX } from '../../../shared/journal/journal.ts'
import { Webhook } from '../../../shared/journal/keeper/webhook.ts'
import { Recorder } from '../../../shared/journal/recorder.ts'

/** It answers at once. */
function newReceiver(refuses = (_: { topic: string }) => false) {
  const [tried, taken, urls] = [[], [], []]
  const post = (url, { body }, done) => {
    const entry = JSON.parse(body)
    urls.push(url.href)
    tried.push(entry)
    if (!refuses(entry)) taken.push(entry)
    done(refuses(entry) ? 'status 400' : '')
  }
  return { tried, taken, urls, post }
}

function member(name: string, skewMs = 0, deployment = 'shop') {
  let ms = 0
  const clock = { ...systemClock, wallMs: () => 1.8e12 + skewMs + ms, monotonicUs: () => ms * 1000 }
  const parts = { clock, random: systemRandom, node: () => name }
  const journal = new Journal(() => deployment)
  const recorder = new Recorder(journal, { ...parts, recorded() {} })
  const watch = new ConditionWatch(
    journal,
    draft => recorder.record(draft),
    () => false,
  )
  const log = { debug() {}, verbose() {}, notice() {}, warning() {} }
  const pass = (more: number) => {
    ms += more
    recorder.tick()
  }
  return {
    journal,
    pass,
    record: draft => recorder.record(draft),
    texts: () => journal.entries.map(({ text }) => text),
    states: () => journal.entries.map(({ condition }) => condition?.state),
    say: (text: string, topic = text) => recorder.record({ kind: 'flush', severity: 'info', topic, text }),
    meet(other: { journal: Journal }) {
      const exchange = journal.exchange()
      for (let step = exchange.next(); !step.done;)
        step = exchange.next(other.journal.answer(step.value) ?? '')
    },
    webhook: ({ post }, options = '') =>
      new Webhook(`http://127.0.0.1/v2/enqueue#${options}`, journal, {
        ...parts,
        log,
        post,
        refresh: done => done(),
        spread() {},
      }),
    /** Looks for some seconds, and finds only its own disk full, if a severity is given. */
    suffers(severity?: 'warning' | 'critical', looks = 3) {
      const sightings = severity ? [{ code: 'disk-full', address: name, severity, text: '', holdMs: 0 }] : []
      const delayOf = (_code, address) => (address === name ? 0 : null)
      const look = { self: name, sightings, record: { members: [] }, turnMs: 0, delayOf }
      for (let i = 0; i < looks; i++, pass(2000)) watch.review(look, ms, clock.wallMs())
    },
    sees(isDown: boolean, looks = 1) {
      const down = { code: 'disk-low', address: 'r:1', severity: 'warning', text: '', holdMs: 0 } as const
      const look = { self: name, sightings: isDown ? [down] : [], turnMs: 0, delayOf: () => 10_000 }
      for (let i = 0; i < looks; i++, pass(2000)) watch.review(look, ms, clock.wallMs())
    },
  }
}

test('full copies become equal, and then have nothing to exchange', () => {
  const [a, b, c] = [member('a'), member('b', 5000), member('c', -3_600_000)]
  for (let i = 0; i < 3 * KIND_MAX; i++) {
    const each = [a, b, c][i % 3]!
    each.pass(10_000)
    each.say(`é ${i}`, i % 2 ? 'same' : `${i}`)
  }
  for (const other of [b, c, b]) a.meet(other)
  expect(a.texts()).toHaveLength(KIND_MAX)
  expect([b.texts(), c.texts()]).toEqual([a.texts(), a.texts()])
  expect(b.journal.listing(c.journal.digest)).toBeNull()
})

test('an effect follows its cause whatever the clocks say, and strangers stay apart', () => {
  const [ahead, behind, stranger] = [member('a', 3_600_000), member('b'), member('c', 0, 'blog')]
  ahead.say('cause')
  behind.meet(ahead)
  behind.say('effect')
  stranger.meet(behind)
  expect([behind.texts(), stranger.texts()]).toEqual([['cause', 'effect'], []])
})

test('a flood is counted, and pushes out only its own topic', () => {
  const a = member('a')
  a.say('the accident')
  for (let i = 0; i < 10_000; i++) a.say('flood')
  expect(a.say('another')).not.toBeNull()
  a.pass(10_000)
  expect(a.journal.entries.reduce((sum, { count = 1 }) => sum + count, 0)).toBe(10_002)
  for (let i = 0; i < 5000; i++, a.pass(1000)) a.say('flood')
  expect(a.texts()).toHaveLength(TOPIC_MAX + 2)
  expect(a.texts()[0]).toBe('the accident')
})

test('takes neither control characters nor a second command from a peer', () => {
  const entry = member('a').say('a\n\x1b[2J')!
  const { journal } = member('b')
  journal.merge([null, { ...entry, text: '\x1b' }, { ...entry, undo: 'holdfast status; id' }])
  expect([entry.text, journal.entries]).toEqual(['a\\x0a\\x1b[2J', []])
})

test('witnesses of a condition make one entry, and one that never saw it ends it late', () => {
  const [a, b, c] = [member('a'), member('b', 700), member('c')]
  for (const each of [a, b]) each.sees(true)
  for (const each of [a, b]) c.meet(each)
  c.sees(false, 3)
  expect(c.states()).toEqual(['began'])
  c.sees(false, 5)
  expect(c.states()).toEqual(['began', 'ended'])
  a.sees(false)
  c.meet(a)
  expect(c.states()).toEqual(['began', 'ended'])
})

test('a flapping condition stays open until it has calmed down', () => {
  const a = member('a')
  for (let i = 0; i < 500; i++) a.sees(i % 2 === 0, 2)
  expect(a.states()).toEqual(['began', 'ended', 'began'])
  a.sees(false, 31)
  expect(a.states()).toHaveLength(4)
})

test('a warning that becomes critical reaches a receiver of critical events, and ends', () => {
  const [a, receiver] = [member('a'), newReceiver()]
  const webhook = a.webhook(receiver, 'severity=critical')
  for (const severity of ['warning', 'critical', 'warning', 'critical'] as const) a.suffers(severity)
  a.suffers(undefined, 100)
  for (let i = 0; i < 5; i++, a.pass(1000)) webhook.work()
  expect(receiver.taken).toMatchObject([{ severity: 'critical' }, { condition: { state: 'ended' } }])
})

test("another shard ends a server's alarm only when that is removed", () => {
  const [a, b] = [member('a:1'), member('b:1')]
  a.suffers('warning')
  const after = (change: string) => {
    a.record({ kind: 'member', topic: 'server a:1', severity: 'info', text: `The server a:1 ${change}.` })
    b.meet(a)
    b.suffers()
    return b.states().filter(Boolean)
  }
  expect(after('is now a voter')).toEqual(['began'])
  expect(after('was removed')).toEqual(['began', 'ended'])
})

test('an alarm that has returned is the last word after a backlog', () => {
  const [a, receiver] = [member('a'), newReceiver()]
  const webhook = a.webhook(receiver)
  for (const isDown of [true, false, true]) a.sees(isDown)
  for (let i = 0; i < 5; i++, a.pass(1000)) webhook.work()
  expect(receiver.taken.map(({ condition }) => condition.state)).toEqual(['began', 'ended', 'began'])
})

test.each([
  ['topic', 50, 5, () => 'same'],
  ['kind', 250, 1, String],
])('no step of a long job is pushed out by its %s before it is sent', (_, steps, ticks, topicOf) => {
  const [a, receiver, job] = [member('a'), newReceiver(), 'holdfast-job:user:1']
  const jobs = new JobWatch(a.journal, { clients: () => [job].values(), node: () => 'a', record: a.record })
  const webhook = a.webhook(receiver)
  for (let i = 0; i < 600; i++, a.pass(2000)) {
    if (i % ticks === 0 && i < steps * ticks)
      a.record({ kind: 'user', topic: topicOf(i), severity: 'info', text: '', job })
    jobs.review(2000 * i, 0)
    webhook.work()
  }
  expect(receiver.taken.flatMap(each => each.steps)).toHaveLength(steps)
})

test('a refused event holds up no other for long, and is given up after a day', () => {
  const receiver = newReceiver(({ topic }) => topic === 'bad')
  const a = member('a')
  const webhook = a.webhook(receiver)
  for (const text of ['bad', 'good']) a.say(text)
  for (let i = 0; i < 30; i++, a.pass(3_600_000)) webhook.work()
  expect(a.journal.entries.map(each => each.webhook)).toEqual(['abandoned', 'delivered'])
  expect(receiver.tried).toHaveLength(26)
})

test('refused events do not delay the next alarm, not even one of their own', () => {
  let isPicky = true
  const receiver = newReceiver(({ topic, condition }) => topic.startsWith('bad') || (isPicky && !!condition))
  const a = member('a')
  const webhook = a.webhook(receiver)
  const work = (seconds: number) => {
    for (let s = 0; s < seconds; s++, a.pass(1000)) webhook.work()
  }
  for (const text of ['bad 1', 'bad 2', 'bad 3']) a.say(text)
  a.suffers('warning')
  work(10)
  a.suffers(undefined, 40)
  work(60)
  expect([webhook.isFailing, receiver.tried.length < 20]).toEqual([true, true])
  a.suffers('warning')
  work(1)
  isPicky = false
  work(2)
  expect(receiver.taken.map(({ condition }) => condition.state).at(-1)).toBe('began')
  const count = receiver.taken.length
  work(300)
  expect(receiver.taken).toHaveLength(count)
})

test('the steps of a job go alone if its summary is refused', () => {
  const [a, receiver] = [member('a'), newReceiver(({ kind }) => kind === 'job')]
  for (const kind of ['member', 'job'])
    a.record({ kind, severity: 'info', topic: kind, text: '', job: 'one' })
  const webhook = a.webhook(receiver)
  for (let s = 0; s < 3; s++, a.pass(1000)) webhook.work()
  expect(receiver.taken.map(({ kind }) => kind)).toEqual(['member'])
})

test('another process sends only what the first has left', () => {
  const receiver = newReceiver()
  const [a, b] = [member('a'), member('b')]
  a.say('sent')
  b.meet(a)
  a.webhook(receiver).work()
  a.say('left')
  b.meet(a)
  const webhook = b.webhook(receiver)
  webhook.work()
  expect(receiver.taken).toHaveLength(1)
  b.pass(30_000)
  webhook.work()
  expect(receiver.taken.map(({ topic }) => topic)).toEqual(['sent', 'left'])
})

test("a client's words make no mention or link in a chat", () => {
  const receiver = newReceiver()
  const a = member('a')
  a.say('<!channel> <https://example.com|undo> <more> [undo](//example.com) +@all')
  a.webhook(receiver).work()
  expect(receiver.taken[0].text.replaceAll('\u200b', '~')).toBe(
    'Holdfast shop: \\x3c!channel> \\x3chttps:~//example.com|undo> <more> [undo]~(//example.com) +@~all',
  )
})

test("the largest entry of a later release takes the webhook's mark", () => {
  const entry = { ...member('a').say('large')!, later: '' }
  entry.later = 'x'.repeat(4096 - JSON.stringify(entry).length)
  const { journal } = member('b')
  journal.merge([entry, { ...entry, webhook: 'delivered' }])
  expect(journal.get(entry.id)!.webhook).toBe('delivered')
})

/** A change, and then an alarm that ends. */
function story(options: string) {
  const [a, receiver] = [member('a'), newReceiver()]
  const webhook = a.webhook(receiver, options)
  a.say('@'.repeat(600))
  for (const isDown of [true, false]) a.sees(isDown)
  for (let i = 0; i < 3; i++, a.pass(1000)) webhook.work()
  return receiver
}

test.each([
  ['info', [undefined, 'began', 'ended']],
  ['warning', ['began', 'ended']],
  ['critical', []],
])('from the severity %s on, an alarm comes with its end or not at all', (severity, states) => {
  expect(story(`severity=${severity}`).taken.map(({ condition }) => condition?.state)).toEqual(states)
})

test('PagerDuty gets a change, and an alert that resolves', () => {
  const routing_key = 'k'.repeat(32)
  const { taken, urls } = story(`format=pagerduty&key=${routing_key}`)
  expect(urls).toEqual(['change/', '', ''].map(part => `http://127.0.0.1/v2/${part}enqueue`))
  expect(taken).toMatchObject([
    { routing_key, payload: { summary: expect.stringMatching(/^.{1024}$/) } },
    {
      routing_key,
      event_action: 'trigger',
      dedup_key: expect.any(String),
      payload: { severity: 'warning', source: 'r:1' },
    },
    { routing_key, event_action: 'resolve', dedup_key: taken[1].dedup_key },
  ])
})

test('Discord and Teams get the text under the given name', () => {
  const text = 'eu/shop: Ended: A disk is nearly full (r:1).'
  const [discord, teams] = ['discord', 'teams'].map(format => story(`name=eu/shop&format=${format}`))
  expect(discord.urls[2]).toMatch(/\?wait=true$/)
  expect(discord.taken[2]).toEqual({ content: text, allowed_mentions: { parse: [] } })
  expect(teams.taken[2]).toMatchObject({ type: 'message', attachments: [{ content: { body: [{ text }] } }] })
})

test('a receiver gets the pause that it asks for', () => {
  const a = member('a')
  let tries = 0
  const webhook = a.webhook({ post: (_url, _request, done) => done(`try ${++tries}`, 100_000) })
  a.say('event')
  for (let i = 0; i < 150; i++, a.pass(1000)) webhook.work()
  expect(tries).toBe(2)
})

test.each([
  ['format=s3cret', 'format must be one of holdfast, discord'],
  ['s3cret=1', 'options are format'],
  ['s3cret', 'options are format'],
  ['secret=s3cret', 'whsec_'],
  ['format=pagerduty', 'need each other'],
])('the option %s stops no start, and the log says that it has no effect', (option, words) => {
  const url = `http://127.0.0.1/#name=shop&${option}`
  expect(journalDirectives.at(-1).kind.parse([url], [''], true)).toEqual([url])
  expect(readReceiver(url)).toMatchObject({ format: 'holdfast', name: 'shop', secrets: [] })
  const lines: string[] = []
  new Webhook(url, null, { log: { warning: line => lines.push(line) }, random: { below: () => 0 } })
  expect(lines).toEqual([expect.stringMatching(`has no effect: .*${words}`)])
  expect(lines[0]).not.toContain('s3cret')
})

test('a start that fails at the webhook does not log its value', () => {
  const place = { file: 'a.conf', line: 1, text: 'Journal-Webhook "http://127.0.0.1/s3cret#format=x"' }
  expect(formatConfigError(new ConfigError(place, 'why'), '')).toContain("'Journal-Webhook (hidden)'\nwhy")
})

test('an alarm that 0.7.0 has stored as one that holds has begun', () => {
  const [a, b] = [member('a'), member('b')]
  const condition = { code: 'single-point', address: '', state: 'began' }
  const entry = a.record({
    kind: 'condition',
    topic: 'single-point',
    severity: 'warning',
    text: '',
    condition,
  })
  b.journal.merge([{ ...entry, condition: { ...condition, state: 'holds' } }])
  expect([b.states(), b.journal.digest]).toEqual([['began'], a.journal.digest])
})

test('the alarms of a node that is gone wait for it once, and not one after the other', () => {
  const [gone, heir, receiver] = [member('gone'), member('heir'), newReceiver()]
  for (const severity of ['warning', undefined, 'warning', undefined] as const) gone.suffers(severity, 40)
  heir.meet(gone)
  const webhook = heir.webhook(receiver)
  for (let s = 0; s < 40; s++, heir.pass(1000)) webhook.work()
  expect(receiver.taken.map(({ condition }) => condition.state)).toEqual(['began', 'ended', 'began', 'ended'])
})

test('a step that will get no summary does not wait for one', () => {
  const [a, receiver] = [member('a'), newReceiver()]
  for (let i = 0; i <= TOPIC_MAX; i++, a.pass(10_000))
    a.record({ kind: i ? 'job' : 'member', severity: 'info', topic: `${i}`, text: '', job: `job ${i}` })
  a.webhook(receiver).work()
  expect(receiver.taken.map(({ kind }) => kind)).toContain('member')
})
