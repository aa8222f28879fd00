/* Founds a deployment by the server's own command, for scenarios that do not run the tools. */
import { VirtualClient } from '../world/client.ts'
import type { Host } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { SENTINEL_PORT } from '../world/sentinel-machine.ts'
import type { World } from '../world/world.ts'

export const ID = 'one'

/** Whether a configuration has quorum writes, but not the `deployment-id` that they need. */
export function lacksRecord(config: string): boolean {
  return /quorum-writes (?!no)/.test(config) && !config.includes('deployment-id')
}

export function entryOf({ host, node }: Machine, role = 'voter') {
  return { kind: 'server', host, port: 6379, role, id: node.quorum.memberId }
}

/** The request for the first voter. */
export function foundingOf(
  voters: readonly Machine[],
  sentinels: readonly Host[] = [],
  generation = 1,
): string {
  const members = [
    ...voters.map(each => entryOf(each)),
    ...sentinels.map(({ host }) => ({ kind: 'sentinel', host, port: SENTINEL_PORT })),
  ]
  const { id } = voters[0].node.deployment
  return `DEPLOYMENT FOUND ${JSON.stringify({ id, generation, version: 1, members })}`
}

/** The request for the next version of that primary's record. */
export function changeOf({ node }: Machine, members: readonly object[]): string {
  const { record } = node.deployment
  return `DEPLOYMENT SET ${JSON.stringify({ ...record, version: record.version + 1, members })}`
}

/** Lets time pass until the first voter has the others as its replicas, and has taken the record. */
export function found(world: World, voters: readonly Machine[], sentinels: readonly Host[] = []): void {
  world.runUntil(() => voters.every(({ isReady }) => isReady))
  const client = new VirtualClient(world, voters[0].host)
  let reply = client.ask(foundingOf(voters, sentinels))
  for (let n = 0; n < 400 && reply?.startsWith('-TRYAGAIN'); n++) {
    world.run(25)
    reply = client.ask(foundingOf(voters, sentinels))
  }
  client.close()
  if (reply !== '+OK') throw new Error(`the founding gets ${reply}`)
}
