/*
 * The port and the configuration of the proxy of `holdfast up`. The appliance works without it, so only a
 * port that the user has named in this run keeps it from starting.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { Mistake } from '../mistake.ts'
import { isFree } from './busy-ports.ts'
import { keptPort } from './directory.ts'
import { writeLines } from './edit-config.ts'
import { controlOffset, host, type Layout, masterName, proxyIn, proxyOffset } from './layout.ts'
import { authorityOf, tlsLines } from './tls.ts'
import type { Words } from './wording.ts'

/** That of this run, which is 0 without a proxy, and that of the last. */
export interface ProxyPorts {
  readonly now: number
  readonly former: number | undefined
}

const HIGHEST_PORT = 65535 - controlOffset

/** @throws Mistake unless the flag is absent, 0 or a port */
export function checkProxyFlag(given: string | undefined, { shards }: Layout, { names }: Words): void {
  if (given === undefined) return
  if (shards > 0) throw new Mistake(`A cluster has no proxy: leave out ${names.proxyPort}.`)
  if (!/^\d+$/.test(given) || Number(given) > HIGHEST_PORT)
    throw new Mistake(`${names.proxyPort} must be a number from 1 to ${HIGHEST_PORT}, or 0 for no proxy.`)
}

/**
 * @returns the port, which is 0 if no proxy is wanted; or why there can be none
 * @throws Mistake if the given port cannot be used
 */
export async function chooseProxyPort(
  given: string | undefined,
  plan: Layout,
  words: Words,
): Promise<number | string> {
  if (plan.shards > 0) return 0
  const port = Number(given ?? keptProxyPort(plan) ?? plan.nodes[0]!.port + proxyOffset)
  const problem = port === 0 ? undefined : await problemOf(port, plan)
  if (problem === undefined) return port
  const why = `${problem}; choose another with ${words.names.proxyPort}.`
  if (given !== undefined) throw new Mistake(`Nothing was started, because the proxy's ${why}`)
  return `There is no proxy, because its ${why}`
}

async function problemOf(port: number, { nodes }: Layout): Promise<string | undefined> {
  if (port > HIGHEST_PORT) return `port ${port} is above ${HIGHEST_PORT}`
  for (const [what, wanted] of Object.entries({ port, 'control port': port + controlOffset })) {
    const owner = nodes.find(node => node.port === wanted || node.controlPort === wanted)
    if (owner !== undefined) return `${what} ${wanted} belongs to ${owner.name}`
    if (!(await isFree(wanted))) return `${what} ${wanted} is already in use on ${host}`
  }
  return undefined
}

export function keptProxyPort({ dataDirectory }: Layout): number | undefined {
  return keptPort(proxyIn(dataDirectory).configPath, 'port')
}

/** Without the password. Undefined if the directory has no proxy. */
export function proxyUrl(plan: Layout): string | undefined {
  const port = keptProxyPort(plan)
  return port ? `${authorityOf(plan) === undefined ? 'redis' : 'rediss'}://${host}:${port}` : undefined
}

/** Also for the port 0, which the next run then keeps. */
export function writeProxyConfig(plan: Layout, port: number): void {
  const sentinels = plan.nodes.filter(({ kind }) => kind === 'sentinel')
  if (sentinels.length === 0) return
  const proxy = proxyIn(plan.dataDirectory)
  const first = [
    '# Each `holdfast up` writes the ports, the sentinels and TLS; the other lines stay.',
    `bind ${host}`,
    `primary-name ${masterName}`,
    `logins-from ${relative(proxy.directory, sentinels[0]!.configPath)}`,
    'tcp-backlog 4096',
    'drain-timeout 1000',
  ]
  mkdirSync(proxy.directory, { recursive: true })
  if (!existsSync(proxy.configPath)) writeFileSync(proxy.configPath, `${first.join('\n')}\n`)
  writeLines(proxy, [
    // Whether a client needs a certificate is up to the servers.
    ...(authorityOf(plan) === undefined ? [['port', `${port}`]] : tlsLines(port, 'optional')),
    ['control-port', `${port && port + controlOffset}`],
    ['sentinels', ...sentinels.map(each => `${host}:${each.port}`)],
  ])
}
