/* Which pods are deleted when a StatefulSet has no ready pod. */
import { expect, test } from 'vitest'
import { freeRollout } from '../../../cli/kubernetes/stalled-rollout.ts'

const START = '2027-01-01T00:00:00Z'
const unreadySince = (lastTransitionTime: string, state: object) => ({
  startTime: START,
  conditions: [{ type: 'Ready', status: 'False', lastTransitionTime }],
  containerStatuses: [{ state }],
})
const pending = {}
const waiting = unreadySince(START, { running: {} })
const crashed = unreadySince('2027-01-01T00:01:00Z', { waiting: {} })
const hasServed = unreadySince('2027-01-01T00:01:00Z', { running: {} })

test.each([
  ['pods that never came up', [pending, waiting, waiting], {}, ['s-1', 's-0']],
  ['a crash, and a pod that a quota forbids', [crashed, null, waiting], {}, ['s-0']],
  ['one that has served', [hasServed, pending, waiting], {}, []],
  ['a status from before the upgrade', [pending, pending, waiting], { metadata: { generation: 3 } }, []],
  [
    'OnDelete',
    [pending, pending, waiting],
    { spec: { replicas: 3, updateStrategy: { type: 'OnDelete' } } },
    [],
  ],
])('%s', async (_, pods, changed, wanted) => {
  const deleted: string[] = []
  const set = {
    metadata: { generation: 2 },
    spec: { replicas: 3, updateStrategy: { type: 'RollingUpdate' } },
    status: {
      observedGeneration: 2,
      replicas: 3,
      updatedReplicas: 1,
      updateRevision: 'new',
      readyReplicas: 0,
    },
    ...changed,
  }
  const ask = async (method: string, path: string): Promise<string> => {
    const name = path.split('/').at(-1)!
    if (name === 's') return JSON.stringify(set)
    if (method === 'DELETE') deleted.push(name)
    const status = pods[Number(name.at(-1))]
    if (status === null) throw new Error('404 not found')
    const labels = { 'controller-revision-hash': name === 's-2' ? 'new' : 'old' }
    return JSON.stringify({ metadata: { name, labels }, status })
  }
  void freeRollout({ ask }, 'shop', 's', () => {})
  await new Promise(setImmediate)
  set.status.readyReplicas = 1
  expect(deleted).toEqual(wanted)
})
