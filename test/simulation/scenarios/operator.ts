/* The two situations in which sentinels are right to wait for an operator, and what the operator does. */
import { type Appliance, SERVER_PORT } from './appliance.ts'

export function intervene(appliance: Appliance): void {
  const { primaries, sentinels, servers } = appliance
  const ready = servers.filter(({ isReady }) => isReady)
  // The last copy of the data is on a server with priority 0.
  const [only, other] = ready.filter(({ node }) => node.server.keyspace.keys() > 0)
  const barred = only?.node.server.settings.replicaPriority === 0
  if (barred && other === undefined && !primaries.includes(only)) {
    appliance.command(only, 'CONFIG SET replica-priority 100')
  }
  // A server does not follow the primary, and every sentinel that knew it has lost its disk.
  const masters = sentinels.map(({ state }) => state.masters.get('m')!)
  const known = masters.flatMap(({ primary, replicas }) => [primary, ...replicas.values()])
  for (const server of ready.filter(server => known.every(({ host }) => host !== server.host))) {
    appliance.command(server, `REPLICAOF ${masters[0]!.primary.host} ${SERVER_PORT}`)
  }
}
