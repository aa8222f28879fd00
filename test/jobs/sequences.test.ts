/* Hosts of `holdfast init` through sequences of jobs, in the simulator. `make sim MODE=jobs` runs random ones. */
import { expect, test } from 'vitest'
import { bringBack, inTrouble, lose, strike } from './faults.ts'
import { replaceDeadHost, withDeadHost } from './manual/hosts.ts'
import { followSteps, init, install, installSite } from './manual/init.ts'
import { setQuorumWrites } from './manual/settings.ts'
import { switchSites } from './manual/sites.ts'
import { commandsIn } from './operator.ts'
import { pass } from './simulated/pass.ts'

test('a seed repeats exactly, with its files and secrets', { tags: 'release' }, async () => {
  const words = 'names rotate+restore-file:interrupted'
  // These have a hash of the temporary directory. It is in the log, so the checksum of a torn end has it too.
  const run = async (): Promise<string[]> =>
    (await pass(words)).trace
      .filter(line => !/RESTORE-(BEGIN|PENDING)/.test(line))
      .map(line => line.replace(/(\.cut-\d+)-\w+/, '$1'))
  expect(await run()).toEqual(await run())
})

test('hosts change under the writes of an application that has its own proxy', { tags: 'release' }, () =>
  pass('renamed add-proxy+replace+drain+restore-file:dry-run'),
)

test('a cluster takes an emptied host back before its nodes have missed it, and replaces a host', () =>
  pass('shards reinstall+replace:dry-run', 1, {
    reinstall: (scene, operator, site) =>
      inTrouble(scene, operator, async () => {
        const host = site.hosts[2]
        scene.retireWriter(host)
        await host.losePower()
        host.format()
        await install(site, host)
        scene.startWriter(host)
        expect(await operator.run(operator.at(site, 'cluster', 'fix'))).toMatch(/(a replica of.*){2}/s)
      }),
  }))

test('without quorum writes, the sentinels give roles to servers that lack CONFIG', () =>
  pass('no-config quorum-writes', 1, {
    'quorum-writes': (scene, operator) => setQuorumWrites(scene, operator, 'no'),
  }))

test('after a detach, the primary can greet while it saves the end of quorum writes', () =>
  pass('slow-disks detach+quorum-writes', 1, {
    async 'quorum-writes'(scene, operator) {
      const { quorum } = (await scene.primary()).unit.machine.node
      const { site } = quorum.founding
      // The next event may end the window, so it looks right after each.
      const [handle, leads] = [quorum.handle.bind(quorum), []]
      quorum.handle = event => {
        handle(event)
        if (quorum.leader !== null && quorum.memberState.set.mode === 'no') leads.push(site.greeting().lead)
      }
      await setQuorumWrites(scene, operator, 'no')
      expect(new Set(leads)).toEqual(new Set([undefined]))
    },
  }))

test('a new host does not bring back the quorum writes of its files', () =>
  pass('quorum-writes+replace', 1, {
    'quorum-writes': (scene, operator) => setQuorumWrites(scene, operator, 'no'),
  }))

test('a replaced primary that returns and gets a write puts nothing into the backups', async () => {
  await pass('quorum-writes+backups+restart', 1, {
    'quorum-writes': (scene, operator) => setQuorumWrites(scene, operator, 'no'),
    restart: (scene, operator) =>
      inTrouble(scene, operator, async () => {
        await scene.bed.sleep(2000)
        const former = await scene.primary()
        await strike(scene, () => lose(scene, former.host))
        await bringBack(scene, former.host)
        expect(await scene.ask(former, ['SET', 'stray', '1'])).toEqual(['OK'])
        await scene.bed.sleep(500)
        expect(await scene.info(former)).toMatchObject({ role: 'master', backup_archiving: '0' })
      }),
  })
})

test('a new shard gets the stronger quorum writes that its files do not know of', () =>
  pass('shards quorum-writes+add-shard', 1, {
    'quorum-writes': (scene, operator) => setQuorumWrites(scene, operator, 'fsync'),
  }))

test(
  'a dead host that is replaced counts no longer, and a new first host is no second primary',
  { tags: 'release' },
  () =>
    pass('replace-dead:twice replace', 1, {
      replace: (scene, operator, site) =>
        withDeadHost(scene, operator, site, async dead => {
          const [fresh, ...others] = [
            await scene.bed.addHost(false),
            ...site.hosts.filter(host => host !== dead),
          ]
          expect(await operator.refused(operator.at(site, 'members', 'drain', others[0].name))).toContain(
            'no majority',
          )
          site.hosts = [fresh, ...others]
          await init(scene, operator, site, site.hosts, '--force')
          await install(site, fresh)
          const [reply] = await scene.ask(scene.members(site, 'server')[0], ['SET', 'k', 'other'])
          expect(`${reply}`).toContain('"holdfast members add" or "replace"')
          const said = await operator.run(operator.at(site, 'members', 'replace', dead.name, fresh.name))
          expect(said).toContain('has 3 voters, 3 sentinels, 3 proxies')
        }),
    }),
)

test('the printed steps pair two sites, and a standby that has replaced a host takes over without another', async () => {
  const { trace } = await pass('follow:twice switch', 1, {
    async follow(scene, operator) {
      const { site, printed } = await installSite(scene, operator)
      const [found] = commandsIn(printed)
      await operator.run(found)
      const follow = ['site', 'follow', site.hosts[0].name]
      expect(await operator.refused(operator.at(scene.active, ...follow))).toContain('must be empty')
      expect(await operator.refused(operator.at(site, ...follow))).toContain('each site needs its own')
      await followSteps(operator, site, printed)
      await replaceDeadHost(scene, operator, site)
      await scene.bed.sleep(2000)
      await operator.run(operator.at(scene.active, 'verify'))
    },
    switch: (scene, operator) =>
      withDeadHost(scene, operator, scene.standby, async dead => {
        await switchSites(scene, operator)
        await bringBack(scene, dead)
      }),
  })
  expect(trace.join('\n')).toMatch(/is now the standby.*is already the standby.*is now the active one/s)
})
