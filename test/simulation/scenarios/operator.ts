/* The two situations in which sentinels are right to wait for an operator, and what the operator does. */
import { type Appliance, SERVER_PORT } from './appliance.ts'

export function intervene(appliance: Appliance): void {
  const { primaries, sentinels, servers } = appliance
  const ready = servers.filter(({ isReady }) => isReady)
  // The last copies of the data are on servers with priority 0.
  const copies = ready.filter(({ node }) => node.server.keyspace.keys() > 0)
  const barred = copies.every(({ node }) => node.server.settings.replicaPriority === 0)
  if (barred && !copies.some(server => primaries.includes(server))) {
    for (const server of copies) appliance.command(server, 'CONFIG SET replica-priority 100')
  }
  // A server does not follow the primary, and every sentinel that knew it has lost its disk.
  const masters = sentinels.map(({ state }) => state.masters.get('m')!)
  const known = masters.flatMap(({ primary, replicas }) => [primary, ...replicas.values()])
  for (const server of ready.filter(server => known.every(({ host }) => host !== server.host))) {
    appliance.command(server, `REPLICAOF ${masters[0]!.primary.host} ${SERVER_PORT}`)
  }
}
