/**
 * The Job that fills a new release from a backup: `holdfast restore`, as soon as that takes writes. The
 * manager lets clients in when the Job has succeeded. Kubernetes repeats it after a failure.
 */
import { writeFile } from 'node:fs/promises'
import { readTarget } from '../core/connect/target.ts'
import { Connections } from '../core/deployment/connections.ts'
import { serves } from '../core/deployment/model.ts'
import { surveySite } from '../core/deployment/survey.ts'
import type { TargetFlags } from '../core/flags/flags.ts'
import { until } from '../core/operation/patience.ts'
import { Destinations } from '../jobs/restore/destinations.ts'
import { restore } from '../jobs/restore/restore.ts'
import { targetFlagsOf } from './access.ts'
import { clusterSteps } from './cluster/check-steps.ts'
import { required } from './pod.ts'
import { inForce } from './state/in-force.ts'

const READY_WITHIN_MS = 900_000
const POLL_MS = 1000
/** Kubernetes puts this file into the pod's status, where the manager reads it. */
const LAST_WORDS = '/dev/termination-log'

/** Why the release is not ready, or null. */
async function obstacle(env: NodeJS.ProcessEnv, flags: TargetFlags): Promise<string | null> {
  if (env.HOLDFAST_CLUSTER_SERVICE) {
    const found = await Promise.all(clusterSteps(env, false).map(([, work]) => work()))
    return found.find(Boolean) ?? null
  }
  const target = readTarget(undefined, flags, 'server')
  const { primary } = await Connections.with(target, surveySite)
  if (primary?.answer instanceof Error) return primary.answer.message
  const info = primary?.info
  if (info?.role !== 'primary' || info.isLoading) return 'there is no primary'
  if ((info.deploymentState ?? 'confirmed') !== 'confirmed') return 'it is not founded'
  if (info.quorum?.isLeader === false) return 'there is no sync set'
  return serves(primary) ? null : info.authority.reason
}

/** `part`: of a restore that did not end, which may have had other values. */
async function heldBy(flags: TargetFlags): Promise<'nothing' | 'part' | 'data'> {
  using primaries = new Destinations()
  await primaries.open(readTarget(undefined, flags, 'server'), { isWhole: true }, flags)
  if (primaries.all.some(({ pending }) => pending)) return 'part'
  return primaries.all.some(({ before }) => before.keys > 0) ? 'data' : 'nothing'
}

export function restoreRelease(env: NodeJS.ProcessEnv, log: (text: string) => void): Promise<void> {
  return fill(env, log).catch(async (error: Error) => {
    await writeFile(LAST_WORDS, error.message.replaceAll('\n', ' '), { flag: 'r+' }).catch(() => {})
    throw error
  })
}

async function fill(env: NodeJS.ProcessEnv, log: (text: string) => void): Promise<void> {
  if (inForce(env)!.stage === 'serving') return log('The release has served already, so nothing is restored')
  if (env.HOLDFAST_RESTORE_NODE) env.HOLDFAST_CLUSTER_SERVICE = env.HOLDFAST_RESTORE_NODE
  const look = () => obstacle(env, targetFlagsOf(env)).catch((error: Error) => error.message)
  const gaveUp = (why: string): string => `the release takes no writes: ${why}`
  await until(look, { waitMs: READY_WITHIN_MS, pollMs: POLL_MS, tell: log, gaveUp })
  const flags = targetFlagsOf(env)
  const held = await heldBy(flags)
  if (held === 'data' && inForce(env)!.stage !== 'new')
    return log('The volumes have the data of an earlier installation, so nothing is restored')
  const at = required(env, 'HOLDFAST_RESTORE_AT')
  // A Job that fails is repeated, and a doubt about the other site is only a warning here.
  await restore(undefined, undefined, {
    ...flags,
    replace: held === 'part',
    from: required(env, 'HOLDFAST_RESTORE_FROM'),
    history: env.HOLDFAST_RESTORE_HISTORY ?? '',
    // With a time, even `latest`, the history of the new release would count.
    ...(at !== 'latest' && { at }),
    s3Endpoint: env.HOLDFAST_BACKUP_S3_ENDPOINT ?? '',
    s3Region: required(env, 'HOLDFAST_BACKUP_S3_REGION'),
    s3Addressing: env.HOLDFAST_BACKUP_S3_ADDRESSING ?? 'auto',
    s3Auth: env.HOLDFAST_BACKUP_S3_AUTH ?? 'file',
    credentialsFile: env.HOLDFAST_BACKUP_CREDENTIALS_FILE ?? '',
    keyFile: env.HOLDFAST_BACKUP_KEY_FILE ?? '',
    withUsers: env.HOLDFAST_SHARED_CONFIG !== 'no',
  })
}
