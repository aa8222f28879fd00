/**
 * `main.ts manager`: carries out the changes of a release. No request and no failover needs it. /readyz is
 * 200 while nothing is left to do, and otherwise says what, so `helm --wait` and Argo CD wait for a change.
 */
import { createServer } from 'node:http'
import { sleep } from '../../core/io/ports.ts'
import { ShardKeeper } from '../cluster/shard-keeper.ts'
import { required, requiredNumber } from '../pod.ts'
import { Reconciler } from './reconciler.ts'

const STATE_POLL_MS = 200

/** Never resolves. */
export async function manage(env: NodeJS.ProcessEnv, log: (text: string) => void): Promise<void> {
  const release = new Reconciler(env, log)
  const shards = env.HOLDFAST_SHARDS ? new ShardKeeper(env, log) : null
  const probes = createServer(({ url }, response) => {
    const pending = release.pending ?? shards?.pending ?? null
    const status = url === '/healthz' ? 200 : url !== '/readyz' ? 404 : pending === null ? 200 : 503
    response.writeHead(status, { 'content-type': 'text/plain' }).end(status === 503 ? `${pending}\n` : '')
  })
  probes.listen(requiredNumber(env, 'HOLDFAST_PROBE_PORT'), required(env, 'POD_IP'))
  await Promise.all([
    repeat(() => release.round()),
    repeat(() => release.observe()),
    shards &&
      repeat(async () => {
        shards.wantedSizes = release.wantedSizes
        return release.hasState ? shards.round() : STATE_POLL_MS
      }),
  ])
}

async function repeat(round: () => Promise<number>): Promise<never> {
  for (;;) await sleep(await round())
}
