/* The rule `status`: what `holdfast status` says of a site is what the judge knows of it. */
import { demand } from '../../simulation/checkers/violation.ts'
import type { Operator } from '../operator.ts'
import type { Scene, Site } from '../scene.ts'

/** A sentinel's view is some seconds old, so the details may take a while. "Healthy" must be true at once. */
export async function checkStatus(scene: Scene, operator: Operator, site: Site): Promise<void> {
  await scene.until('status', async () => {
    const untruth = await untruthOf(scene, operator, site)
    if (untruth !== null) await scene.bed.sleep(1000)
    return untruth
  })
}

async function untruthOf(scene: Scene, operator: Operator, site: Site): Promise<string | null> {
  const hasLoss = site.hosts.some(host => scene.lost.has(host))
  const timeout = hasLoss ? ['--timeout', '1'] : []
  const { code, stdout, stderr } = await operator.type(operator.at(site, 'status', '--json', ...timeout))
  if (code === 1) return `it fails: ${stderr}`
  const { ok, deployments, cluster } = JSON.parse(stdout)
  const { members, problems, resilience, site: pairing } = cluster ?? deployments[0]
  const shards = cluster?.shards.filter(({ slotCount }) => slotCount > 0) ?? deployments
  // The nodes of a cluster go by their addresses too.
  const named = ({ address }): string =>
    address.replace(/^[^:]+/, ip => site.hosts.find(host => cluster && host.address === ip)?.name ?? ip)
  demand(ok === (code === 0), 'status', () => `ok is ${ok}, and the exit code ${code}`)
  demand(!(ok && hasLoss), 'status', () => 'it is healthy while a host is lost')
  if (!ok && !hasLoss) return `it has ${problems.map(each => `${each.code}: ${each.message}`).join(' ')}`

  const copies = cluster ? 3 : site.hosts.length
  const spare = Math.floor((copies - 1) / 2) - (hasLoss ? 1 : 0)
  const rows = members.map(row => `${row.kind} ${named(row)} ${row.state}${row.drained ? ' drained' : ''}`)
  const known = scene
    .members(site)
    .map(each => `${each.unit.kind} ${each.address} ${scene.isUp(each) ? 'up' : 'down'}`)
  const facts = [
    ['the members', rows.filter(row => !known.includes(row)), known.filter(row => !rows.includes(row))],
    ['the unlisted', members.filter(row => !row.listed && !(cluster && row.kind === 'proxy')).map(named), []],
    [
      'the primaries',
      shards.map(({ primary }) => named(primary)).sort(),
      (await scene.primaries()).map(named).sort(),
    ],
    ['the hosts that may fail', resilience?.tolerated, spare],
    site === scene.active
      ? [
          'the mode',
          shards.map(({ quorumWrites }) => quorumWrites?.mode ?? 'no'),
          shards.map(() => scene.quorumWrites),
        ]
      : ['the role', pairing?.role, 'standby'],
  ]
  const [what, shown, truth] = facts.find(([, a, b]) => `${a}` !== `${b}`) ?? []
  return what === undefined ? null : `it gives ${what} as [${shown}] instead of [${truth}]`
}
