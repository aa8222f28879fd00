/**
 * Takes over a volume that was copied or moved from another release, which may still be running. The data
 * stays; the members, their IDs and their addresses go. The release is then founded like one that has run
 * without a record. Each step can be repeated, and the next configuration that the pod writes ends them.
 */
import { hash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { NodeFlag } from '../../server/cluster/cluster-node.ts'
import { formatNodesFile, parseNodesFile } from '../../server/cluster/nodes-file.ts'
import { stamped, TWIN } from '../../shared/disk/checked-text.ts'
import { readChecked } from '../../shared/io/disk/checked-files.ts'
import { until } from '../core/operation/patience.ts'
import { contact } from './contact.ts'
import { Roster } from './members/roster.ts'
import { configured, type OwnPod } from './pod.ts'
import { serviceOf } from './pod-names.ts'
import { statePath } from './sentinel-state.ts'
import { writeWithTwin } from './volume.ts'

const FOREVER = { waitMs: Number.POSITIVE_INFINITY, pollMs: 1000 }
/** What the name of a cluster's pod has in every release. */
const PLACE = /-shard-\d+-\d+(?=\.)/

/** @param former the pod that had the volume */
export async function adoptVolume(
  env: NodeJS.ProcessEnv,
  pod: OwnPod,
  former: string,
  log: (text: string) => void,
): Promise<void> {
  const roster = new Roster(env)
  // The release's own data would replace the volume's, or the other way round.
  const founded =
    `This volume is that of ${former}, and this release is founded already. Delete the volume and the pod; ` +
    `or, if the volumes of all servers were replaced, go on with theirs by "${roster.unmarking}".`
  await until(async () => ((await roster.read()).mark === 'set' ? founded : null), { ...FOREVER, tell: log })
  await moveNodes(pod, former, log)
  log(`This volume was that of ${former}. It keeps its data, and forgets that release`)
  const members = resolve(pod.dataDirectory, configured(pod, 'quorum-state-file') ?? 'quorum.state')
  for (const path of [members, `${members}.damaged`, statePath(pod), statePath(pod) + TWIN])
    rmSync(path, { force: true })
}

/** A cluster keeps its slots and roles. Its nodes get this release's names, new IDs, and no addresses. */
async function moveNodes(pod: OwnPod, former: string, log: (text: string) => void): Promise<void> {
  const path = resolve(pod.dataDirectory, 'nodes.conf')
  const { text = '', serial = 0 } = readChecked(path) ?? {}
  const file = parseNodesFile(text, pod.secure !== null)
  if (file === null || file.nodes.some(({ hostname }) => hostname === pod.host)) return
  if (PLACE.exec(former)?.[0] !== PLACE.exec(pod.host)?.[0])
    throw new Error(`its volume is that of ${former}: give it to the pod with the same shard and number`)
  const nodes = file.nodes.map(node => {
    const place = PLACE.exec(node.hostname)?.[0]
    const flags = node.flags & NodeFlag.myself ? node.flags : node.flags | NodeFlag.noAddress
    return { ...node, flags, ip: '', hostname: place ? pod.host.replace(PLACE, place) : '' }
  })
  // Until the shard is founded, a replica could replace a primary that starts late, and lack its last writes.
  const primary = nodes.find(({ id }) => id === nodes.find(({ flags }) => flags & NodeFlag.myself)!.primary)
  const look = async (): Promise<string | null> => {
    using server = await contact(pod, 'server', { host: primary!.hostname, port: pod.port })
    return (await server.info('persistence')).isLoading ? `${server.host} is loading its data` : null
  }
  if (primary?.hostname) await until(look, { ...FOREVER, tell: log })
  let moved = formatNodesFile({ ...file, nodes }, pod.secure !== null)
  for (const { id } of nodes) moved = moved.replaceAll(id, movedId(id, former, pod.host))
  writeWithTwin(path, stamped([`${moved.slice(0, -1)} checksum `], serial + 1), 0o644)
}

/** All pods compute the same, and the way back, as after a mistaken clusterDomain, gives the former ID. */
function movedId(id: string, from: string, to: string): string {
  const parts = [id, hash('sha1', serviceOf(from)), hash('sha1', serviceOf(to))]
  const moved = parts.reduce((sum, part) => sum ^ BigInt(`0x${part}`), 0n)
  return moved.toString(16).padStart(id.length, '0')
}
