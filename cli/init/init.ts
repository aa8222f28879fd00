/* `holdfast init`: writes a directory for each host, and says what to do with them. It contacts no host. */

import { CACHE_LINES, describeCache } from '../cache.ts'
import { revertNote, shellWord } from '../hints.ts'
import { Mistake } from '../mistake.ts'
import { count } from '../tools/output.ts'
import { Setup } from '../tools/settings/setup.ts'
import { firstMembers } from './cache.ts'
import { addCertificates, CA_FILE } from './certificates.ts'
import { configurationOf } from './configuration.ts'
import { lastRunIn, noteHosts } from './last-run.ts'
import { nextSteps } from './next-steps.ts'
import { Output } from './output.ts'
import { COPIES, type InitFlags, planOf } from './plan.ts'
import { configurationIn, describeReplacement } from './replacement.ts'
import { SECRETS, secretsIn } from './secrets.ts'
import { shareSecrets } from './standby.ts'
import { installerOf, unitOf } from './systemd.ts'
import { wishesOf } from './wishes.ts'

/** @returns the lines to print, which have no secret */
export function init(given: InitFlags): string[] {
  const output = new Output(given.output, given.force === true)
  const last = lastRunIn(output)
  if (given.cache && last.text && !last.isCache) {
    throw new Mistake(
      `Nothing was written, because ${given.output} has the files of a store, whose keys a cache would ` +
        'lose. Name another directory with --output.',
    )
  }
  const flags = { ...given, cache: given.cache === true || last.isCache === true }
  const plan = planOf(flags)
  const clash = plan.hosts.find(host => host === SECRETS || host === CA_FILE)
  if (clash !== undefined) throw new Mistake(`The output has its own ${clash}; give that host another name.`)
  const wishes = wishesOf(flags, (plan.shards > 0 ? COPIES : plan.hosts.length) - 1)
  const active = shareSecrets(output, plan, flags)
  const before = configurationIn(output, plan)
  const origin = noteHosts(output, last, plan.hosts)
  const secrets = secretsIn(output, plan, flags.password, last.deploymentId)
  const first = firstMembers(plan, secrets('deployment-id'), last)
  for (const service of plan.services) {
    const text =
      configurationOf(plan, service, secrets, wishes) + (first?.kind === service.kind ? first.text : '')
    output.put(`${service.host}/${service.configFile}`, text)
    output.put(`${service.host}/${service.unit}.service`, unitOf(plan, service, wishes))
  }
  for (const host of plan.hosts) output.put(`${host}/install.sh`, installerOf(plan, host))
  const expiry = plan.tls ? addCertificates(output, plan.hosts) : undefined
  const replaced = describeReplacement(before, configurationIn(output, plan), flags.drop === true)
  const copies = output.copyReplaced()
  const written = output.write()
  const what = plan.shards > 0 ? `a cluster of ${count(plan.shards, 'shard')}` : 'servers and sentinels'
  const done =
    written === 0 ? `${flags.output} is up to date` : `Wrote ${count(written, 'file')} to ${flags.output}`
  return [
    `${done}: ${what} on ${plan.hosts.length} hosts. Keep it safe: it holds the secrets.`,
    ...replaced,
    ...(copies === undefined
      ? []
      : [revertNote(`cp -R ${shellWord(`${copies}/.`)} ${shellWord(flags.output)}`)]),
    ...(flags.password === undefined ? [] : ['The password is that of --password or HOLDFAST_PASSWORD.']),
    ...(expiry
      ? [`The hosts' certificates must be renewed before ${expiry.toISOString().slice(0, 10)}, with --renew.`]
      : []),
    ...describeMemory(plan.cache, wishes),
    '',
    ...nextSteps(plan, origin, output, active, first !== null),
  ]
}

function describeMemory(isCache: boolean, wishes: readonly string[]): string[] {
  if (isCache) {
    const setup = new Setup().with([...CACHE_LINES, ...wishes.map(line => line.split(' '))])
    return describeCache(setup.shown('maxmemory'), setup.text('maxmemory-policy'))
  }
  const hasLimit = wishes.some(line => line.startsWith('maxmemory '))
  return hasLimit ? [] : ["The servers' memory has no limit; --maxmemory sets one."]
}
