/** What would break if a deployment grew to these shards. All of it is known before the copy begins. */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { isPeer } from '../../../shared/client/peers.ts'
import { Session } from '../../core/connect/session.ts'
import { listIn, Pipeline, pairsIn, type Value } from '../../core/connect/values.ts'
import { answers, isAt, type ProxyMember, type Server, type Site } from '../../core/deployment/model.ts'
import { hangs } from '../../core/deployment/proxies.ts'
import { proxiesAt } from '../../core/deployment/shard-proxies.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { size } from '../../core/output/output.ts'
import { Findings } from '../check/findings.ts'
import { checkForShards, type WatchFlags } from '../check/shards/watch.ts'
import { hasSlots } from '../cluster/nodes.ts'
import { isAnnounced, notEmpty } from './copy.ts'
import { askForRecord, type Sides } from './sides.ts'

const NAMED_MAX = 10
/** The last command of a connection that has only just begun, or is a tool's. */
const OF_TOOLS = /^(NULL|auth|info|proxy|role|sentinel.*)$/

export interface FitnessFlags extends WatchFlags {
  /** Go on although shards would refuse some of the requests that were seen. */
  readonly force?: boolean
  /** Nobody reads the notes in time to stop the move. */
  readonly isUnattended?: boolean
}

/**
 * Returns notes for the user.
 * @throws Refusal
 */
export async function judgeApplications(from: Operation, site: Site, flags: FitnessFlags): Promise<string[]> {
  if (site.pair !== null) throw new Refusal('the deployment has a second site, and a cluster can have none')
  if (!site.proxies.some(isHeard)) throw new Refusal('no proxy runs, and only a proxy can take clients along')
  for (const server of site.servers.filter(answers)) await askForRecord(from, server)
  if (!flags.force)
    await Session.with(site.acting!.address, 'server', from.target, session =>
      expectRulesInSlots(from, session),
    )
  const direct = await directClients(from, site.servers.filter(answers))
  const named = direct.slice(0, NAMED_MAX).join(', ') + (direct.length > NAMED_MAX ? ', ...' : '')
  const fault = `clients do not use the URL, and will get errors after the switch: ${named}.`
  if (named && flags.isUnattended && !flags.force)
    throw new Refusal(`these ${fault} --force moves all the same`)
  const notes = named ? [`These ${fault}`] : []
  return flags.for === 0 ? notes : [...notes, ...(await watch(from, flags))]
}

/** @throws Refusal unless the shards can take the data */
export async function expectFit(from: Operation, to: Operation, sides: Sides): Promise<void> {
  for (const { primary } of sides.cluster.shards.filter(hasSlots)) await expectShard(from, to, sides, primary)
  expectRoom(sides)
}

async function expectShard(from: Operation, to: Operation, sides: Sides, node: Server): Promise<void> {
  const { info, where } = node
  if (info === null) throw node.answer
  if (info.quorum === null) throw new Refusal(`${where} has no quorum writes`)
  const isOfEarlierRun = sides.record?.deployment === info.deploymentId && (await isAnnounced(to, node))
  if ((info.keys > 0 || info.libraries) && !isOfEarlierRun) throw notEmpty(where)
  // Its nodes may log in to each other with that password.
  if ((await passwordsAt(from, sides.primary)) !== (await passwordsAt(to, node)))
    throw new Refusal(`${where} has another password than the deployment; start the cluster with the same`)
}

async function passwordsAt(op: Operation, server: Server): Promise<string> {
  const line = (await op.ask<string[]>(server, 'ACL', 'LIST')).find(
    each => each.split(' ')[1] === DEFAULT_USER,
  )
  return String(line?.match(/ (#\w+|nopass)(?= |$)/g)?.sort())
}

function expectRoom({ cluster, primary }: Sides): void {
  const limits = cluster.shards.filter(hasSlots).map(shard => shard.primary.info!.memory.max || Infinity)
  const [room, needed] = [limits.reduce((a, b) => a + b), primary.info!.memory.counted]
  if (needed > room)
    throw new Refusal(
      `the data takes ${size(needed)}, and the shards have a maxmemory of ${size(room)} in all`,
    )
}

/** A rule between time series of different slots has no effect in a cluster, and no request shows it. */
async function expectRulesInSlots(op: Operation, session: Session): Promise<void> {
  const ask = async (...words: string[]) => (await session.exchange(new Pipeline().add(words)))[0] as Value[]
  for (let cursor = '0', isFirst = true; isFirst || cursor !== '0'; isFirst = false) {
    const [next, keys] = await ask('SCAN', cursor, 'TYPE', 'TSDB-TYPE', 'COUNT', '5000')
    for (const key of listIn(keys)) {
      const { sourceKey } = pairsIn(await ask('TS.INFO', key))
      if (typeof sourceKey !== 'string' || slotOfName(sourceKey) === slotOfName(key)) continue
      const rule = `the time series ${readable(key)} is fed by ${readable(sourceKey)} in another slot`
      throw new Refusal(`${rule}, which would end on shards. --force moves all the same`)
    }
    cursor = String(next)
    op.renew()
  }
}

/** Those of applications that do not come through a proxy, each host and name once. */
async function directClients(op: Operation, servers: readonly Server[]): Promise<string[]> {
  const labels = new Set<string>()
  for (const server of servers) {
    const own = fieldsOf(await op.ask<string>(server, 'CLIENT', 'INFO'))
    const [, port] = await op.ask<string[]>(server, 'CONFIG', 'GET', 'primary-port')
    const ends = [own.laddr, own.laddr?.replace(/\d+$/, port ?? '')]
    for (const row of (await op.ask<string>(server, 'CLIENT', 'LIST')).split('\n').filter(Boolean)) {
      const { addr = '', cmd = '', flags = '', id, laddr, name = '', user } = fieldsOf(row)
      const isOwn = id === own.id || user === NODE_USER || /[SM]/.test(flags) || isPeer({ name })
      if (ends.includes(laddr) && !isOwn && !name.startsWith('holdfast-') && !OF_TOOLS.test(cmd))
        labels.add(`${addr.replace(/:\d+$/, '')}${name && ` name=${name}`} user=${user}`)
    }
  }
  return [...labels]
}

function fieldsOf(row: string): Record<string, string | undefined> {
  return Object.fromEntries(row.matchAll(/([^ =]+)=([^ \n]+)/g).map(([, name, value]) => [name, value]))
}

async function watch(op: Operation, flags: FitnessFlags): Promise<string[]> {
  const findings = new Findings()
  await checkForShards(op.target, { ...flags, isWhole: true }, findings)
  op.renew()
  const lines = findings.all.map(
    ({ message, places, severity }) => `${severity}: ${message} [${places.join(', ')}]`,
  )
  const severities = new Set(findings.all.map(({ severity }) => severity))
  if (flags.force || !(severities.has('blocker') || severities.has('unchecked'))) return lines
  for (const line of lines) op.warn(line)
  throw new Refusal(
    severities.has('blocker')
      ? 'shards would refuse some requests. --force goes on, unless such a write comes during the copy'
      : 'the applications could not be judged. --force moves all the same',
  )
}

/** Null if all proxies have logged in to the shards. A proxy hears of the growth when a client connects. */
export async function lackingProxies(from: Operation, to: Operation, sides: Sides): Promise<string | null> {
  const heard = await proxiesAt(to.connections, sides.cluster.nodes)
  const lacking = sides.site.proxies
    .filter(isHeard)
    .filter(proxy => !heard.some(each => each.isWatching && each.state === 'ok' && isAt(each, proxy)))
  await Promise.all(lacking.map(({ address }) => hangs(address, from.target)))
  if (lacking.length === 0) return null
  const names = lacking.map(({ where }) => where).join(', ')
  return `these proxies have not logged in to the shards, or are too old; see their logs: ${names}`
}

/** Whether it reports to the sentinels. */
export function isHeard({ row }: ProxyMember): boolean {
  return row !== null && row.state !== 'down'
}
