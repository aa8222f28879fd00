/**
 * Lets an upgrade correct an installation that failed. Kubernetes replaces the last pod of a StatefulSet and
 * waits until it is ready, but no pod is ready without the others, and an empty one must not go on alone. So
 * the servers, or a cluster's manager, delete the outdated pods of a StatefulSet in which none is of any use.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Api } from './api.ts'

const LOOK_EVERY_MS = 3000

interface PodObject {
  readonly metadata: { name: string; uid: string; labels: Record<string, string>; deletionTimestamp?: string }
  readonly status: {
    startTime?: string
    conditions?: { type: string; status: string; lastTransitionTime: string }[]
    containerStatuses?: { state: { running?: object } }[]
  }
}

/** Goes on in the background until that StatefulSet has a ready pod. */
export async function freeRollout(
  api: Pick<Api, 'ask'>,
  namespace: string,
  name: string,
  log: (text: string) => void,
): Promise<void> {
  const read = async (path: string) => JSON.parse(await api.ask('GET', path))
  const pods = `/api/v1/namespaces/${namespace}/pods`
  const missing = (error: Error): Promise<never> | [] =>
    error.message.startsWith('404') ? [] : Promise.reject(error)
  for (let told = ''; ; await sleep(LOOK_EVERY_MS, undefined, { ref: false })) {
    try {
      const set = await read(`/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`)
      const { observedGeneration, readyReplicas, replicas, updatedReplicas, updateRevision } = set.status
      if (readyReplicas > 0 || set.spec.updateStrategy.type === 'OnDelete') return
      if (observedGeneration !== set.metadata.generation || updatedReplicas === replicas) continue
      const asked = Array.from({ length: set.spec.replicas }, (_, n) => read(`${pods}/${name}-${n}`))
      const all: PodObject[] = (await Promise.all(asked.map(pod => pod.catch(missing)))).flat()
      if (!all.every(isIdle)) continue
      // The last first: a pod below an outdated one would return outdated.
      for (const { metadata: pod } of all.reverse()) {
        if (pod.deletionTimestamp || pod.labels['controller-revision-hash'] === updateRevision) continue
        await api.ask('DELETE', `${pods}/${pod.name}`, { preconditions: { uid: pod.uid } })
        log(`No pod of ${name} has come up, so the outdated ${pod.name} is replaced at once`)
      }
    } catch (error) {
      const { message } = error as Error
      if (message !== told) log(`The update of ${name} cannot be looked after: ${message}`)
      told = message
    }
  }
}

/** It does not run, or has never been ready. One that has served may have the only copy in its memory. */
function isIdle({ status: { startTime = '', conditions, containerStatuses } }: PodObject): boolean {
  if (!containerStatuses?.some(({ state }) => state.running)) return true
  const ready = conditions?.find(({ type }) => type === 'Ready')
  return ready?.status === 'False' && ready.lastTransitionTime <= startTime
}
