/* Which names belong to a pod's release, and how its remedies are spelled. */
import { expect, test } from 'vitest'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { type Address, addressText } from '../../../cli/core/io/address.ts'
import { ports, withPorts } from '../../../cli/core/io/ports.ts'
import { aimHintsAt, spelled, spelledProblem } from '../../../cli/core/output/hints.ts'
import { isInside, ownRelease } from '../../../cli/core/pod/release.ts'
import { withPodRemedies } from '../../../cli/core/pod/remedies.ts'
import { otherTarget } from '../../../cli/jobs/site/target.ts'
import { CONDITIONS, type Code } from '../../../shared/health/conditions.ts'
import { type Problem, problem } from '../../../shared/health/verdict.ts'

const DOMAIN = 'prod.svc.cluster.local'
const env = {
  HOLDFAST_FULLNAME: 'db',
  HOLDFAST_RELEASE: 'shop',
  POD_NAMESPACE: 'prod',
  POD_NAME: 'db-0',
  HOLDFAST_SENTINELS: `db-sentinel-0.db-sentinels.${DOMAIN}:26379`,
}
const SERVER = `db-1.db-data.${DOMAIN}:6379`

function inPod<T>(work: () => T, more = {}): T {
  aimHintsAt({ flags: [] })
  return withPorts({ ...ports(), shell: { ...ports().shell, env: { ...env, ...more } } }, work)
}

function remedies(...problems: Problem[]): string[] {
  const names = new Map([['10.0.0.7:6379', `db-shard-1-2.db-data.${DOMAIN}`]])
  return inPod(() =>
    withPodRemedies(ownRelease()!, problems, names).map(each => spelledProblem(each).remedy!),
  )
}

test("only loopback and the release's own names are inside", () => {
  const inside = [
    'localhost',
    '127.0.0.2',
    'db-primary',
    'db-proxy.prod',
    `db-replica.${DOMAIN}.`,
    'db-2.db-data',
  ]
  const outside = [
    ...['db-primary.test', 'db-primary.prod.svc.example.test', 'db-1.db-data.west.svc.cluster.local'],
    ...['db-primary.prod.', 'db-2-primary', 'db-other', 'db-1', '127.0.0.1.example.test', '10.0.0.7'],
  ]
  expect(inPod(() => [...inside, ...outside].filter(host => isInside(ownRelease()!, host)))).toEqual(inside)
})

test('no remedy names a command that is refused in a pod, or a tool of hosts', () => {
  for (const code of Object.keys(CONDITIONS) as Code[]) {
    const [remedy] = remedies(problem(code, SERVER, 'Facts.'))
    expect(remedy, code).not.toMatch(
      /holdfast (up|init|members (add|re(move|place))|cluster add)|"holdfast|systemctl/,
    )
  }
})

test('a volume is given up only while nothing is critical, and only in the release', () => {
  const down = (address: string) => problem('replica-down', address, 'Facts.')
  expect(remedies(down(SERVER), down('10.0.0.7:6379'), down('elsewhere:6379'))).toEqual([
    expect.stringContaining('delete pvc data-db-1 '),
    expect.stringContaining('delete pvc data-db-shard-1-2 '),
    CONDITIONS['replica-down'].remedy,
  ])
  expect(remedies(down(SERVER), problem('no-leader', null, 'Facts.')).join()).not.toContain('delete pvc')
})

test('a command runs through kubectl, and more memory comes from helm', () => {
  expect(inPod(() => spelled('"holdfast verify" and "holdfast config set maxmemory <more>"'))).toBe(
    '"kubectl -n prod exec db-0 -- holdfast verify" and "helm -n prod upgrade shop <chart> ' +
      '--reset-then-reuse-values --set server.resources.limits.memory=<more>"',
  )
})

test('the mode comes from helm too', () => {
  expect(inPod(() => spelled('"holdfast quorum-writes durable"'))).toContain(
    '--set server.quorumWrites=durable',
  )
})

test('a release of plain manifests gets its values by rendering them again', () => {
  expect(inPod(() => spelled('"holdfast config set maxmemory <more>"'), { HOLDFAST_RENDERED: 'yes' })).toBe(
    '"helm -n prod template shop <chart> -f <your values> --set server.resources.limits.memory=<more> ' +
      '| kubectl -n prod apply -f -"',
  )
})

test("a site outside of the release gets the pod's login for none of the members that it tells of", () => {
  const isFor = (address: Address): boolean => addressText(address) !== 'stranger:26379'
  const lent = { user: '', password: 'secret', isFor }
  const own = { ...bareTarget([]), logins: { url: undefined, server: lent, sentinel: lent } }
  expect(otherTarget('stranger:26379', own).logins).toEqual({})
  expect(otherTarget('localhost:26379', own).logins).toEqual(own.logins)
})
