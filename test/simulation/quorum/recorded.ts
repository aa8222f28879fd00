/* Real servers with a `deployment-id`, and the commands that write their record. */
import type { Machine } from '../world/machine.ts'
import { Trio } from './trio.ts'

export function entryOf({ host, node }: Machine, role = 'voter') {
  return { kind: 'server', host, port: 6379, role, id: node.quorum.memberId }
}

export class Recorded extends Trio {
  constructor(mode = 'receipt', count = 3) {
    super(`deployment-id one\nquorum-writes ${mode}`, count)
  }

  static founded(mode = 'receipt', count = 3, voters = 3): Recorded {
    const it = new Recorded(mode, count)
    it.demand(it.servers[0], it.founding(it.servers.slice(0, voters)))
    it.world.run(1000)
    return it
  }

  founding(voters = this.servers, generation = 1): string {
    const members = voters.map(each => entryOf(each))
    return `DEPLOYMENT FOUND ${JSON.stringify({ id: 'one', generation, version: 1, members })}`
  }

  /** Returns the reply. */
  change(primary: Machine, members: object[]): string | null {
    const { record } = primary.node.deployment
    return this.ask(
      primary,
      `DEPLOYMENT SET ${JSON.stringify({ ...record, version: record.version + 1, members })}`,
    )
  }

  /** The hosts in a server's sync set. */
  setOf({ node }: Machine): string[] {
    return node.quorum.set.members.map(({ host }) => host).sort()
  }
}
