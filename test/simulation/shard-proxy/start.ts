/* A proxy before three shards with quorum writes, for scenarios. */
import { slotOf } from '../cluster/shards.ts'
import { Scene } from '../cluster-quorum/scene.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'

/** Keys in the slots of the first, second and third shard. */
export const [A, B, C] = ['b', 'c', 'a']
/** A key of slot 0. */
export const HOME = '06S'

export function start(config = '', directives: string[] = []) {
  const mode = directives.includes('quorum-writes no') ? [] : ['quorum-writes receipt']
  const scene = new Scene(3, [...mode, 'cluster-require-full-coverage no', ...directives])
  const { world, servers } = scene
  const proxy = new ProxyMachine(world, '10.0.3.1', [], `shards ${servers[0].host}\n${config}`)
  proxy.boot()
  world.runUntil(() => proxy.node.backend.connected === servers.length)
  const connect = (...lines: string[]): VirtualClient => {
    const client = new VirtualClient(world, proxy.host)
    for (const line of lines) client.ask(line)
    return client
  }
  /** Moves the slot of a key to the shard of another, and does not wait. */
  const beginMove = (key: string, to: Machine): Machine => {
    const source = scene.owner(key)!
    scene.migrate(source, to, `${slotOf(key)} ${slotOf(key)}`)
    return source
  }
  return {
    scene,
    world,
    proxy,
    connect,
    beginMove,
    reasons: () => [...proxy.reasons.values()],
    move(key: string, to: Machine): void {
      const source = beginMove(key, to)
      scene.until(() => scene.job(source)?.state === 'success')
    },
    /** The proxy's map stays as it is, until the function that this returns is called. */
    freezeMap(): () => void {
      const { backend } = proxy.node
      backend.update = () => {}
      return () => {
        delete backend.update
        backend.update()
      }
    },
    /** Sends a pipeline, and returns its replies. */
    all(client: VirtualClient, ...lines: string[]): string[] {
      client.sendAtOnce(lines)
      world.runUntil(() => client.replies.length >= lines.length || client.isClosed)
      return client.replies.splice(0)
    },
  }
}

/** The strings of a reply. */
export function stringsOf(reply: string | null): string[] {
  return reply!.split('\r\n').filter((_, i, lines) => /^\$\d/.test(lines[i - 1] ?? ''))
}
