/** Lets a primary that has lost its replicas for good found a sync set without them. */
import { parsePairs } from '../../../shared/health/fields.ts'
import type { Questioner } from '../../core/connect/questioner.ts'

const LEAST = 'quorum-min-servers'

/**
 * Lowers `quorum-min-servers` to the servers that are left while `untilLed` runs. The set grows again when
 * replicas are added. With a `deployment-id` that directive does not count.
 * @param untilLed calls `urge` before each look: the primary may hear of the missing servers only later
 */
export async function foundWith<T>(
  primary: Questioner,
  size: number,
  untilLed: (urge: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const hasId = (await primary.info('replication')).deploymentId !== undefined
  const urge = async (): Promise<void> => {
    const { quorum } = await primary.info('quorum')
    if (quorum?.state === 'forming' && (quorum.missesServers || hasId))
      await primary.errorOf('QUORUM', 'ACCEPT-LOSS')
  }
  if (hasId) return untilLed(urge)
  const least = parsePairs(await primary.ask('CONFIG', 'GET', LEAST))[LEAST]!
  if (size >= Number(least)) return untilLed(urge)
  await primary.ask('CONFIG', 'SET', LEAST, String(size))
  try {
    return await untilLed(urge)
  } finally {
    await primary.ask('CONFIG', 'SET', LEAST, least)
  }
}
