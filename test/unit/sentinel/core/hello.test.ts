import { describe, expect, test } from 'vitest'
import { parseHello } from '../../../../sentinel/core/hellos/hello.ts'
import { Core, MYID, OTHER, PEER } from './harness.ts'

const NEW = 'd'.repeat(40)

function greet(core: Core, text: string): string[] {
  core.event({ type: 'hello', link: null, text })
  core.write()
  return core.told()
}

describe('a hello', () => {
  test('of an unknown sentinel adds it', () => {
    const core = new Core()
    const told = greet(core, `10.0.2.9,26379,${NEW},0,m,10.0.0.1,6379,0`)
    expect(told).toEqual([`+sentinel sentinel ${NEW} 10.0.2.9 26379 @ m 10.0.0.1 6379`])
    expect(core.peer(NEW).port).toBe(26379)
  })

  test('of a known one from elsewhere moves it', () => {
    const core = new Core()
    const told = greet(core, `10.0.2.8,26380,${PEER},0,m,10.0.0.1,6379,0`)
    expect(told).toEqual([
      `+sentinel-address-switch master m 10.0.0.1 6379 ip 10.0.2.8 port 26380 for ${PEER}`,
    ])
    expect([core.peer(PEER).host, core.peer(PEER).port]).toEqual(['10.0.2.8', 26380])
  })

  test('of another at a known address replaces the one that was there', () => {
    const core = new Core()
    const told = greet(core, `10.0.2.2,26379,${NEW},0,m,10.0.0.1,6379,0`)
    expect(told).toEqual([
      `+sentinel-invalid-addr sentinel ${PEER} 10.0.2.2 26379 @ m 10.0.0.1 6379`,
      `+sentinel sentinel ${NEW} 10.0.2.2 26379 @ m 10.0.0.1 6379`,
    ])
    expect([...core.master.sentinels.keys()]).toEqual([OTHER, NEW])
  })

  test('with a higher configuration epoch and another address switches the master', () => {
    const core = new Core(['sentinel client-reconfig-script m /bin/reconf'])
    const told = greet(core, `10.0.2.2,26379,${PEER},4,m,10.0.0.2,6379,4`)
    expect(told).toEqual([
      '+new-epoch 4',
      `+config-update-from sentinel ${PEER} 10.0.2.2 26379 @ m 10.0.0.1 6379`,
      '+switch-master m 10.0.0.1 6379 10.0.0.2 6379',
      '+slave slave 10.0.0.1:6379 10.0.0.1 6379 @ m 10.0.0.2 6379',
    ])
    expect(core.state.scripts.map(job => job.args.join(' '))).toEqual([
      'm observer start 10.0.0.1 6379 10.0.0.2 6379',
    ])
  })

  test('with the same epoch and the same address changes nothing', () => {
    const core = new Core(['sentinel config-epoch m 4'])
    expect(greet(core, `10.0.2.2,26379,${PEER},4,m,10.0.0.1,6379,4`)).toEqual([])
    expect(greet(core, `10.0.2.2,26379,${PEER},4,m,10.0.0.2,6379,3`)).toEqual([])
    expect(core.master.primary.host).toBe('10.0.0.1')
  })

  test('with an epoch that would leave no room for elections is ignored', () => {
    const core = new Core()
    expect(greet(core, `10.0.2.2,26379,${PEER},${Number.MAX_SAFE_INTEGER},m,10.0.0.1,6379,0`)).toEqual([])
    expect(greet(core, `10.0.2.2,26379,${PEER},0,m,10.0.0.2,6379,${Number.MAX_SAFE_INTEGER}`)).toEqual([])
    expect([core.state.currentEpoch, core.master.configEpoch]).toEqual([0, 0])
  })

  test('from a client without a password adds nobody who would get sentinel-pass', () => {
    const core = new Core(['sentinel sentinel-pass secret'])
    for (const id of [NEW, PEER]) {
      core.event({
        type: 'hello',
        link: null,
        text: `10.0.2.9,26379,${id},0,m,10.0.0.1,6379,0`,
        anonymous: true,
      })
    }
    expect([...core.master.sentinels.values()].map(peer => peer.host)).toEqual(['10.0.2.2', '10.0.2.3'])
  })

  test.each([
    [true, '10.0.0.1'],
    [false, '10.0.0.9'],
  ])('of a stranger (%s) names no unknown primary, even if all servers are down', (ofStranger, host) => {
    const core = new Core()
    for (const server of [core.master.primary, ...core.master.replicas.values()]) server.sdown = true
    core.event({ type: 'hello', link: null, text: `10.0.2.2,26379,${PEER},1,m,10.0.0.9,6379,1`, ofStranger })
    expect(core.master.primary.host).toBe(host)
  })

  test('of a stranger does not make a replica the primary', () => {
    const core = new Core()
    const text = `10.0.2.2,26379,${PEER},1,m,10.0.0.2,6379,1`
    core.event({ type: 'hello', link: null, text, ofStranger: true })
    expect(core.master.primary.host).toBe('10.0.0.1')
  })

  test.each([NEW, PEER])('of a stranger adds or moves a peer only if a server has carried it too', id => {
    const core = new Core()
    const text = `10.0.2.9,26379,${id},0,m,10.0.0.1,6379,0`
    const isKnownAfter = (link: number | null): boolean => {
      core.event({ type: 'hello', link, text, ofStranger: link === null })
      return core.master.sentinels.get(id)?.host === '10.0.2.9'
    }
    expect([null, core.master.primary.pubsub.id, null].map(isKnownAfter)).toEqual([false, false, true])
  })

  test('whose sender never proves itself is named in the log once', () => {
    const core = new Core()
    const link = core.master.primary.pubsub.id
    const logged = Array.from({ length: 20 }, () => {
      core.now += 2000
      return core.event({ type: 'hello', link, text: `10.0.2.9,26379,${NEW},0,m,10.0.0.1,6379,0` })
    })
    const text = expect.stringContaining('"10.0.2.9:26379" is not added')
    expect(logged.flat()).toEqual([{ type: 'log', level: 'warning', text }])
  })

  test('of our own or about an unknown master is ignored', () => {
    const core = new Core()
    expect(greet(core, `10.0.2.1,26379,${MYID},9,m,10.0.0.2,6379,9`)).toEqual([])
    expect(greet(core, `10.0.2.2,26379,${PEER},9,other,10.0.0.2,6379,9`)).toEqual([])
    expect(core.state.currentEpoch).toBe(0)
  })

  test.each([
    '',
    'x',
    'a,b,c,d,e,f,g,h',
    `10.0.2.2,99999,${PEER},0,m,10.0.0.1,6379,0`,
    `10.0.2.2,26379,${PEER},-1,m,10.0.0.1,6379,0`,
    `10.0.2.2,26379,${PEER},99999999999999999999,m,10.0.0.1,6379,0`,
    `10.0.2.2,26379,${PEER},0,m,,6379,0`,
  ])('that is nonsense is logged and survived: %j', text => {
    expect(parseHello(text)).toBeNull()
    const core = new Core()
    core.event({ type: 'hello', link: null, text })
    expect(core.actions).toEqual([expect.objectContaining({ type: 'log', level: 'warning' })])
  })
})

test('what we publish is Redis’s eight fields', () => {
  const core = new Core(['sentinel current-epoch 5', 'sentinel config-epoch m 3'])
  core.connect(core.master.primary)
  expect(core.sent()).toContain(`PUBLISH __sentinel__:hello 10.0.2.1,26379,${MYID},5,m,10.0.0.1,6379,3`)
})
