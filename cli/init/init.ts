/* `holdfast init`: writes a directory for each host, and says what to do with them. It contacts no host. */

import { Setup } from '../../server/config/setup.ts'
import { fromUtf8, splitArgs } from '../../shared/config/split-args.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { describeCache } from '../core/local/cache.ts'
import { count } from '../core/output/output.ts'
import { hazardsOf, refuseHazards } from '../jobs/settings/hazards.ts'
import { firstMembers } from './cache.ts'
import { addCertificates, CA_FILE } from './certificates.ts'
import { configurationOf } from './configuration.ts'
import { GROWER, GROWN, inheritSecrets, putGrowth, readFormer } from './growth.ts'
import { type LastRun, lastRunIn, noteHosts } from './last-run.ts'
import { nextSteps } from './next-steps.ts'
import { Output } from './output.ts'
import { type InitFlags, planOf } from './plan.ts'
import { changedTopics, configurationIn, describeReplacement } from './replacement.ts'
import { ROTATION_FILE, SECRETS, secretsIn } from './secrets.ts'
import { changeOfNodes } from './shards.ts'
import { shareSecrets } from './standby.ts'
import { installedConfigs, installerOf, socketOf, unitOf } from './systemd.ts'
import { describeUpdate, putConfiguration, UPDATER, updaterOf } from './update.ts'
import { wishesOf } from './wishes.ts'

/** @returns the lines to print, which have no secret */
export function init(given: InitFlags): string[] {
  if (given.newCa || given.finish) throw new Mistake('--new-ca and --finish need --renew.')
  const output = new Output(given.output, given.force === true)
  const last = lastRunIn(output)
  if (given.cache && last.text && !last.isCache) {
    throw new Mistake(
      `Nothing was written, because ${given.output} has the files of a store, whose keys a cache would ` +
        'lose. Name another directory with --output.',
    )
  }
  const grown = readFormer(given)
  const isAnew = changesKind(last, given)
  // A cluster keeps its ports and its proxies, and opens no further port unasked.
  const kept = given.shards === undefined ? undefined : last
  const ports = { port: given.port ?? kept?.port, proxyPort: given.proxyPort ?? kept?.proxyPort }
  const flags = { ...given, ...ports, cache: given.cache === true || last.isCache === true, ...grown?.flags }
  const nodes = changeOfNodes(output, last, planOf(flags))
  const plan = { ...planOf(flags, nodes?.to.flat()), links: linksOf(flags, last) }
  const clash = plan.hosts.find(host => [SECRETS, CA_FILE, UPDATER, GROWER].includes(host))
  if (clash !== undefined) throw new Mistake(`The output has its own ${clash}; give that host another name.`)
  const wishes = wishesOf(flags, plan)
  const active = shareSecrets(output, plan, flags)
  // The line of the move stays valid for later changes.
  const from = output.read(GROWN) === undefined ? grown : undefined
  if (from) inheritSecrets(output, plan, from)
  // The ports of a process that comes or goes are no change of settings.
  const lasting =
    nodes !== undefined || (plan.shards > 0 && last.proxyPort === 0)
      ? plan.services
          .map(each => `${each.host}/${each.configFile}`)
          .filter(file => last.files?.includes(file))
      : undefined
  const before = configurationIn(output, plan, lasting)
  const former = serverIn(output, last.hosts)
  const origin = noteHosts(output, isAnew ? { ...last, hosts: [] } : last, plan.hosts, nodes)
  const secrets = secretsIn(output, plan, flags, last.deploymentId)
  const first = firstMembers(plan, secrets('deployment-id'), last)
  for (const service of plan.services) {
    const text =
      configurationOf(plan, service, secrets, wishes) + (first?.kind === service.kind ? first.text : '')
    const rotation = (service.kind === 'sentinel' && output.read(ROTATION_FILE)) || ''
    putConfiguration(output, service, text + rotation, wishes)
    output.put(`${service.host}/${service.unit}.service`, unitOf(plan, service, wishes))
    if (service.kind === 'proxy')
      output.put(`${service.host}/${service.unit}.socket`, socketOf(plan, service))
  }
  for (const host of plan.hosts) output.put(`${host}/install.sh`, installerOf(plan, host))
  output.put(UPDATER, fromUtf8(updaterOf(plan)), true)
  const expiry = plan.tls ? addCertificates(output, plan.hosts) : undefined
  const moving = from && putGrowth(output, plan, from, flags)
  const after = configurationIn(output, plan, lasting)
  const replaced = describeReplacement(before, after, flags.drop === true)
  const now = serverIn(output, plan.hosts)
  const topics = changedTopics(before, after)
  if (topics.length > 0) refuseHazards(hazardsOfRestart(former, now), true)
  const revert = output.copyReplaced()
  const written = output.write()
  const what = plan.shards > 0 ? `a cluster of ${count(plan.shards, 'shard')}` : 'servers and sentinels'
  const done =
    written === 0 ? `${flags.output} is up to date` : `Wrote ${count(written, 'file')} to ${flags.output}`
  return [
    `${done}: ${what} on ${plan.hosts.length} hosts. Keep it safe: it holds the secrets.`,
    ...replaced,
    ...revert,
    ...(flags.password === undefined ? [] : ['The password is that of --password or HOLDFAST_PASSWORD.']),
    ...(expiry
      ? [`The hosts' certificates must be renewed before ${expiry.toISOString().slice(0, 10)}, with --renew.`]
      : []),
    ...describeMemory(plan.cache, now),
    ...(plan.quorumWrites === 'durable' && plan.zones.size === 0
      ? ['Each write waits for two disks. If the hosts are in different zones, --zones x,y,z spares that.']
      : []),
    ...(last.text && wishes.length > 0 && topics.length === 0
      ? [`Running hosts get a --set only through config set or ${output.path(UPDATER)}.`]
      : []),
    '',
    ...describeUpdate(plan, output, topics, now),
    ...(moving ?? nextSteps(plan, origin, output, active, first !== null)),
  ]
}

/**
 * No change of members leads from sentinels to shards or back, so that is a new deployment.
 * @throws Mistake if it is, without --force
 */
function changesKind({ files = [], hasSentinels }: LastRun, { force, output, shards }: InitFlags): boolean {
  if (files.length === 0 || hasSentinels === (shards === undefined)) return false
  if (force) return true
  const rest = hasSentinels
    ? `servers and sentinels. To move them to shards, add --grow-from ${output}, and name another --output.`
    : 'a cluster. Repeat --shards, or name another directory with --output.'
  throw new Mistake(`Nothing was written, because ${output} has the files of ${rest}`)
}

/** Running hosts may be of a release that takes no encrypted links, so only a new deployment gets them. */
function linksOf({ set = [], standbyOf, growFrom, tls }: InitFlags, last: LastRun): string | undefined {
  const other = standbyOf ?? growFrom
  const model = last.text || (other && lastRunIn(new Output(other, false)).text)
  const usual = model || (tls ? '' : 'encrypt-links yes')
  return [...[usual, ...set].join('\n').matchAll(/^encrypt-links[ =]+(\w+)/gim)].at(-1)?.[1]
}

function serverIn(output: Output, [host]: readonly string[]): Setup {
  const text = output.read(`${host}/${installedConfigs(output.read(`${host}/install.sh`))[0]}`) ?? ''
  return new Setup().with(text.split('\n').map(line => splitArgs(line) ?? []))
}

/** No host is asked, so they may hold anything. `holdfast config` judges what needs no restart. */
function hazardsOfRestart(former: Setup, now: Setup): string[] {
  const contents = () => ({ bytes: 0, databases: former.number('databases') })
  const hazards = hazardsOf(former, now, { state: 'stopped', replicas: 0, connections: 0, contents })
  return hazards.filter(hazard => now.isFixed(hazard.split(' ')[0]!))
}

function describeMemory(isCache: boolean, setup: Setup): string[] {
  if (isCache) return describeCache(setup.shown('maxmemory'), setup.text('maxmemory-policy'))
  return setup.number('maxmemory') > 0
    ? []
    : ["install.sh limits a new server by its host's memory; --maxmemory sets another limit."]
}
