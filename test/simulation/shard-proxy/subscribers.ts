/* What the scenarios of pub/sub at a cluster's URL share. */
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { C, type start, stringsOf } from './start.ts'

export type Setting = ReturnType<typeof start>

/** It runs at the third shard, and the subscribers are at the first. */
export const SCRIPT = `EVAL return(redis.call('PUBLISH','news',ARGV[1])) 1 ${C}`

export function heard({ replies }: VirtualClient): string {
  return replies.map(reply => stringsOf(reply).at(-1)).join(' ')
}

/** What the subscriber has heard in the end, and why connections were closed. */
export function outcome({ reasons, world }: Setting, subscriber: VirtualClient): string[] {
  world.run(3000)
  return [heard(subscriber), ...reasons()]
}

/** A subscriber that is connected to a node, as that of a cluster client is. */
export function subscribeAt({ world }: Setting, { host }: Machine, line = 'SUBSCRIBE news'): VirtualClient {
  const client = new VirtualClient(world, host)
  client.ask(line)
  return client
}

/** Takes the server down, and waits until its shard serves the proxy again. */
export function fail({ connect, scene, world }: Setting, key: string): void {
  const primary = scene.owner(key)!
  const client = connect(`GET ${key}`)
  primary.losePower()
  client.send(`GET ${key}`)
  world.runUntil(() => client.replies.length > 0)
}

/** Keeps back the packets that `isHeld` chooses, until the function that this returns is called. */
export function delay(
  { world: { network } }: Setting,
  isHeld: (from: string, to: string) => boolean,
): () => void {
  const { carry } = network
  const delayed: (() => void)[] = []
  network.carry = (from, to, arrive, wanted) => {
    const send = () => carry.call(network, from, to, arrive, wanted)
    if (isHeld(from, to)) delayed.push(send)
    else send()
  }
  return () => {
    network.carry = carry
    for (const send of delayed) send()
  }
}
