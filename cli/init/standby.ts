/*
 * `holdfast init --standby-of`: the second site gets the secrets and the CA of the first, and an ID of its
 * own. What it needs is copied, so later runs work without the flag, and without the other directory.
 */

import { Mistake } from '../core/errors/mistake.ts'
import { addressText } from '../core/io/address.ts'
import { realPath } from '../core/output/hints.ts'
import { BRIDGE_FILE, CA_FILE, CA_KEY_FILE } from './certificates.ts'
import { lastRunIn } from './last-run.ts'
import { Output } from './output.ts'
import type { InitFlags, Plan } from './plan.ts'
import { ROTATION_FILE, SECRETS } from './secrets.ts'

const LOGINS = [`${SECRETS}/password`, `${SECRETS}/node-secret`]

/**
 * @returns the sentinels of the other site, as the target of a tool; undefined without the flag
 * @throws Mistake if the two could not be paired
 */
export function shareSecrets(output: Output, plan: Plan, flags: InitFlags): string | undefined {
  const { standbyOf } = flags
  if (standbyOf === undefined) return undefined
  if (plan.shards > 0)
    throw new Mistake('A cluster cannot be a standby: only a deployment with sentinels can.')
  const other = new Output(standbyOf || '.', false)
  const { hosts, isCache } = lastRunIn(other)
  if (hosts.length === 0)
    throw new Mistake('--standby-of must name the directory that init wrote for the other site.')
  if (realPath(standbyOf) === realPath(flags.output))
    throw new Mistake('The standby needs a directory of its own; name one with --output.')
  const sentinel = plan.services.find(({ kind }) => kind === 'sentinel')!
  const config = other.read(`${hosts[0]}/${sentinel.configFile}`) ?? ''
  const [, tls, port] = /^(tls-)?port ([1-9]\d*)$/m.exec(config) ?? []
  if (port === undefined)
    throw new Mistake(`${standbyOf} has no sentinels, and a cluster cannot have a standby.`)
  if (isCache) throw new Mistake(`${standbyOf} has the files of a cache, which cannot have a standby.`)
  if (plan.quorumWrites === 'no') throw new Mistake('A standby needs quorum writes.')
  if (plan.tls !== (tls !== undefined))
    throw new Mistake(`Both sites need TLS, or neither: ${plan.tls ? 'leave out' : 'add'} --tls.`)
  const name = /^sentinel monitor ([^ ]+)/m.exec(config)?.[1]
  if (name !== plan.name)
    throw new Mistake(`Both sites need the same name for the primary: add --name ${name}.`)
  const twin = plan.hosts.find(host => hosts.includes(host) && Number(port) === sentinel.port)
  if (twin !== undefined) throw new Mistake(`${twin} is a host of the other site.`)
  copySecrets(other, output, plan.tls)
  return hosts.map(host => addressText({ host, port: Number(port) })).join()
}

/** Those with which the processes of two directories log in to each other. */
export function copySecrets(from: Output, to: Output, tls: boolean): void {
  for (const file of [...LOGINS, ...(tls ? [CA_FILE] : [])]) copy(file, from, to)
  // The user's own CA comes without its key.
  for (const file of [ROTATION_FILE, ...(tls ? [CA_KEY_FILE, BRIDGE_FILE] : [])])
    if (from.read(file)) copy(file, from, to)
}

function copy(file: string, from: Output, to: Output): void {
  const text = from.read(file)
  if (text === undefined) throw new Mistake(`${from.path(file)} is missing.`)
  // A renewal changes the CA's certificate, but not its key.
  if (to.keep(file, () => text) !== text && file !== CA_FILE)
    throw new Mistake(`${to.path(file)} differs from ${from.path(file)}, and both need the same.`)
}
