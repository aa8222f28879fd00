/**
 * Moves a slot key by key, as every node of Redis and Valkey can: SETSLOT opens it at both ends, MIGRATE
 * sends the keys, and SETSLOT names the new owner. Each step may be repeated, so the same function finishes a
 * move that was interrupted.
 */

import { slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import { Declined, type Questioner } from '../../core/connect/questioner.ts'
import type { Cluster, ClusterNode } from '../../core/deployment/model.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { nodeAt, untilCluster, untilNone } from './job.ts'
import { infoOf, isHeard, shardOf } from './nodes.ts'
import { lastResort } from './stops.ts'

/** Redis serves nobody while it sends them. */
const KEYS_AT_ONCE = 100

export async function moveByKeys(
  op: Operation,
  { shards }: Cluster,
  source: ClusterNode,
  target: ClusterNode,
  slot: number,
): Promise<void> {
  const spread = infoOf(source).databases.find(({ db }) => db > 0 && !infoOf(source).isOurs)?.db
  if (spread !== undefined) {
    throw new Mistake(`${source.where} has keys in database ${spread}; only those of database 0 can move.`)
  }
  const session = await op.connections.session(source)
  // Others refuse it, and have no such database.
  await session.request(['CLIENT', 'CAPA', 'databases'])
  const [stays] = infoOf(target).isOurs ? [] : await databasesIn(op, source, slot)
  if (stays !== undefined) {
    throw new Mistake(`The slot ${slot} holds database ${stays}, so it can move only to a node of Holdfast.`)
  }
  const setSlot = (node: ClusterNode, ...words: string[]) => insist(op, node, slot, words)
  await setSlot(target, 'IMPORTING', source.id)
  await setSlot(source, 'MIGRATING', target.id)
  let refusal: string | null = null
  for (const db of await databasesIn(op, source, slot))
    refusal ??= await sendDatabase(op, session, target, db)
  refusal ??= await sendKeys(op, session, target, slot, 0)
  if (refusal !== null) {
    // The target stops taking keys first, so that its count is final.
    await setSlot(target, 'STABLE')
    const isUntouched = (await op.ask(target, 'CLUSTER', 'COUNTKEYSINSLOT', slot)) === 0
    // Until both ends agree again, they send clients to each other. The source may have failed over.
    await untilCluster(op, async cluster => {
      const owner = shardOf(cluster, source.id)?.primary ?? source
      const change = isUntouched ? setSlot(owner, 'STABLE') : setSlot(target, 'IMPORTING', owner.id)
      return pendingIf('not a master', change)
    })
    const state = isUntouched ? 'It stays where it was' : 'It stays open, and is served by both'
    const hint = /payload|Bad data/.test(refusal) ? ' The target cannot read what this source writes.' : ''
    const what = `The slot ${slot} cannot move from ${source.where} to ${target.where}: ${refusal}`
    throw new Mistake(`${sentence(what)}${hint} ${state}.`)
  }
  await setSlot(target, 'NODE', target.id)
  // The bus tells them too, and a source that has heard of the loss of its last slot is a replica by now.
  await attempt(setSlot(source, 'NODE', target.id))
  const others = shards.map(({ primary }) => primary).filter(node => node !== source && node !== target)
  await Promise.all(others.filter(isHeard).map(node => attempt(setSlot(node, 'NODE', target.id))))
}

/** A primary whose replica is taking over says TRYAGAIN, until that has succeeded or is given up. */
function insist(op: Operation, node: ClusterNode, slot: number, words: string[]): Promise<void> {
  return untilNone(op, () => pendingIf('TRYAGAIN', op.ask(node, 'CLUSTER', 'SETSLOT', slot, ...words)))
}

/** Throws the request's failure, unless that contains the text. */
async function pendingIf(text: string, request: Promise<unknown>): Promise<string | null> {
  const failure = await attempt(request)
  if (!(failure instanceof Mistake)) return null
  if (!failure.message.includes(text)) throw failure
  return failure.message
}

/** The databases other than 0 that a node has in a slot now. */
async function databasesIn(op: Operation, { address }: ClusterNode, slot: number): Promise<number[]> {
  const numbers = infoOf(await nodeAt(op, address)).databases.map(({ db }) => db)
  return numbers.filter(db => db > 0 && slotOfDatabase(db) === slot)
}

async function sendDatabase(
  op: Operation,
  source: Questioner,
  target: ClusterNode,
  db: number,
): Promise<string | null> {
  const selected = await source.request(['SELECT', `${db}`])
  if (selected instanceof Declined) return selected.text
  try {
    return await sendKeys(op, source, target, slotOfDatabase(db), db)
  } finally {
    await source.request(['SELECT', '0'])
  }
}

/** Returns the error of MIGRATE, or null when the slot is empty. */
async function sendKeys(
  { target: { logins, patienceMs, timeoutMs } }: Operation,
  source: Questioner,
  { line, address }: ClusterNode,
  slot: number,
  db: number,
): Promise<string | null> {
  const { user, password } = logins.server ?? {}
  const login = password === undefined ? [] : user ? ['AUTH2', user, password] : ['AUTH', password]
  const host = line.ip || ('host' in address ? address.host : '')
  // A key that both have is left from a MIGRATE without an answer, and the source's is the one in use.
  const words = [
    'MIGRATE',
    host,
    `${line.tcpPort}`,
    '',
    `${db}`,
    `${Math.ceil(patienceMs)}`,
    'REPLACE',
    ...login,
  ]
  for (;;) {
    const keys = await source.request<Buffer[]>(
      ['CLUSTER', 'GETKEYSINSLOT', `${slot}`, `${KEYS_AT_ONCE}`],
      true,
    )
    if (keys instanceof Declined) return keys.text
    if (keys.length === 0) return null
    const reply = await source.request([...words, 'KEYS', ...keys], false, patienceMs + timeoutMs)
    if (reply instanceof Declined) return reply.text
  }
}

/** A slot that a primary has marked as migrating or importing. */
interface OpenSlot {
  readonly slot: number
  /** The nodes with a mark, and where each expects the slot to go. */
  readonly marks: readonly { readonly node: ClusterNode; readonly target: ClusterNode | undefined }[]
  readonly owner: ClusterNode | undefined
  /** The primaries besides the owner that may have keys of it; first the one that the owner names. */
  readonly targets: readonly ClusterNode[]
}

export function openSlots(cluster: Cluster): OpenSlot[] {
  const all = cluster.shards.flatMap(({ primary: node }) => [
    ...node.line.importing.map(([slot]) => ({ slot, node, target: node })),
    ...node.line.migrating.map(([slot, id]) => ({ slot, node, target: shardOf(cluster, id)?.primary })),
  ])
  return [...Map.groupBy(all, ({ slot }) => slot)].map(([slot, marks]) => {
    const owner = cluster.shards.find(({ slots }) => slots.includes(slot))?.primary
    const targets = [...marks.filter(({ node }) => node === owner), ...marks].flatMap(({ target }) =>
      target === undefined || target === owner ? [] : [target],
    )
    return { slot, marks, owner, targets: [...new Set(targets)] }
  })
}

/**
 * Finishes the move, or removes the marks of one that is over. A slot that is open to several nodes stays
 * open to the others: it goes from one to the next, and so gathers their keys.
 */
export async function closeSlot(op: Operation, cluster: Cluster, open: OpenSlot): Promise<void> {
  const { slot, marks, owner, targets } = open
  if (owner === undefined) throw new Mistake(`The slot ${slot} has no owner. ${lastResort(cluster)}`)
  const [first, ...later] = targets
  if (first !== undefined) {
    op.tell(`Finishing the move of slot ${slot} from ${owner.where} to ${first.where}.`)
    await moveByKeys(op, cluster, owner, first, slot)
  }
  for (const { node } of marks.filter(({ target }) => !later.some(each => each === target)))
    await attempt(op.ask(node, 'CLUSTER', 'SETSLOT', slot, 'STABLE'))
}
