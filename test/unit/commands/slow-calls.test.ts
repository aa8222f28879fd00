/** Whose calls the slow log takes, and which of them it blames, on a host that takes the processor away. */
import { beforeEach, expect, test } from 'vitest'
import { config } from '../../../server/commands/server/config/config.ts'
import { slowlog } from '../../../server/commands/server/slowlog/slowlog.ts'
import { clientState } from '../../../shared/client/client.ts'
import { ServerRoom } from './server-room.ts'

let room: ServerRoom
let cpuPerCall: number

beforeEach(() => {
  room = new ServerRoom({}, [config, slowlog])
  room.engine.observer.configure(room.server.settings)
  room.engine.timer.setThreshold(10_000)
  room.usPerLook = 500_000
  let cpu = 0
  cpuPerCall = 200_000
  room.server.parts.clock.cpuUs = () => (cpu += cpuPerCall)
})

const logged = () => room.server.callLogs.slow.entries.map(({ args }) => args.join(' '))

test('calls that only waited for a processor are logged, but push no costly one out', () => {
  room.say('KEYS costly')
  cpuPerCall = 50
  for (let n = 0; n < 200; n++) room.say('KEYS cheap')
  expect(logged()).toEqual(new Array(128).fill('KEYS cheap'))
  expect(room.say('SLOWLOG GET -1 COSTLY')).toMatch(
    /^\[\[:0 :\d+ :\d+ \["KEYS" "costly"\] \S+ "" :200000\]\]$/,
  )
  room.say('SLOWLOG RESET')
  expect(room.say('SLOWLOG GET -1 COSTLY')).toBe('[]')
  expect(room.say('SLOWLOG GET -1 CHEAP')).toMatch(/^-ERR/)
})

test('nor does a flood of another costly command', () => {
  room.say('KEYS *')
  cpuPerCall = 300_000
  for (let n = 0; n < 200; n++) room.say('SUNION a b')
  const { costly } = room.server.callLogs.slow
  expect([costly.length, costly.at(-1)!.command]).toEqual([128, 'keys'])
})

test("the deployment's own calls are not logged, and the same of a user are", () => {
  room.engine.timer.setThreshold(0)
  const [sentinel, member, primary] = [room.connect(), room.connect(), room.connect()]
  sentinel.name = 'sentinel-12345678-cmd'
  member.name = 'quorum-member'
  primary.set(clientState.master)
  for (const client of [sentinel, member, primary]) room.raw(['MULTI'], client)
  room.say('sLOWLOG LEN')
  room.say('SLOWLOG LEN')
  room.say('MULTI')
  expect(logged()).toEqual(['MULTI', 'SLOWLOG LEN'])
})

test('housekeeping that may have waited for the disk is logged, and not blamed', () => {
  cpuPerCall = 50
  room.say('CONFIG GET port')
  room.say('CONFIG REWRITE')
  expect([logged(), room.server.callLogs.slow.costly]).toEqual([['CONFIG REWRITE'], []])
})
