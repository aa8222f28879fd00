/* The jobs on hosts and their roles: docs/hosts.md, "members" and "failover" in docs/cli.md, docs/upgrading.md. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { demand } from '../../simulation/checkers/violation.ts'
import { bringBack, inTrouble, lose, strike } from '../faults.ts'
import type { Operator } from '../operator.ts'
import type { Member, Scene, Site } from '../scene.ts'
import { boot, type Host, shutDown } from '../testbed.ts'
import { fileMode, followSteps, init, install } from './init.ts'

const HOSTS_MAX = 5

export async function failover(scene: Scene, operator: Operator): Promise<void> {
  const former = await scene.primary()
  const others = scene.members(scene.active, 'server').filter(({ host }) => host !== former.host)
  const heir = scene.random.chance(0.5) ? scene.random.pick(others).address : undefined
  await operator.change(operator.at(scene.active, 'failover', ...(heir ? ['--to', heir] : [])))
  const { address } = await scene.primary()
  // A second run may lead back.
  const isMoved = address !== former.address || ['twice', 'interrupted'].includes(operator.manner)
  demand(heir ? address === heir : isMoved, 'job', () => `after the failover ${address} is the primary`)
}

async function changeHosts(
  scene: Scene,
  operator: Operator,
  site: Site,
  coming: number,
  going?: Host,
): Promise<void> {
  const fresh: Host[] = []
  while (fresh.length < coming) fresh.push(await scene.bed.addHost(scene.variant.names))
  const hosts = going
    ? site.hosts.toSpliced(site.hosts.indexOf(going), 1, ...fresh)
    : [...site.hosts, ...fresh]
  const printed = await init(scene, operator, site, hosts, '--force')
  for (const host of fresh) await install(site, host)
  // Sometimes for longer than a process keeps quiet after its start.
  if (coming > 0) await scene.bed.sleep(scene.random.pick([0, 0, 0, 0, 3000, 3000, 3000, 45_000]))
  if (going) scene.retireWriter(going)
  await followSteps(operator, site, printed)
  site.hosts = hosts
  for (const host of fresh) scene.startWriter(host)
  if (going) await switchOff(scene, going)
}

export async function switchOff(scene: Scene, host: Host): Promise<void> {
  await scene.bed.sleep(scene.random.pick([0, 0, 0, 3000, 20_000]))
  await shutDown(host)
  await host.losePower()
  scene.lost.delete(host)
}

export async function addHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (site.hosts.length === HOSTS_MAX) await removeHost(scene, operator, site)
  await changeHosts(scene, operator, site, scene.random.between(1, HOSTS_MAX - site.hosts.length))
}

export async function removeHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  if (site.hosts.length === 3) await changeHosts(scene, operator, site, 1)
  await changeHosts(scene, operator, site, 0, await scene.someHost(site))
}

export async function replaceHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  await changeHosts(scene, operator, site, 1, await scene.someHost(site))
}

export async function withDeadHost(
  scene: Scene,
  operator: Operator,
  site: Site,
  work: (dead: Host) => Promise<void>,
): Promise<void> {
  const host = await scene.someHost(site)
  await inTrouble(scene, operator, async () => {
    await strike(scene, () => lose(scene, host))
    await work(host)
  })
}

export function replaceDeadHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  return withDeadHost(scene, operator, site, dead => changeHosts(scene, operator, site, 1, dead))
}

/** A new host at the old address. */
export function reinstallHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  return withDeadHost(scene, operator, site, async host => {
    scene.retireWriter(host)
    if (scene.quorumWrites === 'no') await fileMode(scene, operator)
    host.format()
    await bringBack(scene, host)
    await install(site, host)
    if (scene.variant.shards > 0) await operator.change(operator.at(site, 'cluster', 'fix'))
    scene.startWriter(host)
  })
}

/** Drain, reboot, resume. */
export async function maintainHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  const host = await scene.someHost(site)
  await operator.change(operator.at(site, 'members', 'drain', host.name))
  demand(
    (await scene.primaries()).every(each => each.host !== host),
    'job',
    () => 'the drained host has the primary',
  )
  await shutDown(host)
  await scene.bed.sleep(scene.random.pick([1000, 1000, 20_000]))
  await boot(host)
  await operator.change(operator.at(site, 'members', 'resume', host.name))
}

/** Of three hosts only one may be drained. */
export async function drainTooMany(_: Scene, operator: Operator, site: Site): Promise<void> {
  const hosts = site.hosts.slice(0, Math.ceil(site.hosts.length / 2)).map(({ name }) => name)
  const last = operator.at(site, 'members', 'drain', hosts[0])
  await operator.change(operator.at(site, 'members', 'drain', ...hosts.slice(1)))
  await operator.overcome(last)
  await operator.run(last, {}, 'refusal')
  await operator.change(operator.at(site, 'members', 'resume', ...hosts))
}

/** The steps of an upgrade: the replicas, the primary, the sentinels and the proxies, each when the last is ready. */
export async function restartInTurn(scene: Scene, _: Operator, site: Site): Promise<void> {
  const others = [...scene.members(site, 'sentinel'), ...scene.members(site, 'proxy')]
  for (const member of [...(await primariesLast(scene, site)), ...others]) await restart(scene, member)
}

export async function primariesLast(scene: Scene, site: Site): Promise<Member[]> {
  const primaries = (await scene.primaries()).map(({ unit }) => unit)
  return scene.members(site, 'server').sort((a, b) => primaries.indexOf(a.unit) - primaries.indexOf(b.unit))
}

/** @param lines for its file, which it may rewrite until it has stopped */
export async function restart(scene: Scene, member: Member, lines = ''): Promise<void> {
  scene.bed.note(`${member.address} is restarted`)
  if (member.unit.kind === 'server') scene.stir()
  await member.unit.stop('SIGTERM')
  if (lines !== '') member.unit.config += lines
  await member.unit.start()
  await untilReady(scene, member)
}

export function untilReady(scene: Scene, member: Member): Promise<void> {
  return scene.until('job', async () =>
    (await isReady(scene, member)) ? null : `${member.address} is not ready`,
  )
}

async function isReady(scene: Scene, member: Member): Promise<boolean> {
  if (member.unit.kind === 'server') return (await scene.info(member, 'health')).health_ready === '1'
  const [reply] = await scene.ask(
    member,
    member.unit.kind === 'proxy' ? ['PING'] : ['SENTINEL', 'CKQUORUM', 'mymaster'],
  )
  return !(reply instanceof Error)
}

export function loginLine(password: string): string {
  return `masterauth "${Buffer.from(password).toString('hex').replace(/../g, '\\x$&')}"`
}

/** A proxy beside an application, as in docs/proxy.md, in place of an earlier one. Sentinels record it. */
export async function addProxy(scene: Scene, operator: Operator, site: Site): Promise<void> {
  const host = await scene.bed.addHost(scene.variant.names)
  const [model] = site.hosts
  const directory = join(scene.bed.directory, scene.newName('application'))
  cpSync(join(site.output, model.name), directory, { recursive: true })
  for (const file of readdirSync(directory))
    if (!/proxy|install|tls/.test(file)) rmSync(join(directory, file))
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(directory, file), change(readFileSync(join(directory, file), 'utf8')))
  edit('install.sh', text =>
    text.replace(/\b(holdfast(-sentinel|-\d+)?\.service|(redis(-\d+)?|sentinel)\.conf) /g, ''),
  )
  edit('proxy.conf', text =>
    text
      .replace(/^(bind|control-bind|announce-ip) .*/gm, line => line.replace(model.name, host.name))
      .replace(/^logins-from .*/m, () => loginLine(scene.password)),
  )
  await host.install(directory)
  const record = async (verb: string, { name }: Host): Promise<unknown> =>
    scene.variant.shards > 0 || operator.change(operator.at(site, 'members', verb, `proxy=${name}:16379`))
  await record('add', host)
  const formers = site.applications.splice(0, 1, host)
  scene.startWriter(host)
  for (const former of formers) {
    scene.retireWriter(former)
    await record('remove', former)
    await switchOff(scene, former)
  }
}
