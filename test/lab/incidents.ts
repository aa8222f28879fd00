/*
 * Faults in which a server is slow, busy or full rather than dead, and what each may cost. Unlike those of
 * faults.ts they need not end in a failover, so each is watched for a limited time.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Connection } from './appliance/connection.ts'
import { now, until } from './clock.ts'
import type { Scene } from './faults.ts'
import type { Write } from './history.ts'
import { type LongCommand, longCommands } from './long-commands.ts'

export interface IncidentScene extends Scene {
  downAfterMs: number
  /** The CPU time of a long command. */
  commandMs: number
  /** Whether a server other than the victim has acknowledged a write since the incident began. */
  isReplaced(): boolean
}

/** What the incident's own clients have seen. */
export interface Observed {
  /** Error replies, and the errors of connections that ended. */
  troubles?: Error[]
  writes?: Write[]
  /** How long the command or the storm took. */
  tookMs?: number
  /** The victim's CPU time for it. */
  cpuMs?: number
  /** A failure that the numbers do not show. */
  defect?: string | undefined
}

export interface Bounds {
  failovers: number
  /** The longest time without an acknowledged write. */
  stoppedMs?: number
  /** No client may get an error or lose its connection. */
  unnoticed?: true
}

export interface Incident {
  /** Begins and ends it. */
  run(scene: IncidentScene): Promise<Observed>
  bounds(downAfterMs: number): Bounds
  needsSlowDisk?: true
  /** The servers must have `tlsPort`. */
  needsTls?: boolean
}

export const tlsPort = 6380
const stormClients = 3000
const maxClients = 100

/** Ends early when the victim is replaced. */
async function watch({ isReplaced }: IncidentScene, ms: number): Promise<void> {
  for (const end = now() + ms; now() < end && !isReplaced();) await sleep(20)
}

const hungDisk: Incident = {
  needsSlowDisk: true,
  bounds: downAfterMs => ({ failovers: 1, stoppedMs: 3 * downAfterMs }),
  async run(scene) {
    const disk = scene.victim.disk!
    disk.hang()
    await until(() => (disk.isHung ? undefined : 'the primary has not synced a file'))
    await watch(scene, 8 * scene.downAfterMs)
    const defect = scene.isReplaced() ? undefined : 'the primary was not replaced while its disk hung'
    disk.repair()
    return { defect }
  },
}

const oneSlowDisk: Incident = {
  needsSlowDisk: true,
  bounds: hungDisk.bounds,
  async run(scene) {
    scene.victim.disk!.slowDown(700)
    await watch(scene, 4 * scene.downAfterMs)
    scene.victim.disk!.repair()
    return {}
  },
}

function killOnSlowDisks(syncMs: number): Incident {
  const bounds = (downAfterMs: number) => ({ failovers: 1, stoppedMs: downAfterMs + 4 * syncMs })
  return {
    needsSlowDisk: true,
    bounds,
    async run(scene) {
      const { deployment, victim, downAfterMs } = scene
      for (const { disk } of deployment.allServers) disk!.slowDown(syncMs)
      // Every server syncs once a second.
      await sleep(1000 + syncMs)
      const defect = scene.isReplaced() ? 'the primary was replaced although all disks were slow' : undefined
      await victim.kill()
      await watch(scene, 4 * bounds(downAfterMs).stoppedMs)
      for (const { disk } of deployment.allServers) disk!.repair()
      victim.start()
      return { defect }
    },
  }
}

function busy(command: LongCommand): Incident {
  return {
    bounds: () => ({ failovers: 0, unnoticed: true }),
    async run(scene) {
      const observed = await command.run(scene.victim, scene.commandMs)
      // A failover that the command has caused may still be under way.
      await watch(scene, scene.downAfterMs)
      await command.cleanUp(scene.deployment)
      return observed
    },
  }
}

const atMaxClients: Incident = {
  bounds: downAfterMs => ({ failovers: 0, unnoticed: true, stoppedMs: 3 * downAfterMs }),
  async run(scene) {
    const { connection, host, port } = scene.victim
    const { maxclients } = await connection.info()
    // These alone fill the server, so the places that the replicas give up do not become free.
    const idle = Array.from({ length: maxClients }, () => new Connection(host.address, port))
    await Promise.all(idle.map(client => client.ask('PING')))
    await connection.demand('CONFIG', 'SET', 'maxclients', maxClients)
    await connection.demand('CLIENT', 'KILL', 'TYPE', 'replica')
    await watch(scene, 3 * scene.downAfterMs)
    const { connected_slaves } = await connection.info()
    for (const client of idle) client.close()
    await connection.demand('CONFIG', 'SET', 'maxclients', maxclients!)
    // A failover would have saved the low limit.
    await connection.demand('CONFIG', 'REWRITE')
    return { defect: connected_slaves === '2' ? undefined : 'the replicas could not connect again' }
  },
}

const storm = (protocol: 'tcp' | 'tls'): Incident => ({
  needsTls: protocol === 'tls',
  bounds: downAfterMs => ({ failovers: 0, unnoticed: true, stoppedMs: downAfterMs }),
  async run(scene) {
    const { host, pid } = scene.victim
    const port = protocol === 'tls' ? tlsPort : scene.victim.port
    const words = [
      join(import.meta.dirname, 'clients/storm.ts'),
      protocol,
      host.address,
      port,
      pid,
      stormClients,
    ]
    const child = scene.majority.at(-1)!.spawn([process.execPath, ...words.map(String)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const [output] = await Promise.all([text(child.stdout!), once(child, 'exit')])
    const { troubles, tookMs, cpuMs } = JSON.parse(output)
    await watch(scene, scene.downAfterMs)
    return { troubles: troubles.map((message: string) => new Error(message)), tookMs, cpuMs }
  },
})

export const incidents = {
  'hung-disk': hungDisk,
  'slow-disk': oneSlowDisk,
  'slow-disks-300': killOnSlowDisks(300),
  'slow-disks-700': killOnSlowDisks(700),
  'long-script': busy(longCommands.script),
  'long-sort': busy(longCommands.sort),
  'long-keys': busy(longCommands.keys),
  maxclients: atMaxClients,
  storm: storm('tcp'),
  'storm-tls': storm('tls'),
} satisfies Record<string, Incident>

export type IncidentName = keyof typeof incidents

export const isIncident = (name: string): name is IncidentName => Object.hasOwn(incidents, name)
