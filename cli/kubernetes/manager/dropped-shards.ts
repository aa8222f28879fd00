/**
 * Removes the shards of a move that the values no longer ask for. Helm and Argo CD leave them, because only
 * the old primary knows whether the move has switched meanwhile.
 */
import { operate } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { releaseTarget } from '../access.ts'
import { type Api, nullIfMissing } from '../api.ts'
import { StatefulSets } from '../cluster/stateful-sets.ts'
import { required } from '../pod.ts'
import type { State } from '../state/state.ts'
import type { Next } from './next-state.ts'
import { isOfShard, type Listed } from './workloads.ts'

const PRIMARY_WITHIN_MS = 5000
const TOO_LATE = 'The release has moved to its shards already. Set cluster.enabled=true again.'

export class DroppedShards {
  private readonly env: NodeJS.ProcessEnv
  private readonly api: Api
  private readonly sets: StatefulSets
  private readonly claims: string

  constructor(env: NodeJS.ProcessEnv, api: Api) {
    const namespace = required(env, 'POD_NAMESPACE')
    this.env = env
    this.api = api
    this.sets = new StatefulSets(api, namespace, required(env, 'HOLDFAST_FULLNAME'))
    this.claims = `/api/v1/namespaces/${namespace}/persistentvolumeclaims`
  }

  /** Null if there are none. The volumes go last, when no pod is left to which anything could switch. */
  async next(state: State, listed: Listed): Promise<Next | null> {
    const sets = listed.sets.filter(({ metadata }) => metadata.annotations?.['holdfast.io/growth'])
    if (state.growth === undefined && sets.length === 0) return null
    const { isAdmitted = false, claims: noted = [] } = state.growth ?? {}
    const same = { state, steps: [], waits: 'The shards of a dropped move are being removed.' }
    if ((await this.drop(isAdmitted)) === 'moved') return { ...same, warning: TOO_LATE }
    const claims = [...new Set([...noted, ...(await this.claimsOf(sets))])]
    if (state.growth === undefined || claims.length > noted.length)
      return { ...same, state: { ...state, growth: { ...state.growth, isAdmitted, claims } } }
    for (const { metadata } of sets) await this.sets.delete(metadata)
    if (sets.length > 0 || listed.pods.some(isOfShard)) return same
    for (const name of claims) await this.api.ask('DELETE', `${this.claims}/${name}`).catch(nullIfMissing)
    const steps = ['The move to shards is dropped, and their pods and volumes are removed.']
    return { ...same, state: { ...state, growth: undefined }, steps }
  }

  /** A deployment that cannot grow refuses the question. */
  private async drop(isAdmitted: boolean): Promise<string> {
    const { dropGrowth } = await import('../../jobs/growth/growth.ts')
    const options = { waitMs: PRIMARY_WITHIN_MS, gaveUp: (lack: string) => lack }
    return operate(releaseTarget(this.env), options, dropGrowth).catch(error =>
      error instanceof Refusal && !isAdmitted ? 'none' : Promise.reject(error),
    )
  }

  /** One that is older than its StatefulSet has the data of an earlier installation. */
  private async claimsOf(sets: Listed['sets']): Promise<string[]> {
    const names: string[] = []
    for (const { metadata, spec } of sets) {
      for (let n = 0; n < spec.replicas; n++) {
        const name = `data-${metadata.name}-${n}`
        const claim = await this.api.ask('GET', `${this.claims}/${name}`).then(JSON.parse, nullIfMissing)
        if (claim?.metadata.creationTimestamp >= metadata.creationTimestamp) names.push(name)
      }
    }
    return names
  }
}
