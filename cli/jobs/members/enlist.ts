/** Brings a running process to where the record can list it: with the ID, and a server with the data. */
import { isIP } from 'node:net'
import { parsePairs } from '../../../shared/health/fields.ts'
import {
  answers,
  generationOf,
  hasData,
  isAt,
  isConfirmed,
  isFedBy,
  isSameProcess,
  isSyncing,
  type Member,
  memberAt,
  primaryOf,
  type Shard,
} from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { addressText } from '../../core/io/address.ts'
import { askAndSave, replicate, saveOrWarn } from '../../core/operation/directives.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { nameOf, Refusal, silenceOf, troubleOf } from '../../core/operation/refusal.ts'
import { count, size } from '../../core/output/output.ts'

/** A voter that lags by more would hold up writes. */
const LAG_BYTES_MAX = 4 << 20

export function refuseStranger(seen: Member, id: string): void {
  if ((seen.deployment ?? id) !== id)
    throw new Refusal(`${nameOf(seen)} has the deployment-id ${seen.deployment}, and this one is ${id}`)
  if (seen.kind === 'server' && seen.info?.isSentinel)
    throw new Refusal(`${addressText(seen)} is a sentinel, not a server`)
}

/** A former member has only an older state of the primary's data, unless it has served by itself. */
export function refuseOtherData(server: Member, primary: Member): void {
  if (!hasData(server) || isFedBy(server, primary)) return
  const [own, its] = [server.info!, primary.info!]
  if (own.role !== 'primary' && isAt(primaryOf(server), primary) && !own.guardsLineage) return
  const isFormer =
    server.record !== null &&
    server.record.generation === primary.record?.generation &&
    // Two foundings from the same files agree in ID and generation.
    server.record.members.some(({ id }) => id && primary.record!.members.some(each => each.id === id)) &&
    (its.quorum === null || generationOf(server) <= its.quorum.generation)
  if (isFormer && !isConfirmed(server)) return
  throw new Refusal(
    `${nameOf(server)} has other data (${count(own.keys, 'key')}), which it would lose; ` +
      'if nobody needs that, start it with an empty directory',
  )
}

/**
 * The primary's mode counts for all. If another founder's file promises more, the operator would rely on a
 * promise that nobody keeps. A sync set that exists has given its members their mode already.
 */
export function refuseOtherModes(servers: readonly Member[], primary: Member): void {
  const modeOf = ({ info }: Member): string => info!.quorumMode ?? 'no'
  const other = servers.find(each => modeOf(each) !== modeOf(primary))
  if (other === undefined || generationOf(primary) > 0) return
  throw new Refusal(
    `${nameOf(other)} has quorum-writes ${modeOf(other)}, and ${nameOf(primary)} has ${modeOf(primary)}; ` +
      'give all servers the same value first',
  )
}

export function refuseOutdated(seen: Member): void {
  if (seen.isOutdated) throw new Refusal(`${nameOf(seen)} is Redis or Valkey; upgrade it first`)
}

/** The sentinels would count a member that they can never reach. */
export async function refuseUnresolved(
  op: Operation,
  sentinels: readonly Member[],
  newcomers: readonly Member[],
): Promise<void> {
  const named = newcomers.find(({ kind, host }) => kind !== 'proxy' && isIP(host) === 0)
  if (named === undefined) return
  for (const sentinel of sentinels.filter(answers)) {
    const setting = await attempt(op.ask(sentinel, 'SENTINEL', 'CONFIG', 'GET', 'resolve-hostnames'))
    if (parsePairs(setting)['resolve-hostnames'] === 'no')
      throw new Refusal(`${nameOf(sentinel)} has resolve-hostnames no; name ${named.host} by its IP address`)
  }
}

export async function giveId(op: Operation, seen: Member, id: string): Promise<void> {
  if (!answers(seen) || seen.deployment !== undefined || seen.isOutdated) return
  if (seen.kind === 'sentinel') await op.ask(seen, 'SENTINEL', 'SET', seen.row!.name!, 'deployment-id', id)
  else await askAndSave(op, seen, 'CONFIG', 'SET', 'deployment-id', id)
}

/**
 * A server's own mode counts when it is promoted without a sync set: where quorum writes are off, and after
 * the loss of all data. A sync set passes its mode on, but not into the configuration file.
 */
export async function giveMode(op: Operation, server: Member, primary: Member): Promise<void> {
  const mode = primary.info!.quorumMode
  const own = server.info?.quorumMode ?? null
  if (mode === null || own === null || (mode === 'no' && own === 'no')) return
  const setting = op.ask(server, 'CONFIG', 'SET', 'quorum-writes', mode)
  await saveOrWarn(op, server, `quorum-writes ${mode}`, setting)
}

/** Null when the server follows the primary itself, and closely; else what is still missing. */
export async function catchUp(
  op: Operation,
  now: Shard,
  server: Member,
  primary: Member,
): Promise<string | null> {
  const { info } = server
  const name = nameOf(server)
  if (info === null) return silenceOf(server)
  if (isSameProcess(server, primary)) return null
  // Until it has loaded its files, nobody knows what it would lose.
  const loading = loadingOf(op, server)
  if (loading !== null) return loading
  if (info.role === 'primary' || !isSameProcess(memberAt(now, primaryOf(server)), primary)) {
    refuseOtherData(server, primary)
    await op.order(`${name} follows ${nameOf(primary)}`, () => follow(op, server, primary))
  } else if (isFedBy(server, primary)) {
    const lag = primary.info!.offset - info.appliedOffset
    return lag > LAG_BYTES_MAX ? `${name} is behind (${size(lag)})` : null
  }
  return unlinked(op, server, primary)
}

/** A replica that waits for the end of a save shows no progress itself. */
export function unlinked(op: Operation, server: Member, primary: Member): string {
  const { files, isSaveAwaited } = primary.info!
  if (isSaveAwaited && files.savedKeys > 0) op.advance(`${nameOf(primary)} saves`, files.savedKeys)
  return `${nameOf(server)} has no link to the primary ${addressText(primary)}. ${troubleOf(server)}`
}

/** Null unless the server is loading data. Its progress renews the patience. */
export function loadingOf(op: Operation, server: Member): string | null {
  if (!isSyncing(server)) return null
  const { syncedBytes: read, loadedBytes: loaded } = server.info!
  const name = nameOf(server)
  op.advance(`${name} reads`, read)
  op.advance(`${name} loads`, loaded)
  return `${name} is loading data (${size(loaded || read)})`
}

async function follow(op: Operation, server: Member, primary: Member): Promise<void> {
  if (!server.info!.isCluster) return replicate(op, server, primary)
  await op.ask(server, 'CLUSTER', 'REPLICATE', await op.ask<string>(primary, 'CLUSTER', 'MYID'))
}
