/*
 * The port, the configuration and the start of the proxy of `holdfast up`. The appliance works without it, so
 * only a port that the user has named in this run keeps it from starting.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { basename, relative } from 'node:path'
import { text } from 'node:stream/consumers'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import type { Line } from '../core/local/access.ts'
import { isFree } from '../core/local/busy-ports.ts'
import { keptProxyPort, keptServers } from '../core/local/directory.ts'
import { writeLines } from '../core/local/edit-config.ts'
import { identifyProxy } from '../core/local/identity.ts'
import {
  controlOffset,
  host,
  type Layout,
  masterName,
  type Program,
  proxyIn,
  proxyOffset,
} from '../core/local/layout.ts'
import { proxyUrl } from '../core/local/local.ts'
import { SHARD_PROXY_OFFSET, SPANNING_WRITES } from '../core/local/shard-proxy.ts'
import { authorityOf, tlsLines } from '../core/local/tls.ts'
import type { Words } from '../core/local/wording.ts'
import { flagName } from '../core/local/wording.ts'
import { until } from '../core/operation/patience.ts'
import { spelled } from '../core/output/hints.ts'
import { holdsCache } from './cache.ts'
import { stopOrphans } from './down.ts'
import type { Supervisor } from './supervisor.ts'
import { withPassword } from './url.ts'

const HIGHEST_PORT = 65535 - controlOffset
const READY_WITHIN_MS = 30_000

/** @throws Mistake unless the flag is absent, 0 or a port */
export function checkProxyFlag(given: string | undefined, words: Words): void {
  if (given === undefined) return
  if (!/^\d+$/.test(given) || Number(given) > HIGHEST_PORT)
    throw new Mistake(
      `${flagName(words, 'proxyPort')} must be a number from 1 to ${HIGHEST_PORT}, or 0 for no proxy.`,
    )
}

/**
 * @returns the port, which is 0 if no proxy is wanted, and why there can be none in this run
 * @throws Mistake if the given port cannot be used
 */
export async function chooseProxyPort(
  given: string | undefined,
  plan: Layout,
  words: Words,
): Promise<{ port: number; lack?: string }> {
  const port = Number(given ?? keptProxyPort(plan) ?? usualPort(plan))
  const problem = port === 0 ? undefined : await problemOf(port, plan)
  if (problem === undefined) return { port }
  const why = `${problem}; choose another with ${flagName(words, 'proxyPort')}.`
  if (given !== undefined) throw new Mistake(`Nothing was started, because the proxy's ${why}`)
  return { port, lack: `There is no proxy, because its ${why}` }
}

/** A cluster that has run without a proxy opens no further port unasked. */
function usualPort(plan: Layout): number {
  const { port } = plan.nodes[0]!
  if (plan.shards === 0) return port + proxyOffset
  return keptServers(plan).length > 0 ? 0 : port + SHARD_PROXY_OFFSET
}

async function problemOf(port: number, { nodes }: Layout): Promise<string | undefined> {
  if (port > HIGHEST_PORT) return `port ${port} is above ${HIGHEST_PORT}`
  for (const [what, wanted] of Object.entries({ port, 'control port': port + controlOffset })) {
    const owner = nodes.find(node => [node.port, node.controlPort, node.busPort].includes(wanted))
    if (owner !== undefined) return `${what} ${wanted} belongs to ${owner.name}`
    if (!(await isFree(wanted))) return `${what} ${wanted} is already in use on ${host}`
  }
  return undefined
}

/**
 * Also for the port 0, which the next run then keeps.
 * @param wishes the user's directives
 */
export function writeProxyConfig(plan: Layout, port: number, wishes: readonly Line[] = []): void {
  const isCluster = plan.shards > 0
  const peers = plan.nodes.filter(({ kind }) => isCluster || kind === 'sentinel')
  const proxy = proxyIn(plan.dataDirectory)
  const written = isCluster ? 'the shards, logins-from' : 'the sentinels'
  const first = [
    `# Each \`holdfast up\` writes the ports, ${written} and TLS; the other lines stay.`,
    `bind ${host}`,
    ...(isCluster
      ? []
      : [`primary-name ${masterName}`, `logins-from ${relative(proxy.directory, peers[0]!.configPath)}`]),
    ...(isCluster && holdsCache(plan) ? [SPANNING_WRITES.join(' ')] : []),
    'tcp-backlog 4096',
    'drain-timeout 2500',
  ]
  mkdirSync(proxy.directory, { recursive: true })
  if (!existsSync(proxy.configPath)) writeFileSync(proxy.configPath, `${first.join('\n')}\n`)
  const lines = [
    // Whether a client needs a certificate is up to the servers.
    ...(authorityOf(plan) === undefined ? [['port', `${port}`]] : tlsLines(port, 'optional')),
    ['control-port', `${port && port + controlOffset}`],
    [isCluster ? 'shards' : 'sentinels', ...peers.map(each => `${host}:${each.port}`)],
    ...wishes,
  ]
  writeLines(proxy, lines, isCluster ? ['sentinels', 'primary-name'] : [])
}

/** @param members a spare has missed the rotations since it left, and `up` may have written its file last */
export function aimProxy(plan: Layout, members: readonly Program[]): void {
  identifyProxy(plan)
  if (plan.shards === 0) return
  const pattern = `../@(${members.map(({ name }) => name).join('|')})/${basename(members[0]!.configPath)}`
  writeLines(proxyIn(plan.dataDirectory), [['logins-from', pattern]])
}

/** A proxy that has outlived its supervisor and all nodes would keep the port from its successor. */
export async function endLeftProxy({ dataDirectory }: Layout): Promise<void> {
  await attempt(stopOrphans([proxyIn(dataDirectory)], READY_WITHIN_MS))
}

/** A drained proxy serves, and stays unready until it is resumed. */
export function hasStarted(controlUrl: string, needsPrimary = true): Promise<boolean> {
  return new Promise<boolean>((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(READY_WITHIN_MS) }
    get(`${controlUrl}/readyz`, options, reply => {
      text(reply).then(
        said => resolve(!needsPrimary || reply.statusCode === 200 || said === 'drained\n'),
        reject,
      )
    }).on('error', reject)
  }).catch(() => false)
}

/**
 * @param password is shown in the URL
 * @param isHidden there is one, which must not be shown
 * @returns where applications connect, or why the proxy has been given up
 */
export async function startProxy(
  supervisor: Supervisor,
  proxy: Program,
  password: string | undefined,
  isHidden: boolean,
): Promise<string> {
  let failure: string | null = `has found no primary within ${READY_WITHIN_MS / 1000} s`
  const { observer, plan } = supervisor
  aimProxy(
    plan,
    plan.nodes.filter(node => !observer.isSpare(node)),
  )
  const process = supervisor.start(proxy, why => {
    failure &&= why
    return failure === null
  })
  // The primary may be in another site, which may be away.
  const isReady = () =>
    hasStarted(`http://${host}:${proxy.controlPort}`, supervisor.observer.siteRole === null)
  const look = async () => process.pid === undefined || (await isReady()) || 'it is not ready'
  if ((await attempt(until(look, { waitMs: READY_WITHIN_MS, pollMs: 25 }))) === true && process.pid) {
    failure = null
    const more = isHidden ? spelled(' with a password; "holdfast url" prints the whole URL') : ''
    return `Applications connect to ${withPassword(proxyUrl(supervisor.plan)!, password)}${more}`
  }
  await process.stop()
  return `There is no proxy, because it ${failure}; its log ends with:\n${process.lastWords(6)}`
}
