/**
 * `holdfast quorum-writes`: changes the mode of a deployment while it serves. The primary decides, and
 * refuses a mode that it cannot keep; the rest only makes the configuration files agree.
 */

import { MODE_UNCONFIRMED } from '../../../shared/replication/remedies.ts'
import { Declined } from '../../core/connect/questioner.ts'
import { readCertainTarget, readTarget } from '../../core/connect/target.ts'
import { isFedBy, type Server, type Shard } from '../../core/deployment/model.ts'
import { exitCodes, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { runJob } from '../../core/operation/command.ts'
import { refuseWithoutConfig, saveOrWarn } from '../../core/operation/directives.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { WAIT_SECONDS } from '../../core/operation/patience.ts'
import { print } from '../../core/output/output.ts'
import { expectOwnPrimary } from '../../core/sites/refusal.ts'
import { loadingOf, refuseOutdated } from '../members/enlist.ts'

export async function quorumWrites(
  mode: string,
  argument: string | undefined,
  flags: JobFlags,
): Promise<number> {
  const read = mode === 'no' || mode === 'optional' ? readCertainTarget : readTarget
  return runJob('quorum-writes', read(argument, flags, 'sentinel'), { ...flags, quiet: true }, async op => {
    const complete = await switchMode(op, mode)
    if (!op.dryRun) print(`Quorum writes of ${op.target.name} are ${mode === 'no' ? 'off' : `on: ${mode}`}.`)
    return complete ? exitCodes.ok : exitCodes.problems
  })
}

/** Returns whether every server of the shard has the mode, also in its file. The others are warnings. */
export async function switchMode(op: Operation, mode: string): Promise<boolean> {
  const { servers, watch } = await op.shard()
  expectOwnPrimary(watch?.newest.primary['site-role'], 'A change of the mode')
  const primary = servers[0]!
  const { where, answer, info } = primary
  if (answer instanceof Mistake) throw new Mistake(`The primary cannot be asked. ${answer.message}`)
  if (info!.role !== 'primary') throw new Mistake(`${where} has just become a replica; try again.`)
  if (lacksMode(primary) && mode !== 'no')
    throw new Mistake(`The primary ${where} is Redis or Valkey: it has no quorum writes.`)
  if (!lacksMode(primary)) await refuseWithoutConfig(op, primary, `quorum-writes ${mode}`)
  // In the real run the primary finds this, among the replicas that only it knows too.
  const foreign = servers.find(each => lacksMode(each) && isFedBy(each, primary))
  if (op.dryRun && foreign && mode !== 'no') refuseOutdated(foreign)
  const change = async (): Promise<void> => {
    if (!lacksMode(primary)) await setMode(op, primary, mode)
    const gaveUp = (lack: string): string => `${where} has taken the mode ${mode}, but ${lack}`
    await op.until(async () => obstacleTo(op, mode, await op.shard()), { gaveUp })
  }
  let complete = true
  const save = async (): Promise<void> => {
    for (const server of servers.filter(each => !lacksMode(each))) {
      const set = server === primary ? Promise.resolve() : setMode(op, server, mode)
      if (!(await saveOrWarn(op, server, `quorum-writes ${mode}`, set))) complete = false
    }
  }
  await op.perform([
    { what: `Give the primary ${where} the mode ${mode}.`, take: change },
    { what: 'Save the mode in the file of each server.', take: save },
  ])
  return complete
}

async function setMode(op: Operation, server: Server, mode: string): Promise<void> {
  // What answers at a silent member's address may be a stranger.
  if (server.answer instanceof Mistake) throw server.answer
  const patienceMs = Math.max(op.target.timeoutMs, op.options.waitMs ?? WAIT_SECONDS * 1000)
  const session = await op.connections.session(server)
  const reply = await session.request(['CONFIG', 'SET', 'quorum-writes', mode], false, patienceMs)
  // On slow disks it takes longer than the server waits.
  if (!(reply instanceof Declined) || reply.text.startsWith(MODE_UNCONFIRMED)) return
  const reason = reply.text.replace(/^ERR CONFIG SET failed .*?\) - /, '')
  throw new Mistake(sentence(`${server.where} refuses the mode ${mode}: ${reason}`))
}

/** Redis and Valkey have no such directive, and would not start with it. */
function lacksMode({ info }: Server): boolean {
  return info?.quorumMode === null
}

/** Null when the primary keeps the mode, and its members that answer have heard of it. */
function obstacleTo(op: Operation, mode: string, { servers }: Shard): string | null {
  const primary = servers[0]!.info
  if (primary === null) return 'the primary does not answer'
  if ((primary.quorumMode ?? 'no') !== mode || (mode !== 'no' && !primary.quorum?.isLeader)) {
    return primary.quorum?.trouble || `the primary has the mode ${primary.quorumMode}`
  }
  const behind = servers.find(({ info }) => info?.quorum?.state === 'follower' && info.quorumMode !== mode)
  return behind === undefined ? null : (loadingOf(op, behind) ?? `${behind.where} has not heard of it`)
}
