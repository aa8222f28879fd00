// A suspended script stays atomic, whatever else happens meanwhile.
import { expect, test } from 'vitest'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { clientState } from '../../../shared/client/client.ts'
import { ServerRoom } from '../commands/server-room.ts'
import { AofRoom, loaded } from '../persistence/aof/aof-room.ts'
import { Servers, type SimNode } from '../replication/servers.ts'
import { SLOW, SPIN, Stepper } from './stepper.ts'

function scene(options: Record<string, string> = {}) {
  const room = new ServerRoom(options, scriptingCommands)
  room.usPerLook = 100
  return { room, script: new Stepper(room), client: room.connect() }
}

test.each([[[`EVAL ${SLOW} 0`]], [['MULTI', `EVAL ${SLOW} 0`, 'EXEC']]])(
  'only its writes are logged: %#',
  lines => {
    const { room, script } = scene()
    room.pipeline(...lines.slice(0, -1))
    room.raw(lines.at(-1)!.split(' '))
    script.finish()
    expect(room.logged()).toEqual(['MULTI', 'incr a', 'incr b', 'incr c', 'EXEC'])
    expect(room.server.dirty).toBe(3)
  },
)

test('all its commands are counted, and the BUSY errors of others are not its failure', () => {
  const { room, script, client } = scene()
  room.say(`EVAL ${SLOW} 0`, client)
  expect(room.say('GET a')).toMatch(/^-BUSY/)
  script.finish()
  expect([client.lastCommand!.calls, client.lastCommand!.failed]).toEqual([1, 0])
  expect(client.commandsRun).toBe(4)
})

test('requests of other clients evict nothing', () => {
  const { room, script, client } = scene({ maxmemory: '1' })
  room.say(`EVAL ${SLOW} 0`, client)
  room.makeRoom = () => expect.unreachable()
  expect(room.say('SET k v')).toMatch(/^-BUSY/)
  expect(room.say('WATCH k')).toBe('+OK')
  script.finish()
})

test('a disk that fails does not stop it half-way', () => {
  const { room, script, client } = scene()
  room.say(`EVAL ${SLOW} 0`, client)
  room.diskError = () => 'MISCONF no space'
  script.finish()
  expect(room.heard(client)).toBe(':1\r\n')
})

/** A primary and a replica that has asked for a sync. */
function pair(delaySeconds = 0) {
  const world = new Servers(1, 2)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  primary.server.store.set([['repl-diskless-sync-delay', String(delaySeconds)]])
  replica.ask('REPLICAOF node0 6379')
  world.run(500)
  /** Some two seconds without ticks, as during a script. */
  const wait = (): void => {
    for (let i = 0; i < 2000; i++) {
      primary.replication.wake()
      world.run(1)
    }
  }
  return { primary, replica, wait, script: new Stepper(primary) }
}

test('a full sync begins after it', () => {
  const { primary, replica, wait, script } = pair(1)
  primary.ask(`EVAL ${SLOW} 0`)
  wait()
  expect(primary.server.stats.totalForks).toBe(0)
  script.finish()
  wait()
  expect(replica.dump()).toEqual(primary.dump())
})

test('a failover changes the role after it', () => {
  const { primary, wait, script } = pair()
  primary.ask('FAILOVER', `EVAL_RO ${SPIN} 0`)
  wait()
  expect(primary.replication.isReplica()).toBe(false)
  script.finish()
  wait()
  expect(primary.replication.isReplica()).toBe(true)
})

test('a replica receives the writes before it at once, and its own at its end', () => {
  const { primary, replica, wait, script } = pair()
  primary.ask('SET k v', `EVAL ${SLOW} 0`)
  wait()
  expect(replica.ask('EXISTS k a')).toBe(':1\r\n')
  const [peer] = primary.replication.primary.peers
  expect(peer!.offset).toBeLessThan(primary.server.replicationLog.end)
  expect(peer!.offset).toBe(primary.replication.place()!.offset)
  script.finish()
  wait()
  expect(replica.dump()).toEqual(primary.dump())
})

test.each(['everysec', 'always'])('appendfsync %s: its writes reach the file at its end', appendfsync => {
  const it = AofRoom.started(undefined, { appendfsync })
  const script = new Stepper(it.room)
  const [say, heard] = it.another()
  const { size } = it.aof
  it.room.usPerLook = 100
  it.say('EVAL', SLOW, 0)
  say('PING')
  expect(heard()).toMatch(/^-BUSY/)
  it.settle()
  expect(it.aof.size).toBe(size)
  script.finish()
  it.settle()
  expect(it.heard()).toBe(':1\r\n')
  expect(loaded(it.disk)).toBe(it.digest)
})

test('a client that disconnects inside a transaction leaves nothing behind', () => {
  const { room, script, client } = scene()
  const slow = `EVAL ${SLOW} 0`
  for (const line of [
    'MULTI',
    slow,
    slow,
    'CLIENT TRACKING on',
    'SUBSCRIBE news',
    'EXEC',
    'RESET',
    'DEL c',
  ]) {
    room.raw(line.split(' '), client)
  }
  room.engine.disconnected(client)
  script.finish()
  expect(room.say('GET c')).toBe('"2"')
  expect(room.server.pubsub.publish(Buffer.from('news'), Buffer.from('x'))).toBe(0)
  expect(client.has(clientState.tracking)).toBe(false)
  expect(room.engine.waiting.idle).toBe(true)
})
