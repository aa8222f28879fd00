/* Keys expire or are evicted while both ends of a move have them. Subscribers of both hear of each once. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { Scene, SLOT, times } from './migration-scene.ts'
import { idOf, PORT } from './shards.ts'

const KEYS = times(20, n => `{b}${n}`)

function start(...lines: ((key: string) => string)[]) {
  const scene = new Scene(3, ['notify-keyspace-events AE'])
  const subscribers = [scene.source, scene.target].map(({ host }) => new VirtualClient(scene.world, host))
  for (const client of subscribers) client.ask('PSUBSCRIBE __keyevent@0__:*')
  for (const line of lines) scene.load(scene.source, KEYS.map(line))
  return {
    scene,
    /** The keys for which either end has announced that event. */
    heard: (event: string): string[] =>
      subscribers
        .flatMap(({ replies }) => replies.map(reply => reply.split('\r\n')))
        .flatMap(lines => (lines.at(-3)!.endsWith(`:${event}`) ? [lines.at(-1)!] : []))
        .sort(),
  }
}

/** Each returns when the target has the keys, and the source has not heard so. */
const WAYS = {
  atomically(scene: Scene): void {
    scene.begin()
    scene.reach(scene.source, 'committing')
    scene.world.network.cut(scene.target.host, scene.source.host)
  },
  'by MIGRATE'(scene: Scene): void {
    const { source, target, world } = scene
    scene.demand(target, `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(source)}`)
    scene.demand(source, `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(target)}`)
    const migrate = `MIGRATE ${target.host} ${PORT}  0 9000`
    // This opens the connection.
    scene.demand(source, `${migrate} COPY KEYS ${KEYS[0]}`)
    world.network.cut(target.host, source.host)
    new VirtualClient(world, source.host).send(`${migrate} REPLACE KEYS ${KEYS.join(' ')}`)
    world.runUntil(() => scene.keysOf(target) === KEYS.length)
  },
}

test.each(Object.entries(WAYS).flatMap(way => [[...way, 'expired'] as const, [...way, 'hexpired'] as const]))(
  'what expires while it moves %s is announced once (%$)',
  (_, begin, event) => {
    const expire = event === 'expired' ? 'PEXPIRE $ 500' : 'HPEXPIRE $ 500 FIELDS 1 f'
    const { heard, scene } = start(
      key => `HSET ${key} f 1 g 2`,
      key => expire.replace('$', key),
    )
    begin(scene)
    scene.world.run(1000)
    for (const line of ['SCAN 0 COUNT 1000', 'RANDOMKEY']) scene.ask(scene.source, line)
    new VirtualClient(scene.world, scene.source.host).send(`HGET ${KEYS[0]} f`)
    scene.world.run(10)
    scene.world.network.heal()
    scene.world.run(5000)
    expect([heard(event), scene.keysOf(scene.source)]).toEqual([KEYS.toSorted(), 0])
  },
)

test.each(Object.entries(WAYS))('a key that moves %s is not evicted at its source', (_, begin) => {
  const { heard, scene } = start(key => `SET ${key} 1`)
  scene.load(scene.source, [`SET ${scene.keys[0]} stays`])
  begin(scene)
  scene.demand(scene.source, 'CONFIG SET maxmemory-policy allkeys-lru maxmemory 1')
  scene.world.run(500)
  scene.world.network.heal()
  scene.world.run(5000)
  expect([heard('evicted'), scene.keysOf(scene.target)]).toEqual([[scene.keys[0]], KEYS.length])
})
