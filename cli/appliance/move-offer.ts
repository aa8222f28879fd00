/* What `holdfast up --shards` says in the directory of an appliance with sentinels (docs/to-shards.md). */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { accessOf } from '../core/local/access.ts'
import { isFree } from '../core/local/busy-ports.ts'
import { keptPorts, keptProxyPort, keptShards, supervisorPid } from '../core/local/directory.ts'
import { controlOffset, type Layout, layout } from '../core/local/layout.ts'
import { applicationUrl } from '../core/local/local.ts'
import { SHARD_PROXY_OFFSET } from '../core/local/shard-proxy.ts'
import { authorityOf } from '../core/local/tls.ts'
import { commandFor, type Settings, USUAL } from '../core/local/wording.ts'
import { programWords, shellWord } from '../core/output/hints.ts'
import { count } from '../core/output/output.ts'
import { holdsCache } from './cache.ts'
import type { DirectiveFlags } from './directives.ts'

/** The first ports that are tried for the cluster. */
const PORTS = Array.from({ length: 20 }, (_, at) => 7001 + 100 * at)

interface Flags extends DirectiveFlags {
  readonly proxyPort?: string
  readonly quorumWrites?: string
}

/** The commands that copy its data into a new cluster beside it, which gets the flags of this run. */
export async function offerMove(settings: Settings, flags: Flags): Promise<string> {
  const { data, shards } = settings
  const { port = USUAL.port, sentinelPort = USUAL.sentinelPort } = keptPorts(resolve(data))
  const old = layout({ ...USUAL, port, sentinelPort }, resolve(data))
  const authority = authorityOf(old)
  const hasPassword = accessOf(old.nodes).some(({ isOpen }) => !isOpen)
  const beside = directoryBeside(data)
  const holdfast = (...words: string[]): string => [programWords(), ...words.map(shellWord)].join(' ')

  const start = [
    commandFor('holdfast', 'up', { ...settings, ...(await portsFor(beside, settings, old)), data: beside }),
    ...[
      ...(isNewProxyPort(flags.proxyPort, old) ? ['--proxy-port', flags.proxyPort!] : []),
      ...(hasPassword ? [] : ['--no-password']),
      ...(holdsCache(old) ? ['--cache'] : []),
      ...(authority === undefined ? [] : ['--tls']),
      ...(flags.quorumWrites === undefined ? [] : ['--quorum-writes', flags.quorumWrites]),
      ...(flags.maxmemory === undefined ? [] : ['--maxmemory', flags.maxmemory]),
      ...withOrder(flags.set ?? []).flatMap(line => ['--set', line]),
    ].map(shellWord),
  ].join(' ')
  const trust = authority === undefined ? [] : ['--source-cacert', join(data, 'tls', 'ca.crt')]
  const login = hasPassword ? 'HOLDFAST_SOURCE_PASSWORD="$HOLDFAST_PASSWORD" ' : ''
  const password = holdfast('url', '--only-password', '--data', data)
  const steps = [
    ...(supervisorPid(old) ? [] : [['Start it as it is:', holdfast('up', '--data', data)]]),
    [
      'While your applications work, see what shards would refuse:',
      holdfast('check', '--shards', '--data', data),
    ],
    ['Start the cluster, which prints its URL:', start],
    [
      'Copy the data. At "Following", stop the writers and press Ctrl-C; at "Equal", give them the new URL:',
      login + holdfast('import', applicationUrl(old), '--data', beside, '--follow', ...trust),
    ],
  ]
  return [
    `${data} holds an appliance with sentinels, not a cluster of ${count(shards, 'shard')}.`,
    'Its data can move to a new cluster, and stays here as the way back. Each "up" needs its own terminal.',
    ...(hasPassword ? [`In each terminal, first run: export HOLDFAST_PASSWORD="$(${password})"`] : []),
    ...steps.flatMap(([what, command], at) => ['', `${at + 1}. ${what}`, `     ${command}`]),
    '',
    'Nothing was changed. docs/to-shards.md explains the steps.',
  ].join('\n')
}

function withOrder(lines: readonly string[]): readonly string[] {
  return lines.some(line => /^pipeline-order\b/i.test(line)) ? lines : [...lines, 'pipeline-order=release']
}

function isNewProxyPort(given: string | undefined, old: Layout): boolean {
  return given !== undefined && Number(given) !== keptProxyPort(old)
}

/** One that does not exist, or that has the cluster of an earlier offer. */
function directoryBeside(data: string): string {
  const base = /(^|\/)\.{1,2}\/*$/.test(data) ? resolve(data) : data.replace(/\/+$/, '')
  for (let n = 1; ; n++) {
    const name = `${base}-shards${n === 1 ? '' : `-${n}`}`
    if (!existsSync(name) || keptShards(resolve(name))) return name
  }
}

/** The user's, unless somebody has them. */
async function portsFor(
  data: string,
  settings: Settings,
  old: Layout,
): Promise<Pick<Settings, 'port' | 'busPort'>> {
  const { port: keptPort, busPort: keptBusPort = 0 } = keptPorts(resolve(data))
  if (keptPort !== undefined) return { port: keptPort, busPort: keptBusPort }
  const proxyPort = keptProxyPort(old) ?? 0
  const taken = [proxyPort, proxyPort + controlOffset, ...portsOf(old)]
  for (const port of [settings.port, ...PORTS]) {
    const ofProxy = [0, controlOffset].map(offset => port + SHARD_PROXY_OFFSET + offset)
    const wanted = portsOf(layout({ ...settings, port }, ''))
    if (port !== settings.port) wanted.push(...ofProxy)
    if (wanted.some(each => !(each > 0 && each <= 65535) || taken.includes(each))) continue
    if ((await Promise.all(wanted.map(isFree))).every(Boolean)) return { port, busPort: settings.busPort }
  }
  return { port: PORTS[0]!, busPort: settings.busPort }
}

function portsOf({ nodes }: Layout): number[] {
  return nodes.flatMap(({ port, controlPort, busPort }) => [port, controlPort, busPort ?? []].flat())
}
