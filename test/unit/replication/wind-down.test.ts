/* A sentinel's handover, step by step, as the old primary's clients see it. */
import { expect, test } from 'vitest'
import { Servers, type SimNode } from './servers.ts'

const READONLY = "-READONLY You can't write against a read only replica.\r\n"
const ASK = ['MULTI', 'CLIENT PAUSE 5000 WRITE', 'FAILOVER TO node1 6379 TIMEOUT 4000', 'EXEC']
const SETTLE = ['MULTI', 'SLAVEOF node1 6379', 'CLIENT KILL TYPE normal', 'CLIENT UNPAUSE', 'EXEC']

/** A client of a node; `heard` is all that it got since the last `say`, and `END` for the closing. */
function connect(node: SimNode, onSend = () => {}) {
  const close = () => {
    if (!peer.heard.endsWith('END')) peer.heard += 'END'
  }
  const transport = {
    send(buf: Uint8Array, start: number, end: number) {
      onSend()
      peer.heard += Buffer.from(buf.subarray(start, end)).toString('latin1')
      return true
    },
    pending: (): number => peer.unsent,
    drained() {},
    end: close,
    destroy() {
      peer.isDestroyed = true
      close()
    },
    pause() {},
  }
  const client = node.server.clients.add(transport, 'app:1', 'node0:6379', false, 0)
  const peer = {
    heard: '',
    unsent: 0,
    isDestroyed: false,
    say(...lines: string[]) {
      const bytes = Buffer.from(lines.map(line => `${line}\r\n`).join(''))
      peer.heard = ''
      node.turn(() => node.engine.receive(client, bytes, bytes.length))
      return peer.heard
    },
  }
  return peer
}

function scene(directives: Record<string, string> = {}) {
  const world = new Servers(1, 2, directives)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  replica.ask('REPLICAOF node0 6379')
  world.run(1000)
  primary.ask('CLIENT SETNAME sentinel-0123abcd-cmd')
  return { world, primary, replica, app: () => connect(primary) }
}

test.each([
  'BLPOP jobs 0',
  'BRPOP jobs 0',
  'BLMPOP 0 1 jobs LEFT',
  'BZPOPMIN ranks 0',
  'BZPOPMAX ranks 0',
  'BZMPOP 0 1 ranks MIN',
])('writes go on until the client of %s asks for its next element, which it does not get', pop => {
  const { world, primary, replica, app } = scene()
  const [worker, other] = [app(), app()]
  other.say('RPUSH jobs a b', 'ZADD ranks 1 a 2 b')
  expect(worker.say(pop)).toMatch(/^\*/)
  primary.ask(...ASK)
  world.run(500)
  expect(worker.say('SADD taken 1')).toBe(':1\r\n')
  expect(worker.say(pop)).toBe('')
  world.run(200)
  expect(replica.replication.isReplica()).toBe(false)
  expect(replica.ask('SCARD taken', 'EXISTS jobs ranks')).toBe(':1\r\n:2\r\n')
  primary.ask(...SETTLE)
  expect(worker.heard).toBe('END')
})

test('a blocked consumer gets no element while another is waited for, and that wait has an end', () => {
  const { world, primary, replica, app } = scene()
  const [busy, idle, producer] = [app(), app(), app()]
  busy.say('BRPOP jobs 0')
  idle.say('BRPOP jobs 0')
  producer.say('LPUSH jobs a')
  primary.ask(...ASK)
  expect(producer.say('LPUSH jobs b')).toBe(':1\r\n')
  world.run(900)
  expect(primary.replication.isReplica()).toBe(false)
  world.run(300)
  expect(replica.ask('RPOP jobs')).toBe('$1\r\nb\r\n')
  expect(idle.heard).toBe('')
})

test('a consumer gets its second even if its pop is old, because the server may have been the slow one', () => {
  const { world, primary, replica, app } = scene()
  const worker = app()
  worker.say('LPUSH jobs a', 'BRPOP jobs 0')
  world.run(3000)
  primary.ask(...ASK)
  world.run(900)
  expect(worker.say('SADD taken a')).toBe(':1\r\n')
  world.run(500)
  expect([replica.replication.isReplica(), replica.ask('SCARD taken')]).toEqual([false, ':1\r\n'])
})

test('a pause from before the handover holds during the wind-down', () => {
  const { world, primary, app } = scene()
  const worker = app()
  worker.say('LPUSH jobs a', 'BRPOP jobs 0', 'CLIENT PAUSE 60000 WRITE')
  world.run(10)
  primary.ask(...ASK)
  expect(worker.say('SET k v')).toBe('')
})

test('what a replica would refuse waits, and then the connection is closed', () => {
  const { world, primary, app } = scene({ 'replica-serve-stale-data': 'no' })
  primary.ask(...ASK)
  world.runUntil(() => primary.replication.isReplica())
  const requests = [['SET k v'], ['GET k'], ['WAIT 1 0'], ['WAITAOF 0 1 0'], ['PUBLISH c m']]
  const peers = requests.map(lines => {
    const peer = app()
    expect(peer.say(...lines)).toBe('')
    return peer
  })
  world.run(200)
  primary.ask(...SETTLE)
  expect(peers.map(peer => peer.heard)).toEqual(requests.map(() => 'END'))
})

test('a write that comes just too late is not refused; later ones are', () => {
  const { world, primary, app } = scene()
  primary.ask(...ASK)
  world.run(200)
  primary.ask(...SETTLE)
  expect(app().say('PING', 'SET k v', 'PING')).toBe('+PONG\r\nEND')
  expect(app().say('CLIENT CAPA redirect', 'SET k v')).toBe('+OK\r\n-REDIRECT node1:6379\r\n')
  world.run(1000)
  expect(app().say('SET k v')).toBe(READONLY)
})

test('the clients are dismissed even if the sentinel dies half-way', () => {
  const { world, primary, app } = scene()
  const [blocked, writer] = [app(), app()]
  blocked.say('BRPOP jobs 0')
  primary.ask(...ASK)
  writer.say('SET k v')
  world.run(4000)
  expect([blocked.heard, writer.heard]).toEqual(['', ''])
  world.run(1200)
  expect([blocked.heard, writer.heard]).toEqual(['END', 'END'])
})

test('a dismissed client has five seconds for replies that turn out to wait, and otherwise one', () => {
  const { world, primary, app } = scene()
  const [slow, quick] = [app(), app()]
  primary.ask(...ASK)
  world.run(200)
  primary.ask(...SETTLE)
  expect([slow.heard, quick.heard]).toEqual(['END', 'END'])
  slow.unsent = 100
  world.run(4000)
  expect([slow.isDestroyed, quick.isDestroyed]).toEqual([false, true])
  world.run(1200)
  expect(slow.isDestroyed).toBe(true)
})

test('when the replica does not take over, nobody has noticed', () => {
  const { world, primary, app } = scene()
  const [blocked, writer] = [app(), app()]
  blocked.say('BRPOP jobs 0')
  primary.ask(...ASK)
  world.runUntil(() => primary.replication.isReplica())
  world.isolate(1)
  writer.say('LPUSH jobs a')
  world.run(5200)
  expect([writer.heard, blocked.heard]).toEqual([':1\r\n', '*2\r\n$4\r\njobs\r\n$1\r\na\r\n'])
  blocked.say('BRPOP jobs 0')
  primary.ask('REPLICAOF node1 6379')
  expect(blocked.heard).toMatch(/^-UNBLOCKED .*\r\nEND$/)
})

test('a command without flags passes the gates like any other', () => {
  const peer = scene().app()
  expect(peer.say('CLIENT PAUSE 60000 ALL', 'WAIT 0 0')).toBe('+OK\r\n')
})

test('a job leaves for its consumer, then for the replicas, and only then is confirmed', () => {
  const { primary } = scene()
  const [peer] = primary.replication.primary.peers
  const sent: string[] = []
  const noting = (who: string) =>
    connect(primary, () =>
      sent.push(`${who}${peer!.offset < primary.server.replicationLog.end ? '' : ', replicated'}`),
    )
  noting('consumer').say('BRPOP jobs 0')
  noting('producer').say('LPUSH jobs a')
  noting('producer').say('LPUSH jobs b')
  noting('consumer').say('RPOP jobs')
  expect(sent).toEqual(['consumer', 'producer, replicated', 'producer, replicated', 'consumer'])
})
