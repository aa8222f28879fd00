/* docs/hosts.md: `holdfast init`, and the steps that it prints. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { demand } from '../../simulation/checkers/violation.ts'
import { commandsIn, type Operator } from '../operator.ts'
import type { Scene, Site } from '../scene.ts'
import type { Host } from '../testbed.ts'

/** It only saves processor time at each start. */
const FIRST_DIRECTIVES = [['warm-up', 'no']] as const

/** Runs `init` with all options of the site. Returns its output. */
export function init(
  scene: Scene,
  operator: Operator,
  site: Site,
  hosts: readonly Host[],
  ...flags: string[]
): Promise<string> {
  const { tls, shards } = scene.variant
  const lines = [...site.directives, ...scene.renamed.map(name => ['rename-command', `${name} ""`])]
  const options = [
    ...(tls ? ['--tls'] : []),
    ...(shards > 0 ? ['--shards', String(shards)] : []),
    ...(scene.tellsMode ? ['--quorum-writes', scene.quorumWrites] : []),
    ...lines.flatMap(line => ['--set', line.join(' ')]),
  ]
  const names = hosts.map(({ name }) => name).join()
  return operator.run(['init', '--hosts', names, '--output', site.output, ...options, ...flags], { env: {} })
}

/** Gives the files the present mode, which a host that starts from them would not learn otherwise. */
export async function fileMode(scene: Scene, operator: Operator): Promise<void> {
  scene.tellsMode = true
  for (const site of scene.sites) await init(scene, operator, site, site.hosts, '--force')
}

export function install(site: Site, host: Host): Promise<void> {
  return host.install(join(site.output, host.name))
}

/** Runs the commands that `init` has printed, with the password that it says to export. */
export async function followSteps(operator: Operator, site: Site, printed: string): Promise<void> {
  const commands = commandsIn(printed.match(/^ {5}.*/gm)?.join('\n') ?? '').filter(
    ([name]) => name !== 'status',
  )
  demand(commands.length > 0, 'job', () => `init names no command: ${printed}`)
  for (const words of commands) await operator.change(words, { env: { HOLDFAST_PASSWORD: passwordOf(site) } })
}

function passwordOf({ output }: Site): string {
  return readFileSync(join(output, 'secrets/password'), 'utf8').replace(/\n$/, '')
}

/** The first site, or a standby for it. */
export async function installSite(
  scene: Scene,
  operator: Operator,
): Promise<{ site: Site; printed: string }> {
  const { bed, active, variant } = scene
  const output = join(bed.directory, scene.newName('site'))
  const site: Site = {
    output,
    hosts: [],
    applications: [],
    directives: new Map(active?.directives ?? FIRST_DIRECTIVES),
  }
  if (site.directives.has('backup-to'))
    site.directives.set('backup-to', join(bed.sharedDirectory, scene.newName('backups')))
  while (site.hosts.length < 3) site.hosts.push(await bed.addHost(variant.names))
  const printed = await init(
    scene,
    operator,
    site,
    site.hosts,
    ...(active ? ['--standby-of', active.output] : []),
  )
  for (const host of site.hosts) await install(site, host)
  scene.password ||= passwordOf(site)
  scene[active ? 'standby' : 'active'] = site
  return { site, printed }
}

export async function foundSite(scene: Scene, operator: Operator): Promise<void> {
  const { site, printed } = await installSite(scene, operator)
  await followSteps(operator, site, printed)
  for (const host of site.hosts) scene.startWriter(host)
  if (scene.variant.shards > 0) scene.startClusterWriter()
}
