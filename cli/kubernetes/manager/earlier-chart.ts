/** What the pods and objects of a chart without a manager tell of their release. */
import { type Fields, parsePairs } from '../../../shared/health/fields.ts'
import { type Api, nullIfMissing } from '../api.ts'
import { contact } from '../contact.ts'
import { required, requiredNumber } from '../pod.ts'
import { needsOf } from '../state/memory.ts'
import { type Found, foundIn, type State } from '../state/state.ts'
import type { Wanted } from './sources.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod } from './workloads.ts'

export interface Running {
  readonly found: Found
  readonly needs: State['needs']
}

/**
 * Without volumes, only a running server knows what the release has. Its transport and user are tried.
 * @param maxmemory that of the chart, if it is known: a command may have set another
 */
export async function askEarlierServer(
  env: NodeJS.ProcessEnv,
  { password = '', certificate }: Wanted,
  pods: readonly ReleasePod[],
  maxmemory: string | undefined,
): Promise<Running | null> {
  const transports = [
    ...(certificate ? [{ ...certificate, checkServerIdentity: () => undefined }] : []),
    null,
  ]
  const logins = transports.flatMap(secure =>
    ['holdfast-node', ''].map(serverUser => ({ password, serverUser, secure })),
  )
  const ask = async (login: (typeof logins)[number], { name }: ReleasePod): Promise<Running> => {
    const peer = {
      host: `${name}.${required(env, 'HOLDFAST_DOMAIN')}`,
      port: requiredNumber(env, 'HOLDFAST_PORT'),
    }
    using server = await contact(login, 'server', peer)
    const config: Fields = {
      ...parsePairs(await server.ask('CONFIG', 'GET', '*')),
      ...(maxmemory && { maxmemory }),
    }
    const { used } = (await server.info('memory')).memory
    const needs = needsOf(used, config['maxmemory-policy'] !== 'noeviction')
    return { found: foundIn(directive => config[directive] ?? ''), needs }
  }
  for (const pod of pods.filter(each => each.component === 'server' && each.isReady && !each.isManaged)) {
    for (const login of logins) {
      const running = await ask(login, pod).catch(() => null)
      if (running !== null) return running
    }
  }
  return null
}

/** What the chart has noted beside the volumes, if it had any and helm has installed it. */
export async function earlierNote(
  env: NodeJS.ProcessEnv,
  api: Pick<Api, 'ask'>,
  wish: Wish,
): Promise<{ proxy?: string; maxmemory?: string }> {
  const name = `${env.HOLDFAST_FULLNAME}-${wish.memory.isCluster ? 'node' : 'server'}-modes`
  const text = await api
    .ask('GET', `/api/v1/namespaces/${env.POD_NAMESPACE}/configmaps/${name}`)
    .catch(nullIfMissing)
  return JSON.parse(text ?? '{}').data ?? {}
}

/** Earlier proxies stay until new ones are ready. */
export function hadProxy(pods: readonly ReleasePod[], noted: string | undefined): boolean {
  const earlier = pods.filter(({ isManaged }) => !isManaged)
  return earlier.length > 0 ? earlier.some(({ component }) => component === 'proxy') : noted === 'true'
}
