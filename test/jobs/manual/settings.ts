/* The jobs on settings, users and passwords: docs/shared-config.md, docs/changes.md and docs/cli.md. */
import { join } from 'node:path'
import { demand } from '../../simulation/checkers/violation.ts'
import { bringBack } from '../faults.ts'
import { commandsIn, type Operator } from '../operator.ts'
import type { Scene, Site } from '../scene.ts'
import { loginLine, primariesLast, restart, untilReady, withDeadHost } from './hosts.ts'
import { fileMode, init } from './init.ts'

/** Where CONFIG is renamed away, the command is refused, and the operator brings it back as the refusal says. */
async function needConfig(scene: Scene, operator: Operator, words: readonly string[]): Promise<void> {
  if (!scene.renamed.includes('CONFIG')) return
  const refusal = await operator.refused(words, { stdin: 'another password\n' })
  demand(/init.*--drop.*update\.sh/.test(refusal), 'refusal', () => `it names no way to CONFIG: ${refusal}`)
  scene.renamed = scene.renamed.filter(name => name !== 'CONFIG')
  for (const site of scene.sites) await update(scene, operator, site, '--drop')
}

export async function setConfig(scene: Scene, operator: Operator): Promise<void> {
  const megabytes = scene.random.between(100, 400)
  const policy = scene.random.pick(['noeviction', 'volatile-lru', 'volatile-ttl'])
  const pairs = ['maxmemory', `${megabytes}mb`, 'maxmemory-policy', policy]
  const words = operator.at(scene.active, 'config', 'set', ...pairs)
  await needConfig(scene, operator, words)
  await operator.change(words)
  scene.settings.set('maxmemory', String(megabytes * 2 ** 20)).set('maxmemory_policy', policy)
}

/** A dangerous change is refused, forced, and reverted by the command that it prints. */
export async function revertConfig(scene: Scene, operator: Operator): Promise<void> {
  operator.manner = 'plain'
  const words = operator.at(scene.active, 'config', 'set', 'ts-retention-policy', '5')
  await needConfig(scene, operator, words)
  const printed = await operator.overcome(words, '--force')
  const [revert] = commandsIn(/^To revert it.*/m.exec(printed)?.[0] ?? '')
  demand(revert !== undefined, 'job', () => `no command reverts it: ${printed}`)
  await operator.run(revert)
}

export async function setUser(scene: Scene, operator: Operator): Promise<void> {
  const [user, password] = [scene.newName('shop'), newPassword(scene)]
  const words = ['user', 'set', '--password-stdin', user, 'on', '~shop:*', '+@all', '-@dangerous']
  await operator.change(operator.at(scene.active, ...words), { stdin: `${password}\n` })
  scene.users.set(user, password)
}

export async function deleteUser(scene: Scene, operator: Operator): Promise<void> {
  if (scene.users.size === 0) await setUser(scene, operator)
  const [user, password] = scene.random.pick([...scene.users])
  // A second run would say that there is no such user, as `rm` does.
  if (operator.manner !== 'dry-run') operator.manner = 'plain'
  await operator.change(operator.at(scene.active, 'user', 'delete', user))
  scene.users.delete(user)
  scene.revoked.push([user, password])
}

export async function setQuorumWrites(scene: Scene, operator: Operator, mode: string): Promise<void> {
  const words = [...(scene.variant.shards > 0 ? ['cluster'] : []), 'quorum-writes', mode]
  if (scene.renamed.includes('CONFIG')) {
    const refusal = await operator.refused(operator.at(scene.active, ...words))
    const [, line] = /put "(.*)" into the files/.exec(refusal) ?? []
    demand(line !== undefined, 'refusal', () => `it names no line for the files: ${refusal}`)
    for (const server of await primariesLast(scene, scene.active)) await restart(scene, server, `${line}\n`)
  } else await operator.change(operator.at(scene.active, ...words))
  scene.quorumWrites = mode
  if (scene.tellsMode || scene.renamed.includes('CONFIG')) await fileMode(scene, operator)
}

export function switchQuorumWrites(scene: Scene, operator: Operator): Promise<void> {
  const modes = ['receipt', 'durable', ...(scene.standby || scene.variant.shards > 0 ? [] : ['no'])].filter(
    mode => mode !== scene.quorumWrites,
  )
  return setQuorumWrites(scene, operator, scene.random.pick(modes))
}

function newPassword({ random }: Scene): string {
  return random.hex(8) + random.pick(['', '', ' "it\'s" ', '#\\$é']) + random.hex(8)
}

function rotation(scene: Scene, operator: Operator, ...flags: string[]): string[] {
  const files = scene.sites.flatMap(({ output }) => ['--files', output])
  return operator.at(scene.active, 'rotate-password', ...flags, ...files)
}

/** The first half of a rotation. Other jobs may follow while the applications get the new password. */
export async function beginRotation(scene: Scene, operator: Operator): Promise<void> {
  if (scene.formerPassword !== null) await rotatePassword(scene, operator)
  await needConfig(scene, operator, rotation(scene, operator))
  const password = newPassword(scene)
  await operator.change(rotation(scene, operator), { stdin: `${password}\n` })
  scene.formerPassword = scene.password
  scene.password = password
}

export async function rotatePassword(scene: Scene, operator: Operator): Promise<void> {
  if (scene.formerPassword === null) await beginRotation(scene, operator)
  const [finish, typing] = [rotation(scene, operator, '--finish'), { stdin: `${scene.password}\n` }]
  for (const proxy of scene.reachable('proxy')) {
    const config = proxy.unit.config.replace(/^masterauth .*/m, () => loginLine(scene.password))
    if (config === proxy.unit.config) continue
    const refusal = await operator.refused(finish, typing)
    demand(refusal.includes(proxy.address), 'refusal', () => `it does not name ${proxy.address}: ${refusal}`)
    proxy.unit.config = config
    await restart(scene, proxy)
  }
  for (const writer of scene.writers) writer.hangUp()
  await scene.bed.sleep(100)
  await operator.change(finish, typing)
  scene.revoked.push(['default', scene.formerPassword])
  scene.formerPassword = null
}

/** A host misses a rotation, and gets it when it is back. */
export async function rotateWithoutHost(scene: Scene, operator: Operator, site: Site): Promise<void> {
  await needConfig(scene, operator, rotation(scene, operator))
  await withDeadHost(scene, operator, site, async host => {
    scene.retireWriter(host)
    await rotatePassword(scene, operator)
    await bringBack(scene, host)
    for (const server of scene.members(site, 'server')) await untilReady(scene, server)
    await operator.change(rotation(scene, operator, '--finish'), { stdin: `${scene.password}\n` })
    scene.startWriter(host)
  })
}

/** "Changing settings" in docs/hosts.md. Without a shell, the steps of update.sh are typed. */
async function update(scene: Scene, operator: Operator, site: Site, ...flags: string[]): Promise<void> {
  const printed = await init(scene, operator, site, site.hosts, '--force', ...flags)
  const [script] = /sh \S+update\.sh/.exec(printed) ?? []
  demand(script !== undefined, 'job', () => `init does not say how the change reaches the hosts: ${printed}`)
  if (scene.bed.shell !== undefined) return void (await scene.bed.shell(script))
  const settle = (): Promise<void> =>
    scene.until('job', async () => {
      const { stdout } = await operator.type(operator.at(site, 'status', '--json'))
      return /"tolerated": [1-9]/.test(stdout) ? null : 'no host may fail'
    })
  for (const host of site.hosts) {
    await settle()
    scene.stir()
    await operator.run(operator.at(site, 'members', 'drain', host.name))
    await host.install(join(site.output, host.name), '--update')
    await operator.run(operator.at(site, 'members', 'resume', host.name))
  }
  await settle()
}

/** Backups that are on already are kept for longer. */
export function enableBackups(scene: Scene, operator: Operator, site: Site): Promise<void> {
  const days = Number.parseInt(site.directives.get('backup-retention') ?? '7', 10)
  if (site.directives.has('backup-to')) site.directives.set('backup-retention', `${days + 1}d`)
  else site.directives.set('backup-to', join(scene.bed.sharedDirectory, scene.newName('backups')))
  return update(scene, operator, site)
}

export function enableWebhook(scene: Scene, operator: Operator, site: Site): Promise<void> {
  site.directives.set('journal-webhook', `${scene.bed.webhook.url}/${scene.newName('hook')}`)
  return update(scene, operator, site)
}
