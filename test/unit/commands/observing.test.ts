// COMMANDLOG (Valkey 9) and HOTKEYS (Redis 8.6): which calls they list, and what they refuse.
import { beforeEach, describe, expect, it } from 'vitest'
import { commandlog } from '../../../server/commands/server/commandlog/commandlog.ts'
import { hotkeys } from '../../../server/commands/server/hotkeys/hotkeys.ts'
import { slowlog } from '../../../server/commands/server/slowlog/slowlog.ts'
import { SpaceSaving } from '../../../server/observability/space-saving.ts'
import { ServerRoom } from './server-room.ts'

let room: ServerRoom

function open(options: Record<string, string> = {}): ServerRoom {
  const opened = new ServerRoom(options, [commandlog, hotkeys, slowlog])
  const process = () => ({ cpuUser: opened.now / 1e6, cpuSystem: opened.now / 1e6 })
  Object.assign(opened.server.parts.world, { process })
  opened.engine.observer.configure(opened.server.settings)
  return opened
}

beforeEach(() => {
  room = open({
    'slowlog-log-slower-than': '-1',
    'commandlog-request-larger-than': '100',
    'commandlog-large-request-max-len': '2',
    'commandlog-reply-larger-than': '100',
  })
})

const say = (line: string): string => room.say(line)

describe('COMMANDLOG', () => {
  it('logs large requests, newest first, with their bytes', () => {
    const x = (n: number) => 'x'.repeat(n)
    // *3 $3 SET $1 a: 4 + 9 + 7 bytes, plus those of the value.
    say(`SET a ${x(10)}`)
    expect(say('COMMANDLOG LEN large-request')).toBe(':0')
    say(`SET a ${x(72)}`)
    say(`SET b ${x(73)}`)
    say(`SET c ${x(200)}`)
    expect(say('COMMANDLOG LEN LARGE-REQUEST')).toBe(':2')
    const long = `"${x(128)}... (72 more bytes)"`
    const where = '"127.0.0.1:5000" ""'
    expect(say('COMMANDLOG GET 1 large-request')).toBe(`[[:1 :1700000000 :228 ["SET" "c" ${long}] ${where}]]`)
    expect(say('COMMANDLOG GET -1 large-request')).toBe(
      `[[:1 :1700000000 :228 ["SET" "c" ${long}] ${where}] ` +
        `[:0 :1700000000 :100 ["SET" "b" "${x(73)}"] ${where}]]`,
    )
    expect(say('COMMANDLOG GET 0 large-request')).toBe('[]')
    expect(say('COMMANDLOG RESET large-request')).toBe('+OK')
    expect(say('COMMANDLOG LEN large-request')).toBe(':0')
    expect(say('COMMANDLOG GET 10 slow')).toBe('[]')
  })

  it('logs large replies, of a transaction each command that made one', () => {
    say(`SET a ${'x'.repeat(95)}`)
    say('GET a')
    say('GET none')
    say('MULTI')
    say('GET a')
    say('PING')
    say('EXEC')
    // $95, the value and two line ends.
    const get = (id: number) => `[:${id} :1700000000 :102 ["GET" "a"] "127.0.0.1:5000" ""]`
    expect(say('COMMANDLOG GET 10 large-reply')).toBe(`[${get(1)} ${get(0)}]`)
    say('CLIENT REPLY OFF')
    say('GET a')
    say('CLIENT REPLY ON')
    // The third one is the reply to COMMANDLOG GET; the reply to the last GET is not in the list yet.
    expect(say('COMMANDLOG LEN large-reply')).toBe(':3')
  })

  it('logs a reply that leaves in pieces once it has left', () => {
    room.engine.largeReplies.elements = 100
    for (let i = 0; i < 600; i++) say(`SADD s member:${i}`)
    say('COMMANDLOG RESET large-reply')
    const reply = room.raw(['SMEMBERS', 's'])
    let rest = reply
    while (room.engine.largeReplies.slice());
    room.engine.endTurn()
    rest += room.heard([...room.server.clients.byId.values()][0]!)
    const [, bytes] = /^\[\[:\d+ :\d+ :(\d+) \["SMEMBERS" "s"\]/.exec(say('COMMANDLOG GET 1 large-reply'))!
    expect(rest.length - Number(bytes)).toBe('*600\r\n'.length)
  })

  it('logs nothing when it is told so', () => {
    room = open({ 'commandlog-request-larger-than': '-1', 'commandlog-large-reply-max-len': '0' })
    say(`SET a ${'x'.repeat(2_000_000)}`)
    say('GET a')
    expect(say('COMMANDLOG LEN large-request')).toBe(':0')
    expect(say('COMMANDLOG LEN large-reply')).toBe(':0')
    room = open({ 'commandlog-request-larger-than': '0', 'commandlog-reply-larger-than': '0' })
    say('GET a')
    say('COMMANDLOG LEN large-reply')
    expect(say('COMMANDLOG LEN large-request')).toBe(':2')
    expect(say('COMMANDLOG GET 1 large-reply')).toContain('"COMMANDLOG" "LEN" "large-request"')
  })

  it('refuses', () => {
    const type = '-ERR type should be one of the following: slow, large-request, large-reply'
    expect(say('COMMANDLOG LEN x')).toBe(type)
    expect(say('COMMANDLOG RESET x')).toBe(type)
    expect(say('COMMANDLOG GET 1 x')).toBe(type)
    for (const count of ['-2', 'x', '1.5']) {
      expect(say(`COMMANDLOG GET ${count} slow`)).toBe('-ERR count should be greater than or equal to -1')
    }
    expect(say('COMMANDLOG GET 1')).toBe("-ERR wrong number of arguments for 'commandlog|get' command")
    expect(say('COMMANDLOG LEN')).toBe("-ERR wrong number of arguments for 'commandlog|len' command")
  })
})

describe('HOTKEYS', () => {
  const field = (name: string): string =>
    new RegExp(`"${name}" (\\[.*?\\]|\\S+?)(?= "[a-z-]+" |\\]\\]$)`).exec(say('HOTKEYS GET'))?.[1] ?? ''

  it('counts bytes of requests and replies by key, while it is on', () => {
    expect(say('HOTKEYS GET')).toBe('(nil)')
    expect(say('HOTKEYS STOP')).toBe('(nil)')
    expect(say('HOTKEYS RESET')).toBe('+OK')
    say('SET before 1')
    expect(say('HOTKEYS START METRICS 1 NET COUNT 2')).toBe('+OK')
    expect(say('HOTKEYS START METRICS 1 NET')).toBe('-ERR hotkey tracking session already in progress')
    expect(say('HOTKEYS RESET')).toBe('-ERR hotkey tracking session in progress, stop tracking first')
    // 27 and 5 bytes, 20 and 7, 28 and 14.
    say('SET a 1')
    say('GET a')
    say('MGET b b')
    say('PING')
    room.pass(250)
    expect(field('tracking-active')).toBe(':1')
    expect(field('by-net-bytes')).toBe('["a" :59 "b" :42]')
    expect(field('net-bytes-all-commands-all-slots')).toBe(':101')
    expect(field('total-net-bytes')).toBe(':101')
    expect(field('by-cpu-time-us')).toBe('')
    expect(field('selected-slots')).toBe('[[:0 :16383]]')
    expect(field('collection-duration-ms')).toBe(':250')
    expect(say('HOTKEYS STOP')).toBe('+OK')
    expect(say('HOTKEYS STOP')).toBe('(nil)')
    room.pass(100)
    say('GET a')
    expect(field('tracking-active')).toBe(':0')
    expect(field('collection-duration-ms')).toBe(':250')
    expect(field('by-net-bytes')).toBe('["a" :59 "b" :42]')
    expect(say('HOTKEYS RESET')).toBe('+OK')
    expect(say('HOTKEYS GET')).toBe('(nil)')
  })

  it('counts time, of a transaction each command, and of fast commands each by itself', () => {
    room.usPerLook = 100
    say('HOTKEYS START METRICS 2 CPU NET')
    expect(room.pipeline('GET a', 'GET a', 'GET b')).toBe('(nil) (nil) (nil)')
    say('MULTI')
    say('INCR b')
    say('EXEC')
    const [, b, a] = /^\["b" :(\d+) "a" :(\d+)\]$/.exec(field('by-cpu-time-us'))!
    expect(a).toBe('200')
    expect(field('all-commands-all-slots-us')).toBe(`:${Number(a) + Number(b)}`)
    expect(say('HOTKEYS GET')).toMatch(/"total-cpu-time-user-ms" :\d+ "total-cpu-time-sys-ms" :\d+/)
  })

  it('ends by itself, and samples', () => {
    say('HOTKEYS START METRICS 1 NET DURATION 2 SAMPLE 1000000')
    for (let i = 0; i < 20; i++) say('GET a')
    expect(field('by-net-bytes')).toBe('[]')
    expect(field('sample-ratio')).toBe(':1000000')
    expect(field('net-bytes-all-commands-all-slots')).not.toBe(':0')
    room.pass(2500)
    say('GET a')
    expect(field('tracking-active')).toBe(':0')
    expect(field('collection-duration-ms')).toBe(':2000')
    expect(say('HOTKEYS START METRICS 1 CPU')).toBe('+OK')
  })

  it.each([
    ['', 'METRICS parameter is required'],
    ['COUNT 5', 'METRICS parameter is required'],
    ['METRICS', 'METRICS parameter is required'],
    ['METRICS 0 CPU', 'METRICS count must be > 0 and <= 2'],
    ['METRICS 3 CPU', 'METRICS count must be > 0 and <= 2'],
    ['METRICS x CPU', 'METRICS count must be > 0 and <= 2'],
    ['METRICS 2 CPU', 'METRICS count does not match number of metric types provided'],
    ['METRICS 2 CPU CPU', 'METRICS CPU defined more than once!'],
    ['METRICS 2 NET NET', 'METRICS NET defined more than once!'],
    ['METRICS 1 FOO', 'METRICS no valid metrics passed. Supported: CPU|NET'],
    ['METRICS 1 CPU NET', 'syntax error'],
    ['METRICS 1 CPU COUNT', 'syntax error'],
    ['METRICS 1 CPU FOO 1', 'syntax error'],
    ['METRICS 1 CPU COUNT 0', 'COUNT must be between 1 and 64'],
    ['METRICS 1 CPU COUNT 65', 'COUNT must be between 1 and 64'],
    ['METRICS 1 CPU DURATION 0', 'DURATION must be between 1 and 1000000'],
    ['METRICS 1 CPU DURATION x', 'DURATION must be between 1 and 1000000'],
    ['METRICS 1 CPU SAMPLE 0', 'SAMPLE ratio must be positive'],
    ['METRICS 1 CPU SAMPLE 2147483648', 'SAMPLE ratio must be positive'],
    ['METRICS 1 CPU SLOTS 1 0', 'SLOTS parameter cannot be used in non-cluster mode'],
  ])('refuses to START %s', (options, error) => {
    expect(say(`HOTKEYS START ${options}`.trim())).toBe(`-ERR ${error}`)
    expect(say('HOTKEYS GET')).toBe('(nil)')
  })

  it('keeps the heaviest among many more keys than it has counters', () => {
    const sketch = new SpaceSaving(20)
    const exact = new Map<string, number>()
    let seed = 7
    for (let i = 0; i < 20_000; i++) {
      seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0
      const item = i % 3 === 0 ? `hot${i % 4}` : `cold${seed % 5000}`
      exact.set(item, (exact.get(item) ?? 0) + 1 + (i % 5))
      sketch.add(item, 1 + (i % 5))
    }
    const top = sketch.top(4)
    expect(top.map(({ item }) => item).sort()).toEqual(['hot0', 'hot1', 'hot2', 'hot3'])
    for (const { item, count } of top) expect(count).toBeGreaterThanOrEqual(exact.get(item)!)
    expect(sketch.top(100).length).toBe(20)
    const counts = sketch.top(100).map(({ count }) => count)
    expect(counts.reduce((a, b) => a + b)).toBe([...exact.values()].reduce((a, b) => a + b))
  })
})
