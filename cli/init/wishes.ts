/* The user's directives for the servers. They are tried here, so that no host fails to start with them. */
import { createServerConfig } from '../../server/config/server-config.ts'
import { Users } from '../../shared/acl/users.ts'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { ConfigError } from '../../shared/config/error.ts'
import { isOfJournal } from '../../shared/config/journal.ts'
import { fromUtf8, quoteIfNeeded, splitArgs } from '../../shared/config/split-args.ts'
import { readReceiver } from '../../shared/config/webhook-url.ts'
import { checkProxyWishes, isProxyWish } from '../appliance/proxy-wishes.ts'
import { sentence } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { isOfShardProxy } from '../core/local/shard-proxy.ts'
import { warn } from '../core/output/output.ts'
import { commandsOf } from '../jobs/check/configuration.ts'
import { firstHazards, refuseHazards } from '../jobs/settings/hazards.ts'
import { OF_ALL_KINDS, plainArguments } from '../jobs/settings/values.ts'
import { checkPath } from './paths.ts'
import { COPIES, hasShardProxies, type InitFlags, type Plan, type Service } from './plan.ts'

/** Directives on which the other files rely. */
const TAKEN: readonly [names: RegExp, instead: string][] = [
  [/^(tls-|cluster-|control-)?port$/, 'use --port'],
  [/^(requirepass|masterauth|primaryauth)$/, 'use --password'],
  [/^(masteruser|primaryuser|shared-config)$/, "the nodes' login depends on it"],
  [/^(control-token|cluster-secret|deployment-id)$/, 'write it into the directory secrets'],
  [/^(replicaof|slaveof|(replica|slave|cluster)-announce-(ip|hostname))$/, 'use --hosts'],
  [/^(control-tls|tls-(replication|cluster|cert-file|key-file|ca-cert-file))$/, 'use --tls'],
  [/^cluster-enabled$/, 'use --shards'],
  [/^cache-(mode|first-shards)$/, 'use --cache'],
  [/^availability-zone$/, 'use --zones'],
  [/^quorum-writes$/, 'use --quorum-writes'],
  [/^role$/, 'send ACL SETROLE to the URL'],
  [/^(dir|daemonize|supervised)$/, 'the unit decides that'],
]

/** Whether `--set` gives that directive to such a process. */
export function isWishOf(kind: Service['kind'], name: string): boolean {
  if (isOfShardProxy(name)) return kind === 'proxy'
  if (kind === 'server') return !TAKEN.some(([names]) => names.test(name))
  return OF_ALL_KINDS.test(name) || (kind === 'sentinel' && isOfJournal(name))
}

/** Lines of a configuration file. No error repeats a value, which may be a password. */
export function wishesOf({ cache, maxmemory, set = [], force }: InitFlags, plan: Plan): string[] {
  const replicas = (plan.shards > 0 ? COPIES : plan.hosts.length) - 1
  const lines = [
    ...(maxmemory === undefined ? [] : [['maxmemory', fromUtf8(maxmemory)]]),
    ...set.map(wordsOf),
  ].map(([name = '', ...args]) => [name, ...plainArguments(name, args)])
  const { store } = createServerConfig()
  const ofServers = lines.filter(line => !isProxyWish(line))
  checkProxyWishes(lines, hasShardProxies(plan))
  for (const argv of ofServers) {
    const [name = '', ...values] = argv
    const instead = TAKEN.find(([names]) => names.test(name))?.[1]
    if (instead !== undefined) throw new Mistake(`--set cannot change ${name}: ${instead}.`)
    checkPath(plan, name, name === 'include' ? values[0]!.replaceAll('*', '_') : values[0]!)
    if (name === 'user' && new Users(commandsOf('server')).refusal(values) !== null) {
      throw new Mistake('The directive user is refused: it has a rule that ACL SETUSER does not take.')
    }
    try {
      // An included file is on the hosts.
      if (name !== 'include') store.load([{ argv, place: { file: '', line: 0, text: '' } }])
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      throw new Mistake(sentence(`The directive ${name} is refused: ${error.reason}`))
    }
    if (name === 'journal-webhook' && values[0]) readReceiver(values[0]).warnings.forEach(warn)
  }
  refuseHazards(firstHazards(ofServers, replicas, cache), force)
  return lines.map(argv => argv.map(quoteIfNeeded).join(' '))
}

/** `name value` or `name=value`, where the value may be empty. */
function wordsOf(text: string): string[] {
  const [name = '', ...values] =
    splitArgs(
      fromUtf8(text)
        .replace(/^[\w-]+=$/, '$&""')
        .replace(/^([\w-]+)=/, '$1 '),
    ) ?? []
  if (/^[\w-]+$/.test(name) && values.length > 0) return [lowerCase(name), ...values]
  throw new Mistake('--set takes a directive and its value, as in --set "appendfsync always".')
}
