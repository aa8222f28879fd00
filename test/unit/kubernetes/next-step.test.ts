/* What the manager of a cluster does, and above all does not do, in states that processes seldom reach. */
import { expect, test } from 'vitest'
import { readClusterInfo, readInfo } from '../../../cli/core/connect/info.ts'
import { unheard } from '../../../cli/core/deployment/model.ts'
import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { type AskedPod, inventoryOf } from '../../../cli/kubernetes/cluster/inventory.ts'
import { nextStep, withoutLoss } from '../../../cli/kubernetes/cluster/next-step.ts'
import { parseNodesFile } from '../../../server/cluster/nodes-file.ts'
import { readRecord } from '../../../shared/replication/deployment.ts'

/** A node. Its pod is `<shard>-<ordinal>`; its ID is made of that, and of the volume's name. */
interface Node {
  pod: string
  volume?: string
  slots?: string
  epoch?: number
  follows?: Node
  isDown?: boolean
  /** The other nodes that it knows; all of the scene's `known` unless given. */
  knows?: Node[]
  info?: Record<string, string>
}

interface Scene {
  /** The nodes that the cluster knows. Those that are not down answer in their pods. */
  known: Node[]
  /** Further nodes that answer. */
  others?: Node[]
  shards?: number
  /** The sizes of the StatefulSets. */
  sizes?: number[]
  /** As in `ShardSet`, for all of them. */
  voters?: number
  isNew?: boolean
  isMarked?: boolean
}

const idOf = ({ pod, volume = 'a' }: Node) => `${pod.replace('-', '')}${volume}`.padEnd(40, '0')

function lineOf(node: Node, asked: Node): string {
  const { pod, follows, epoch = 1, isDown, slots = '' } = node
  const flags = `${node === asked ? 'myself,' : ''}${follows ? 'slave' : 'master'}`
  const link = isDown ? 'disconnected' : 'connected'
  return `${idOf(node)} 10.0.0.1:6379@16379,s${pod}.data ${flags} ${follows ? idOf(follows) : '-'} 0 0 ${epoch} ${link} ${slots}`
}

/** The step in a few words; its commands as `pod SUBCOMMAND`. */
function stepIn({
  known,
  others = [],
  shards = 3,
  sizes = [1, 1, 1],
  voters,
  isNew = false,
  isMarked,
}: Scene): string {
  const sets = sizes.map((size, number) => ({ name: `s${number}`, number, size, voters }))
  const answerOf = (pod: string): Partial<AskedPod> => {
    const node = [...others, ...known].find(each => each.pod === pod && !each.isDown)
    if (node === undefined) return { answer: new Mistake(`${pod} is silent.`) }
    const text = [...new Set([node, ...(node.knows ?? known)])].map(each => lineOf(each, node)).join('\n')
    const info = { master_link_status: 'up', ...node.info }
    const table = {
      clusterInfo: readClusterInfo('cluster_state:ok'),
      lines: parseNodesFile(text, false)!.nodes,
    }
    return {
      answer: info,
      info: readInfo(info),
      table,
      deployment: info.deployment_id,
      record: readRecord(info.deployment_record),
    }
  }
  const pods = sets.flatMap(shard =>
    Array.from({ length: shard.size }, (_, ordinal): AskedPod => {
      const pod = `${shard.number}-${ordinal}`
      return {
        name: `s${pod}`,
        shard,
        ...unheard({ kind: 'server', host: `s${pod}.data`, port: 6379 }),
        ...answerOf(pod),
      }
    }),
  )
  const next = nextStep(inventoryOf(pods), sets, shards, isNew)
  const step = isMarked ? withoutLoss(next, 'Accept it.') : next
  if (step.kind === 'wait') return `wait: ${step.why}`
  if (step.kind === 'replace') return `begin empty on ${step.pods.map(({ name }) => name)}`
  if (step.kind !== 'repair')
    return `${step.kind} ${'sets' in step ? step.sets.map(({ name }) => name) : ''}`.trim()
  const shown = (words: readonly unknown[]) => words.slice(0, words[0] === 'FAILOVER' ? 2 : 1).join(' ')
  const told = step.repairs.map(({ pod, command }) => `${pod.name} ${shown(command)}`)
  return told.join(', ') || `wait: ${step.why}`
}

const a: Node = { pod: '0-0', slots: '0-5460' }
const b: Node = { pod: '1-0', slots: '5461-10922' }
const c: Node = { pod: '2-0', slots: '10923-16383' }
const blank = (pod: string): Node => ({ pod, volume: 'b', knows: [] })
const four: Node[] = [a, b, { pod: '2-0', slots: '10923-16000' }]
const d: Node = { pod: '3-0', slots: '16001-16383' }
const FOUR = [1, 1, 1, 1]

test('a cluster is formed only when every pod that may have one says that it has none', () => {
  const others = ['0-0', '1-0', '2-0'].map(blank)
  expect(stepIn({ known: [], others })).toBe('create s0,s1,s2')
  expect(stepIn({ known: [], others: others.slice(1) })).toBe('wait: 0-0 is silent.')
  expect(stepIn({ known: [], others, sizes: FOUR })).toBe('wait: 3-0 is silent.')
  expect(stepIn({ known: [], others, sizes: FOUR, isNew: true })).toBe('delete s3')
  expect(stepIn({ known: [], others, shards: 4 })).toBe('wait: Only 3 of 4 StatefulSets exist.')
  const begun = [a, b, c].map(node => ({ ...node, knows: [] }))
  expect(stepIn({ known: [], others: begun })).toBe('create s0,s1,s2')
})

test('a new shard gets slots', () => {
  expect(stepIn({ known: [a, b, c], others: [blank('3-0')], sizes: FOUR, shards: 4 })).toBe('balance s3')
})

test('a shard is deleted only when all slots are elsewhere', () => {
  expect(stepIn({ known: [...four, d], sizes: FOUR })).toBe('remove')
  expect(stepIn({ known: [...four, { ...d, isDown: true }], sizes: FOUR })).toBe(
    'wait: s3-0 has slots, and is missing.',
  )
  expect(stepIn({ known: [a, b, c], sizes: FOUR })).toBe('delete s3')
  expect(stepIn({ known: [a, b, { ...c, isDown: true }], sizes: FOUR })).toMatch(/^wait/)
  expect(stepIn({ known: [a, b, c] })).toBe('rest')
})

test('the slots of a shard that somebody has deleted wait for its return', () => {
  expect(stepIn({ known: [...four, { ...d, isDown: true }] })).toMatch(
    /^wait: s3-0 has 383 slots, but no pod/,
  )
  const replica: Node = { pod: '0-0', follows: { ...a, pod: '0-1', isDown: true } }
  expect(stepIn({ known: [replica.follows!, replica, b, c] })).toMatch(
    /^wait: s0-1 has 5461 slots, but no pod/,
  )
})

test('an interrupted growth is finished', () => {
  expect(stepIn({ known: [...four, d], sizes: FOUR, shards: 4 })).toBe('balance')
})

test('a primary that returns empty is replaced by the replica with the most data, never by itself', () => {
  const lost = { ...a, isDown: true }
  const replica = (pod: string, offset: string): Node => ({
    pod,
    follows: lost,
    info: { slave_repl_offset: offset },
  })
  const [behind, ahead] = [replica('0-1', '9'), replica('0-2', '10')]
  const scene = { known: [lost, behind, ahead, b, c], others: [blank('0-0')], sizes: [3, 1, 1] }
  expect(stepIn(scene)).toBe('s0-2 FAILOVER FORCE')
  expect(stepIn({ ...scene, known: [lost, behind, ahead, b, { ...c, isDown: true }] })).toBe(
    's0-2 FAILOVER TAKEOVER',
  )
  expect(stepIn({ ...scene, known: [lost, behind, { ...ahead, isDown: true }, b, c] })).toMatch(/^wait/)
  expect(stepIn({ ...scene, others: [] })).toMatch(/^wait/)
  const member = { ...ahead, info: { ...ahead.info, quorum_state: 'follower', quorum_members: '3' } }
  expect(stepIn({ ...scene, known: [lost, behind, member, b, c] })).toMatch(/^wait: .*sync set/)
})

test('slots begin empty only when every copy is known to be gone', () => {
  const lost = { ...a, isDown: true }
  const again: Node = { pod: '0-0', volume: 'b' }
  expect(stepIn({ known: [lost, again, b, c] })).toBe('begin empty on s0-0')
  const outsider: Node = { pod: '0-1', follows: lost, info: { quorum_mode: 'receipt' } }
  expect(stepIn({ known: [lost, again, outsider, b, c], sizes: [2, 1, 1] })).toBe('begin empty on s0-0')
  const removed: Node = { pod: '0-1', follows: lost, isDown: true }
  expect(stepIn({ known: [lost, removed, again, b, c] })).toMatch(/^wait/)
  expect(stepIn({ known: [lost, { ...again, info: { db0: 'keys=1' } }, b, c] })).toMatch(/^wait/)
})

test('a volume of another cluster is never introduced', () => {
  const foreign: Node = { pod: '3-0', slots: '0-16383', epoch: 99, knows: [] }
  const scene = { known: [a, b, c], sizes: FOUR, shards: 4 }
  expect(stepIn({ ...scene, others: [foreign] })).toMatch(/^wait: s3-0 has a volume of another cluster/)
  const replica: Node = { pod: '0-1', follows: foreign, knows: [foreign] }
  expect(stepIn({ known: [a, b, c], others: [replica], sizes: [2, 1, 1] })).toMatch(
    /^wait: s0-1 has a volume/,
  )
})

test('a pod joins the shard of its StatefulSet, and what it was is forgotten', () => {
  const scene = { known: [a, b, c], sizes: [2, 1, 1] }
  expect(stepIn({ ...scene, others: [blank('0-1')] })).toBe('s0-0 MEET, s1-0 MEET, s2-0 MEET')
  expect(stepIn({ ...scene, known: [a, b, c, { pod: '0-1', follows: b }] })).toBe('s0-1 REPLICATE')
  const removed: Node = { pod: '0-1', follows: a, isDown: true }
  expect(stepIn({ known: [a, b, c, removed] })).toBe('s0-0 FORGET, s1-0 FORGET, s2-0 FORGET')
  expect(stepIn({ ...scene, known: [a, b, c, removed] })).toBe('wait: 0-1 is silent.')
})

test('once the release is founded, neither it nor a shard with quorum writes begins empty by itself', () => {
  const others = ['0-0', '1-0', '2-0'].map(blank)
  expect(stepIn({ known: [], others, isMarked: true })).toMatch(/^wait: .*Accept it/)
  const stepWith = (quorum_mode: string, isMarked: boolean) =>
    stepIn({
      known: [{ ...a, isDown: true }, { pod: '0-0', volume: 'b', info: { quorum_mode } }, b, c],
      isMarked,
    })
  expect(stepWith('receipt', true)).toMatch(/^wait: All pods of s0 .*Accept it/)
  expect(stepWith('receipt', false)).toContain('begin empty')
  expect(stepWith('no', true)).toContain('begin empty')
})

test('a record follows the pods of its shard, once all of them are upgraded and linked', () => {
  const id = { deployment_id: 'shop' }
  const stepWith = (listed: number[] | null, info: Record<string, string> = id, voters?: number) => {
    const members = listed?.map(n => ({ kind: 'server', host: `s0-${n}.data`, port: 6379, role: 'voter' }))
    const deployment_record = JSON.stringify(members && { id: 'shop', generation: 1, version: 1, members })
    const primary = { ...a, info: { ...id, deployment_record } }
    return stepIn({ known: [primary, { pod: '0-1', follows: a, info }, b, c], sizes: [2, 1, 1], voters })
  }
  for (const listed of [null, [0], [0, 1, 2]]) expect(stepWith(listed)).toBe('record')
  expect(stepWith([0, 1])).toBe('rest')
  expect([stepWith([0, 1], id, 1), stepWith([0], id, 1)]).toEqual(['record', 'rest'])
  expect(stepWith(null, {})).toBe('rest')
  expect(stepWith([0], { ...id, master_link_status: 'down' })).toMatch(/^wait/)
})
