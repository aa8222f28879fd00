// What the lab does to the primary, and how it undoes it.
import type { Daemon } from './appliance/daemon.ts'
import { until } from './clock.ts'
import type { Deployment } from './deployment.ts'
import { type IncidentName, incidents } from './incidents.ts'
import type { Direction, Host, Network } from './network.ts'

export interface Scene {
  deployment: Deployment
  network: Network
  victim: Daemon
  /** The victim's host, with its sentinel, and the host of the clients that stay with it in a partition. */
  minority: readonly Host[]
  /** The other hosts; the last is that of the other clients. */
  majority: readonly Host[]
}

export interface Fault {
  inject(scene: Scene): Promise<void>
  /** Runs when the clients of the majority write again. */
  repair?(scene: Scene): Promise<void> | void
  /** The victim starts again at once, so it may end the outage itself. */
  restarts?: true
  /** The victim keeps running, cut off from the majority. */
  isolates?: true
  /** The victim serves until it is ready to hand over, so the outage begins with its last write. */
  planned?: true
}

function partition(directions: (scene: Scene) => Direction[]): Fault {
  return {
    isolates: true,
    inject: scene => scene.network.drop(...directions(scene)),
    async repair({ network, minority, majority }) {
      await network.heal()
      const told = [...minority, ...majority].find(host => host.counter('Icmp', 'InMsgs') !== 0)
      if (told !== undefined) throw new Error(`the partition was not silent: ${told.address} received ICMP`)
    },
  }
}

/** A sentinel may refuse for a while after a failover. */
async function handOver({ deployment }: Scene): Promise<void> {
  await until(async () => {
    const reply = await deployment.handOver()
    return reply === 'OK' ? undefined : `the request for a failover still gets ${reply}`
  })
}

export const faults = {
  kill: { inject: ({ victim }) => victim.kill(), repair: ({ victim }) => victim.start() },
  freeze: {
    inject: async ({ victim }) => victim.signal('SIGSTOP'),
    repair: ({ victim }) => victim.signal('SIGCONT'),
  },
  partition: partition(({ minority, majority }) => [
    [minority, majority],
    [majority, minority],
  ]),
  handover: { planned: true, inject: handOver },
  'drop-outgoing': partition(({ minority, majority }) => [[minority, majority]]),
  'drop-incoming': partition(({ minority, majority }) => [[majority, minority]]),
  restart: {
    restarts: true,
    async inject({ victim }) {
      await victim.kill()
      victim.start()
    },
  },
  'lost-disk': {
    restarts: true,
    async inject({ victim }) {
      await victim.kill()
      victim.loseDisk()
      victim.start()
    },
  },
} satisfies Record<string, Fault>

export type FaultName = keyof typeof faults | IncidentName

export const faultNames = Object.keys({ ...faults, ...incidents }) as FaultName[]
