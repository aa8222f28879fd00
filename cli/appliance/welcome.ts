/* What `holdfast up` prints when the appliance serves. */
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { replacedBackup } from '../../shared/health/sync-set.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { Access } from '../core/local/access.ts'
import { describeCache } from '../core/local/cache.ts'
import { pageLink } from '../core/local/directory.ts'
import { host, masterName, type Program } from '../core/local/layout.ts'
import { authorityOf } from '../core/local/tls.ts'
import { commandFor, flagName, type Settings, type Words } from '../core/local/wording.ts'
import { programWords, shellWord, spelled } from '../core/output/hints.ts'
import { print, table, warn } from '../core/output/output.ts'
import { STANDING, WAITING } from '../core/sites/words.ts'
import { holdsCache } from './cache.ts'
import { describePasswords } from './logins.ts'
import { describeMode } from './quorum-writes.ts'
import type { Startup } from './startup.ts'
import { StoredSetup } from './stored-setup.ts'
import type { Supervisor } from './supervisor.ts'

export function welcome(
  supervisor: Supervisor,
  startup: Startup,
  settings: Settings,
  words: Words,
  showsToken: boolean,
): void {
  const { plan, observer } = supervisor
  const down = commandFor(words, 'down', { ...settings, data: plan.dataDirectory })
  const proxies = [...supervisor.processes.keys()].filter(
    each => each.kind === 'proxy' && supervisor.pidOf(each),
  )
  print('', ...tableOf([...proxies, ...plan.nodes], supervisor, startup))
  const primary = plan.nodes.find(node => observer.primaries.has(node))
  const sentinels = plan.nodes.filter(node => node.kind === 'sentinel')
  const members = plan.nodes.filter(node => !observer.isSpare(node))
  const first = sentinels[0] ?? members[0] ?? plan.nodes[0]!
  const dashboard = sentinels[0] ?? members.findLast(node => node !== primary) ?? first
  const { siteRole } = observer
  const state = startup.awaitsSite ? WAITING : siteRole && STANDING[siteRole]
  const standing = `This site ${state}. "holdfast site status" shows both sites.`
  if (holdsCache(plan)) {
    const { setup } = new StoredSetup([new Access(plan.nodes[0]!)])
    print('', ...describeCache(setup.shown('maxmemory'), setup.text('maxmemory-policy')))
    if (startup.mode === 'no') console.log(describeMode(startup.mode, words))
  } else console.log(`\n${siteRole === null ? describeMode(startup.mode, words) : spelled(standing)}`)
  if (startup.takesWrites && new Access(plan.nodes[0]!).value('backup-to') !== '')
    console.log(spelled('It keeps a history: "holdfast restore --before-flush" undoes a FLUSHALL.'))
  for (const line of describePasswords(plan.nodes)) console.log(spelled(line))
  const authority = authorityOf(plan)
  if (authority !== undefined) console.log(`Clients need TLS, and must trust ${fromHere(authority)}.`)
  for (const { name, directory } of plan.nodes) {
    const kept = join(directory, 'dump.rdb.replaced')
    if (existsSync(kept)) warn(replacedBackup(name, kept))
  }
  for (const text of startup.losses) warn(text)
  const tool = (name: string) => `${programWords()} ${name} --data ${shellWord(plan.dataDirectory)}`
  if (showsToken) console.log(`\nOpen the dashboard: ${pageLink(dashboard)}`)
  else console.log(`\nGet the link to the dashboard: ${tool('url')} --dashboard`)
  console.log(`Or ask: ${tool('status')}`)
  const [promotion, clients] =
    plan.shards > 0
      ? ['a replica takes over', `Cluster clients start from any node, such as ${host}:${first.port}`]
      : [
          'the sentinels promote a replica',
          `Clients ask the sentinels on ${sentinels.map(({ port }) => port).join(', ')} for ${masterName}`,
        ]
  if (startup.takesWrites)
    console.log(
      `\nTry it: ${tool('cli')} set greeting hello, then kill -9 ${primary && supervisor.pidOf(primary)} ` +
        `and watch here how ${promotion} and the dead node returns as one.`,
    )
  if (proxies.length === 0 || plan.shards > 0) console.log(`${clients}.`)
  if (proxies.length === 0 && plan.shards > 0)
    console.log(
      `For other clients, ${flagName(words, 'proxyPort')} starts a proxy with one URL for all shards.`,
    )
  console.log(`Ctrl-C here, or ${down} elsewhere, stops everything.\n`)
}

function tableOf(programs: readonly Program[], supervisor: Supervisor, { absent }: Startup): string[] {
  const { plan, observer } = supervisor
  const roleOf = (node: Program): string => {
    if (absent.has(node)) return 'failed'
    if (node.kind !== 'server') return node.kind
    if (observer.isSpare(node)) return 'spare'
    if (!hasOwnPrimary(observer.siteRole)) return observer.siteRole!
    return observer.primaries.has(node) ? 'primary' : 'replica'
  }
  const rows = programs.map(node => [
    `${node.shard ?? 'all'}`,
    roleOf(node),
    `${host}:${node.port}`,
    `${supervisor.pidOf(node) ?? '-'}`,
    `http://${host}:${node.controlPort}`,
    fromHere(node.logPath),
  ])
  const all = [['SHARD', 'ROLE', 'ADDRESS', 'PID', 'CONTROL PLANE', 'LOG'], ...rows]
  return table(plan.shards > 0 ? all : all.map(row => row.slice(1)), 3)
}

/** As it is typed here; a path that leads out of this directory stays whole. */
function fromHere(path: string): string {
  const way = relative(process.cwd(), path)
  return way.startsWith('..') ? path : way
}
