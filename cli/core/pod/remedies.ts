/**
 * The remedies of a release's problems. `shared/health` words them for hosts, where an operator starts
 * processes and edits files. Commands in them are left to `spelled`; here are those that need other words.
 */
import type { Code } from '../../../shared/health/conditions.ts'
import { factsOf, type Problem } from '../../../shared/health/verdict.ts'
import { helmSet, kubectl, listPods, moreMemory, namesStranger, replacePod, selector } from './chart-ways.ts'
import { hostOf, podNamed, type Release } from './release.ts'

interface Case {
  readonly release: Release
  /** A placeholder if it is unknown. */
  readonly pod: string
  /** No problem is critical, so the others have the data and a majority. */
  readonly isSpare: boolean
}

type Remedy = (given: Case) => string

const STARTING = /\b(re)?start\b/i
const UNKNOWN = '<pod>'

const whyDown: Remedy = ({ release, pod }) =>
  (pod === UNKNOWN ? `"${listPods(release)}" shows the pods. ` : '') +
  `"${kubectl(release, `describe pod ${pod}`)}" and its log tell why Kubernetes does not get it running.`

const podDown: Remedy = given =>
  whyDown(given) +
  (given.isSpare
    ? ` If its volume is damaged or lost, replace this one pod: "${replacePod(given.release, given.pod)}".`
    : ' Delete no volume while a problem is critical.')

const proxyDown: Remedy = ({ release }) => {
  const proxies = `${selector(release)},app.kubernetes.io/component=proxy`
  return `"${kubectl(release, `describe pods ${proxies}`)}" and their logs tell why.`
}

const moreDisk: Remedy = ({ release, pod }) => {
  const part = pod.includes('-sentinel-') ? 'sentinel' : 'server'
  const value = `${part}.persistence.${release.isRendered ? 'growTo' : 'size'}=<more>`
  return `If its storage class allows larger volumes, run "${helmSet(release, value)}".`
}

const renew: Remedy = ({ release }) =>
  `Renew it in the Secret ${release.fullname}-tls, or in that of tls.existingSecret.`

const moreClients: Remedy = ({ release }) =>
  `Close idle connections, or run "${helmSet(release, 'proxy.replicas=<more>')}".`

const byTheRelease: Remedy = ({ release }) =>
  `The release records its own pods when they run; "${listPods(release)}" shows them.`

const REMEDIES: Partial<Record<Code, Remedy>> = {
  'replica-down': podDown,
  'sentinel-down': podDown,
  fragile: whyDown,
  'proxy-down': proxyDown,
  'no-proxy': proxyDown,
  'host-down': ({ release }) =>
    `"${listPods(release)}" shows the node. If it is gone for good, run "kubectl delete node <node>".`,
  'proxy-password': ({ release }) =>
    `If that lasts, run "${kubectl(release, `rollout restart deployment/${release.fullname}-proxy`)}".`,
  'proxy-full': moreClients,
  'proxy-near-limit': moreClients,
  'machine-memory-low': ({ release }) => `Kubernetes may kill the pod; run "${moreMemory(release)}".`,
  'cpu-starved': ({ release }) =>
    `Every command is slower for it; run "${helmSet(release, 'server.resources.requests.cpu=<more>')}".`,
  'disk-full': moreDisk,
  'disk-low': moreDisk,
  'certificate-expired': renew,
  'certificate-expiring': renew,
  'not-founded': byTheRelease,
  'not-recorded': byTheRelease,
  'not-a-member': byTheRelease,
  'versions-differ': ({ release }) =>
    `Kubernetes replaces the pods in turn; "${listPods(release)}" shows how far.`,
}

/**
 * @param names the host names of the nodes of a cluster, by their addresses
 * @param hasDrift the release's objects are at fault, and so no volume is
 */
export function withPodRemedies(
  release: Release,
  problems: readonly Problem[],
  names: ReadonlyMap<string, string>,
  hasDrift = false,
): Problem[] {
  const isSpare = !hasDrift && problems.every(({ severity }) => severity !== 'critical')
  return problems.map(problem => {
    const { address, code, remedy: usual = '' } = problem
    const host = address ? names.get(address) || hostOf(address) : ''
    // A learner outside of the release, or a member of the other site, has its own operator.
    if (usual === '' || (host !== '' && namesStranger(release, host))) return problem
    const given = { release, pod: podNamed(release, host) ?? UNKNOWN, isSpare }
    const isKept = usual.includes('--accept-loss') || (code === 'fragile' && !STARTING.test(usual))
    const own = isKept ? undefined : REMEDIES[code as Code]?.(given)
    const remedy = own ?? (STARTING.test(usual) ? `${usual} ${whyDown(given)}` : usual)
    return remedy === usual ? problem : { ...problem, remedy, message: `${factsOf(problem)} ${remedy}` }
  })
}
