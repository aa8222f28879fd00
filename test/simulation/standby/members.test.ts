/* What the active site changes about its members while the standby is away outlasts a promotion. */
import { expect, test } from 'vitest'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { operate } from '../../../cli/core/operation/operation.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import { entryOf } from '../quorum/record.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import { Pair } from './pair.ts'

test.each(['stays off', 'returns first, without its disk'])(
  'a replaced server that %s is no voter after a promotion and a rejoin',
  async how => {
    const it = Pair.joined()
    const [first, second, old] = it.east
    for (const each of [...it.west, old]) each.kill()
    const config = `appendonly yes\ndeployment-id east\nquorum-writes receipt\nreplicaof ${first.host} 6379\n`
    const added = it.world.boot('10.0.1.4', config)
    it.servers.push(added)
    it.world.run(2000)
    const east = [first, second, added]
    const { record } = first.node.deployment
    const members = east.map(each => entryOf(each))
    it.insist(first, `DEPLOYMENT SET ${JSON.stringify({ ...record, version: record.version + 1, members })}`)
    it.world.run(2000)
    for (const each of east) each.kill()
    for (const each of it.west) each.boot()
    it.world.run(1000)
    it.order(it.west[0], 'PROMOTE')
    const primary = it.primary(it.west)
    if (how !== 'stays off') {
      it.bootEmpty(old)
      it.world.run(3000)
    }
    for (const each of east) each.boot()
    it.eventually(() => it.roles(east) === 'deposed')
    for (const each of east) it.insist(each, 'SITE REJOIN')
    it.untilFollowing(east)

    const hosts = east.map(({ host }) => host)
    const site = await new ToolProcess(it.world).finish(() =>
      operate(bareTarget(members), { seeds: members }, op => op.site()),
    )
    expect(votersOf(site.record).map(({ host }) => host)).toEqual(hosts)
    it.order(primary, 'SWITCH')
    expect(
      it
        .primary(east)
        .node.quorum.set.members.map(({ host }) => host)
        .sort(),
    ).toEqual(hosts)
  },
)
