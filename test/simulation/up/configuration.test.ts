/* What `holdfast up` configures is in force in the random runs. */
import { expect, test } from 'vitest'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'
import type { Appliance } from '../scenarios/appliance.ts'
import { FAMILIES, runPlan } from '../scenarios/run-plan.ts'
import { USUAL_LIMIT } from '../scenarios/strains.ts'

const planOf = (mode: string, faults = []) => ({
  ...FAMILIES.get(mode)!(1),
  documents: undefined,
  trial: undefined,
  faults,
})

test.each([...FAMILIES])('most %s seeds have the form of up, and the others are bare', (_, family) => {
  const { length } = Array.from({ length: 100 }, (_, n) => family(n + 1)).filter(({ up }) => up)
  expect(length).toBeGreaterThan(60)
  expect(length).toBeLessThan(90)
})

test.each(['quorum', 'cluster-quorum'])(
  'the servers of a %s run have each line that up writes',
  async mode => {
    const plan = planOf(mode)
    const files = new Map()
    const created = (_, server) => files.getOrInsert(server, server.configText)
    expect((await runPlan(plan, { created })).violation).toBe(null)
    const [{ firstConfig }] = layout(
      { ...USUAL, shards: plan.setup.shards ?? 0 },
      '',
      plan.shardMode ?? plan.quorum.mode,
    ).nodes
    const lines = firstConfig.split('\n').filter(line => !/^(#|bind|control-token|$)/.test(line))
    expect(files.size).toBe(plan.setup.servers)
    for (const [{ node }, file] of files) {
      expect(file.split('\n')).toEqual(expect.arrayContaining(lines))
      expect(node.server.store.number('busy-reply-threshold')).toBe(25_000)
      expect(node.server.settings.maxmemoryBytes).toBe(USUAL_LIMIT)
      expect([node.sharing, node.backups, node.server.journal, node.deployment.record]).not.toContain(null)
    }
  },
)

test('so have sentinels and the proxy, and each journal learns of a failover', async () => {
  const plan = planOf('quorum', [{ atMs: 300, kind: 'failover', ms: 2500, dice: 1 }])
  let appliance: Appliance
  expect((await runPlan(plan, { ready: (_, seen) => (appliance = seen) })).violation).toBe(null)
  const { proxies, sentinels, servers } = appliance
  expect(proxies[0].node.store.number('drain-timeout')).toBe(2500)
  expect(servers[0].node.deployment.record.members.at(-1)).toMatchObject({ kind: 'proxy' })
  for (const { state } of sentinels) expect(state.masters.get('m').authUser).toBe('holdfast-node')
  for (const { disk, host } of [...servers, ...sentinels]) {
    const name = disk.root.names.keys().find(each => each.endsWith('.events'))
    expect(disk.text(name), host).toContain('has become the primary')
  }
})

test('the restore notices a store that loses the log', async () => {
  const created = (_, { world: { store } }) => {
    store.objects.set = (name, bytes) =>
      name.includes('/log/') || Map.prototype.set.call(store.objects, name, bytes)
  }
  const plan = planOf('quorum', [{ atMs: 1500, kind: 'save', ms: 5, dice: 1 }])
  expect((await runPlan(plan, { created })).broken).toEqual(['backup'])
})

const faultOf = (kind: string) => ({ atMs: 100, kind, ms: 300, dice: 1 })

test.each([...FAMILIES].filter(([mode]) => mode !== 'busy'))(
  '%s plans mix in damage and users',
  (_, family) => {
    const kinds = Array.from({ length: 100 }, (_, n) => `${family(n + 1).faults.map(({ kind }) => kind)}`)
    expect(kinds.filter(each => /damage/.test(each) && /users/.test(each))).not.toEqual([])
  },
)

test.each([
  ['async', 'replace'],
  ['cluster', 'replace node'],
])('in a run of the mode %s, the operator can %s', { tags: 'release' }, async (mode, kind) => {
  const servers = new Set()
  const plan = planOf(mode, [faultOf(kind)])
  let left = []
  const hooks = {
    created: (_, server) => servers.add(server),
    ended: async ending => (left = ending.servers),
  }
  expect((await runPlan(plan, hooks)).violation).toBe(null)
  expect([servers.size, left.length]).toEqual([plan.setup.servers + 1, plan.setup.servers])
})

test.each([
  ['users', 'one server lacks a user', ([{ node }]) => node.server.host.users.delete([lastingAt(node)])],
  ['users', 'all lack one', all => all.map(({ node }) => node.server.host.users.delete([lastingAt(node)]))],
  ['events', 'no journal has a logged event', ([{ log }]) => log.push('Event 1: It has happened.')],
])('the rule %s notices that %s', { tags: 'release' }, async (rule, _, spoil) => {
  const ended = async ({ servers }) => spoil(servers)
  expect((await runPlan(planOf('quorum', [faultOf('users')]), { ended })).broken).toEqual([rule])
})

function lastingAt({ server }) {
  return server.host.users.all().find(({ name }) => name.startsWith('lasting')).name
}
