/* The sentinel beside quorum writes, from texts of INFO: who is down, who is promoted, who is left alone. */

import { describe, expect, test } from 'vitest'
import type { Action } from '../../../../sentinel/core/events.ts'
import { selectReplica } from '../../../../sentinel/core/failover/selection.ts'
import { currentAddress } from '../../../../sentinel/core/state.ts'
import { ROLE_CHANGED } from '../../../../shared/replication/hello.ts'
import type { Reply } from '../../../../shared/resp/reply.ts'
import { Core, MYID } from './harness.ts'

const [A, B, C] = ['10.0.0.1', '10.0.0.2', '10.0.0.3']

/** Later words replace earlier ones. */
function member(state: string, epoch: number, more = ''): string {
  const role = state === 'follower' ? follows('down') : 'role:master'
  const set = `quorum_generation:1 quorum_epoch:${epoch} quorum_data_epoch:${epoch} quorum_intact:1`
  return `${role} quorum_mode:receipt quorum_state:${state} ${set} ${more}`
}

function follows(link: string): string {
  return `role:slave master_host:${A} master_port:6379 master_link_status:${link} slave_repl_offset:100`
}

const LINKED = member('follower', 1, 'master_link_status:up')
const ASYNC = `${follows('down')} quorum_mode:no`

/** Servers that answer with the texts of the test, and peers that agree and vote for us if `agree` is set. */
class Watch extends Core {
  /** null: that server does not answer. */
  readonly texts = new Map<string, string | null>()
  /** "host command", except the periodic ones. */
  readonly orders: string[] = []
  readonly events: string[] = []
  agree = false

  constructor(a: string, b: string, c: string, lines: string[] = []) {
    super([`sentinel known-replica m ${C} 6379`, ...lines])
    this.texts.set(A, a).set(B, b).set(C, c)
    const links = [...this.state.links.keys()]
    for (const link of links) this.serve(this.event({ type: 'linkUp', link, localAddress: '10.0.2.1' }))
    this.run(100)
  }

  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += 25) this.serve(this.tick())
  }

  /** The server changes, and publishes that. */
  becomes(host: string, text: string): void {
    this.texts.set(host, text)
    const [link] = [...this.state.links].find(([, of]) => of.kind === 'pubsub' && of.instance.host === host)!
    this.serve(this.event({ type: 'hello', link, text: ROLE_CHANGED }))
  }

  get choice(): string | undefined {
    return selectReplica(this.state, this.master, this.now)?.host
  }

  get named(): string {
    return currentAddress(this.master).host
  }

  get down(): boolean {
    return this.master.primary.sdown
  }

  private serve(first: Action[]): void {
    const actions = [...first]
    for (const action of actions) {
      if (action.type === 'publish') this.events.push(action.name)
      if (action.type === 'persist') actions.push(...this.write())
      if (action.type === 'openLink' && this.texts.get(action.host) !== null)
        actions.push(...this.event({ type: 'linkUp', link: action.link, localAddress: '10.0.2.1' }))
      if (action.type !== 'send') continue
      const host = this.state.links.get(action.link)?.instance.host
      if (host === undefined || this.texts.get(host) === null) continue
      const reply = action.commands.map(words => this.reply(host, words)).at(-1)!
      actions.push(...this.event({ type: 'reply', request: action.request, reply }))
    }
  }

  private reply(host: string, words: readonly string[]): Reply {
    if (words[0] === 'PING') return 'PONG'
    if (words[0] === 'INFO') return `run_id:${host} ${this.texts.get(host)}`.replaceAll(' ', '\r\n')
    if (words[0] === 'SENTINEL') return this.agree ? [1, MYID, Number(words[4])] : [0, '*', 0]
    if (words[0] !== 'PUBLISH') this.orders.push(`${host} ${words.join(' ')}`)
    return 'OK'
  }
}

test('a replica that loads with a set which has ended neither deposes the primary nor blocks a failover', () => {
  const [a, b, c] = ['a', 'b', 'c'].map(letter => letter.repeat(40))
  const members = [
    ...[
      [A, a],
      [B, b],
      [C, c],
    ].map(([host, id]) => ({ kind: 'server', host, port: 6379, role: 'voter', id })),
    { kind: 'sentinel', host: '10.0.2.1', port: 26379, id: MYID },
  ]
  const record = JSON.stringify({ id: 'shop', generation: 1, version: 1, members })
  const listed = (id: string) =>
    `deployment_id:shop deployment_state:confirmed deployment_member_id:${id} deployment_record:${record}`
  const watch = new Watch(
    `role:master quorum_mode:no ${listed(a)}`,
    `${follows('up')} quorum_mode:no ${listed(b)}`,
    member('follower', 1, `loading:1 slave_repl_offset:0 ${listed(c)}`),
    ['sentinel deployment-id m shop'],
  )
  watch.run(1000)
  expect({ down: watch.down, choice: watch.choice }).toEqual({ down: false, choice: B })
})

describe('the choice of a replica', () => {
  const follower = (more: string) => member('follower', 1, more)
  const best = 'slave_priority:1 slave_repl_offset:900'
  test.each([
    ['a member, not an asynchronous replica', `${ASYNC} ${best}`, follower('')],
    ['a member, not a server of another make', `${follows('down')} ${best}`, follower('')],
    ['a member, not one that is pending', follower(`${best} quorum_state:pending`), follower('')],
    ['the highest generation', follower(best), follower('quorum_generation:2')],
    ['an intact one', follower(`${best} quorum_data_epoch:2 quorum_intact:0`), follower('')],
    ['the later data', follower(best), follower('quorum_data_epoch:2')],
    ['then the priority', follower('slave_repl_offset:900'), follower('slave_priority:1')],
    ['then the offset', follower(''), follower('slave_repl_offset:900')],
    ['not one that loads', follower(`${best} loading:1`), follower('')],
    ['one without a link for a day', ASYNC, follower('master_link_down_since_seconds:86400')],
    ['an empty one', `${ASYNC} db0:keys=5`, follower('master_link_down_since_seconds:-1')],
    ['the leader, whatever its priority', follower(best), member('leader', 2, 'holdfast_replica_priority:0')],
  ])('%s', (_, b, c) => {
    expect(new Watch(member('isolated', 1, 'db0:keys=5 master_repl_offset:500'), b, c).choice).toBe(C)
  })

  test('nobody, if the only member has priority 0 or a generation that has ended', () => {
    expect(new Watch(member('leader', 1), ASYNC, follower('slave_priority:0')).choice).toBeUndefined()
    expect(new Watch(member('leader', 1, 'quorum_generation:2'), ASYNC, LINKED).choice).toBeUndefined()
  })

  test('a server that has joined the set is soon known as a member', () => {
    const watch = new Watch(member('leader', 1), ASYNC, ASYNC)
    watch.texts.set(B, `${follows('up')} quorum_mode:no`)
    watch.run(20_000)
    watch.becomes(B, LINKED)
    watch.run(100)
    expect(watch.choice).toBe(B)
  })

  test('a member that is gone does not count once the mode is off', () => {
    const watch = new Watch(member('leader', 1), LINKED, LINKED)
    watch.texts.set(C, null)
    watch.run(5000)
    watch.becomes(A, 'role:master quorum_mode:no')
    watch.becomes(B, `${follows('up')} quorum_mode:no`)
    expect([watch.choice, watch.down]).toEqual([B, false])
  })
})

describe('the primary', () => {
  test.each(['isolated', 'candidate', 'follower'])('is down after being %s for down-after', state => {
    const watch = new Watch(member('leader', 1), LINKED, LINKED, ['sentinel down-after-milliseconds m 2000'])
    watch.becomes(A, member('isolated', 1))
    watch.run(1000)
    watch.becomes(A, member(state, 1))
    watch.run(950)
    expect(watch.down).toBe(false)
    watch.run(300)
    expect(watch.down).toBe(true)
    watch.becomes(A, member('leader', 2))
    watch.run(25)
    expect(watch.down).toBe(false)
  })

  test('has a second to win its lease back, however short down-after is', () => {
    const watch = new Watch(member('isolated', 1), LINKED, LINKED, ['sentinel down-after-milliseconds m 200'])
    watch.run(850)
    expect(watch.down).toBe(false)
  })

  const forming = member('forming', 0, 'quorum_generation:0')
  test.each([
    ['is down as an outsider', member('outsider', 0, 'quorum_generation:0'), ASYNC, true],
    ['is up while it forms the first set', forming, ASYNC, false],
    ['is up while a replica has learned of that set', forming, LINKED, false],
    ['is down if it forms one beside a set that exists', forming, member('follower', 1), true],
    ['is down if it has lost the mode too', 'role:master quorum_mode:no', member('follower', 1), true],
    ['is down if its replica follows another', forming, `${LINKED} master_host:${C}`, true],
    ['is up while the mode is switched off', 'role:master quorum_mode:no', LINKED, false],
    ['is up beside an earlier leader', member('leader', 2), member('leader', 1), false],
    ['is up beside a candidate', member('leader', 1), member('candidate', 2, 'quorum_data_epoch:1'), false],
    ['is down beside a later leader', member('leader', 1), member('leader', 2), true],
    [
      'is down beside a later generation',
      member('leader', 9),
      member('leader', 1, 'quorum_generation:2'),
      true,
    ],
  ])('%s', (_, a, b, down) => {
    expect(new Watch(a, b, ASYNC).down).toBe(down)
  })

  test('is not down in the moment between a handover and its hello', () => {
    const watch = new Watch(member('leader', 1), LINKED, LINKED)
    watch.becomes(B, member('leader', 2))
    watch.run(200)
    expect(watch.down).toBe(false)
    watch.run(50)
    expect(watch.down).toBe(true)
  })

  test('is reinstated as a follower, even an empty one, if no replica is fit', () => {
    const watch = new Watch(
      member('follower', 1),
      member('follower', 1, 'slave_priority:0 db0:keys=5'),
      ASYNC,
    )
    watch.agree = true
    watch.run(1500)
    expect(watch.orders.filter(order => order.includes('SLAVEOF'))).toEqual([`${A} SLAVEOF NO ONE`])
  })
})

describe('the leader', () => {
  test('is named and never demoted, even if no other sentinel agrees; an earlier one is', () => {
    const watch = new Watch(member('leader', 1), member('leader', 2), LINKED)
    watch.run(12_000)
    expect([watch.named, watch.orders.filter(order => order.startsWith(B))]).toEqual([B, []])
    watch.becomes(A, member('leader', 3))
    watch.run(12_000)
    expect(watch.orders).toContain(`${B} SLAVEOF ${A} 6379`)
  })

  test('is named without losing its clients', () => {
    const watch = new Watch(member('follower', 2), member('leader', 2, 'holdfast_replica_priority:0'), LINKED)
    watch.agree = true
    watch.run(400)
    expect(watch.named).toBe(B)
    expect(watch.orders.filter(order => order.startsWith(B))).toEqual([`${B} CONFIG REWRITE`])
  })

  test.each(['forming', 'outsider'])('is found through a member while the primary is %s', state => {
    const watch = new Watch(member('leader', 1), LINKED, LINKED)
    watch.texts.set('10.0.0.9', member('leader', 2))
    watch.becomes(A, member(state, 0, 'quorum_generation:0'))
    watch.becomes(B, member('follower', 2, 'master_host:10.0.0.9 master_link_status:up'))
    watch.run(100)
    expect(watch.down).toBe(true)
    watch.agree = true
    watch.run(400)
    expect(watch.named).toBe('10.0.0.9')
  })

  test('is not looked for at another address while the primary leads', () => {
    const follower = member('follower', 1, 'master_host:10.0.0.9 master_link_status:up')
    expect(new Watch(member('leader', 1), follower, LINKED).master.replicas.size).toBe(2)
  })

  test('is found through the primary that follows it', () => {
    const watch = new Watch(member('leader', 1), LINKED, LINKED)
    watch.agree = true
    watch.texts.set('10.0.0.9', member('leader', 2))
    watch.becomes(A, member('follower', 2, 'master_host:10.0.0.9 master_link_status:up'))
    watch.run(400)
    expect(watch.named).toBe('10.0.0.9')
  })
})

describe('a promotion', () => {
  /** B has been told to stand. */
  function promoting(): Watch {
    const watch = new Watch(member('isolated', 1), member('follower', 1), member('follower', 1))
    watch.agree = true
    watch.run(1500)
    expect(watch.orders).toContain(`${B} SLAVEOF NO ONE`)
    expect(watch.orders).not.toContain(`${B} CLIENT KILL TYPE normal`)
    watch.orders.length = 0
    return watch
  }

  test('is complete with the lease, not with the role; then the file is rewritten', () => {
    const watch = promoting()
    watch.becomes(B, member('candidate', 2))
    expect(watch.named).toBe(A)
    watch.becomes(B, member('leader', 2))
    expect(watch.named).toBe(B)
    expect(watch.orders).toContain(`${B} CONFIG REWRITE`)
  })

  test('turns to another member that has won', () => {
    const watch = promoting()
    watch.becomes(C, member('leader', 3))
    watch.run(25)
    expect(watch.named).toBe(C)
    expect(watch.orders).not.toContain(`${B} SLAVEOF NO ONE`)
  })

  test('ends when the primary has won', () => {
    const watch = promoting()
    watch.becomes(A, member('leader', 3))
    watch.run(25)
    expect(watch.events).toContain('-failover-abort-master-is-back')
    expect(watch.master.failoverState).toBe('none')
  })

  test('is tried with another member when one cannot win', () => {
    const watch = promoting()
    watch.run(7000)
    expect(watch.orders).toContain(`${C} SLAVEOF NO ONE`)
  })

  test('does not call the members back from a later leader', () => {
    const watch = promoting()
    watch.becomes(B, member('leader', 2))
    watch.becomes(A, member('leader', 3))
    watch.run(500)
    expect(watch.named).toBe(A)
  })
})
