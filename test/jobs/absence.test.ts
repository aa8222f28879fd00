/* Hosts that are away during jobs, and return. */
import { expect, test } from 'vitest'
import { bringBack, inTrouble, lose, strike } from './faults.ts'
import { pass } from './simulated/pass.ts'

test('a host that has missed the return of quorum writes does not end them as the primary', () =>
  pass('failover', 1, {
    failover: (scene, operator, site) =>
      inTrouble(scene, operator, async () => {
        const host = site.hosts[2]
        const run = (...words: string[]) => operator.run(operator.at(site, ...words))
        const server = scene.members(site, 'server').find(each => each.host === host)
        await strike(scene, () => lose(scene, host))
        const { stderr } = await operator.type(operator.at(site, 'quorum-writes', 'no'))
        server.unit.config += `${/Put "(.*?)" into/.exec(stderr)[1]}\n`
        await run('members', 'remove', server.address)
        await run('quorum-writes', 'durable')
        await bringBack(scene, host)
        await run('members', 'add', host.name)
        await run('failover', '--to', server.address)
        await scene.bed.sleep(2000)
        expect(await scene.info(server, 'quorum')).toMatchObject({ quorum_mode: 'durable' })
      }),
  }))
