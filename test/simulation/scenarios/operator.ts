/* The situations in which sentinels are right to wait for an operator, and what the operator does. */
import { count, type Step, type Tally } from '../checkers/excuses.ts'
import type { Machine } from '../world/machine.ts'
import { type Appliance, SERVER_PORT } from './appliance.ts'

export function intervene(appliance: Appliance, tally: Tally): void {
  const send = (step: Step, server: Machine, line: string): void => {
    count(tally, step)
    appliance.command(server, line)
  }
  const { primaries, sentinels, servers } = appliance
  const ready = servers.filter(({ isReady }) => isReady)
  const masters = sentinels.map(({ state }) => state.masters.get('m')!)
  const strangersTo = (server: Machine) =>
    masters.filter(({ primary, replicas }) =>
      [primary, ...replicas.values()].every(({ host }) => host !== server.host),
    )
  const unknown = ready.filter(server => strangersTo(server).length > masters.length / 2)
  // The last copies of the data that the sentinels know are on servers with priority 0.
  const known = ready.filter(server => !unknown.includes(server))
  const copies = known.filter(({ node }) => node.server.keyspace.keys() > 0)
  const barred = copies.every(({ node }) => node.server.settings.replicaPriority === 0)
  if (barred && !copies.some(server => primaries.includes(server))) {
    for (const server of copies.length > 0 ? copies : known)
      send('replica-priority', server, 'CONFIG SET replica-priority 100')
  }
  // A server does not follow the primary, and most sentinels have forgotten it with their disks.
  for (const server of unknown) {
    send('REPLICAOF', server, `REPLICAOF ${strangersTo(server)[0]!.primary.host} ${SERVER_PORT}`)
  }
}
