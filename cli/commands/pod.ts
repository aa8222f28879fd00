/**
 * The `holdfast` command in a pod: the tools get the pod's release as their target and its logins, and what
 * the chart would undo is refused. `readTarget` decides whether a target may have the logins.
 */
import { isIP } from 'node:net'
import type { Command } from 'commander'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { Mistake } from '../core/errors/mistake.ts'
import type { Loan } from '../core/flags/flags.ts'
import { run, tool } from '../core/flags/subcommand.ts'
import { ports, shell } from '../core/io/ports.ts'
import { print } from '../core/output/output.ts'
import { chartWay, hostIn } from '../core/pod/chart-ways.ts'
import { takeFindingsFrom } from '../core/pod/findings.ts'
import { headlessServices, isInside, ownRelease, podNamed, type Release } from '../core/pod/release.ts'
import { targetFlagsOf } from '../kubernetes/access.ts'
import { inForce } from '../kubernetes/state/in-force.ts'
import { spareTheServer } from './memory-guard.ts'

const LOOK_UP_MS = 2000
/** Those whose last argument is the cluster. */
const OF_THE_CLUSTER = ['check', 'fix', 'rebalance', 'quorum-writes']

export function settleInPod(program: Command, args: readonly string[]): void {
  inForce(shell().env)
  const release = ownRelease()!
  spareTheServer(release)
  takeFindingsFrom(async () =>
    (await import('../kubernetes/status-map.ts')).readFindings(shell().env, release),
  )
  const cluster = program.commands.find(each => each.name() === 'cluster')!
  for (const verb of cluster.commands.filter(each => OF_THE_CLUSTER.includes(each.name())))
    verb.registeredArguments.at(-1)!.argOptional()
  addTakeOver(program)
  // Before their own arguments are demanded.
  program.hook('preSubcommand', (_, command) => {
    if (['up', 'down', 'init'].includes(command.name()) && !args.includes('--help'))
      refuse(release, [command.name()])
  })
  program.hook('preAction', async (_, command) => {
    const words = [command.parent!, command].filter(each => each !== program).map(each => each.name())
    const known = { ...release, hosts: [...release.hosts, ...(await podAddresses(release, args))] }
    const members = words[0] === 'cluster' && words[1] !== 'create' ? command.args.slice(1) : command.args
    const isNamed = (host: string): boolean => args.some(arg => lowerCase(arg).includes(lowerCase(host)))
    const loan: Loan = {
      flags: () => targetFlagsOf(shell().env),
      covers: host => isInside(known, host),
      mayGoTo: host => isInside(known, host) || !isNamed(host),
      check() {
        const isOfPods = words[0] === 'rotate-password' || members.some(word => isOwn(known, word))
        if (isOfPods) refuse(release, [...words, ...members])
      },
    }
    command.setOptionValue('loan', loan)
  })
}

function refuse(release: Release, words: readonly string[]): void {
  const way = chartWay(release, words)
  if (way !== null) throw new Mistake(`Nothing was changed, because ${way.why}. Use: ${way.command}`)
}

/** Whether a word means one of the release's pods: by its address, its bare name, or its node's ID. */
function isOwn(release: Release, word: string): boolean {
  return (
    /^[\da-f]{6,40}$/.test(word) ||
    isInside(release, hostIn(word)) ||
    podNamed(release, hostIn(word)) !== undefined
  )
}

/** The nodes of a cluster are known by IP addresses, so a user may name a pod that way. */
async function podAddresses(release: Release, args: readonly string[]): Promise<string[]> {
  const hosts = args.flatMap(arg => arg.split(',')).map(arg => hostIn(arg.replace(/^--\w+=/, '')))
  if (!hosts.some(host => isIP(host) !== 0 && !isInside(release, host))) return []
  const names = headlessServices(release).map(service => `${service}.${release.namespace}.svc`)
  return (await Promise.all(names.map(name => ports().addressesOf(name, LOOK_UP_MS)))).flat()
}

function addTakeOver(program: Command): void {
  tool(
    program,
    'take-over',
    'end the following of follow.host, so that the release takes writes',
    '0 done, 1 otherwise',
  )
    .option('--force', 'also if the source is gone')
    .action(({ force }) =>
      run(async () => {
        const { takeOver } = await import('../kubernetes/follow/take-over.ts')
        await takeOver(shell().env, force ? ['--force'] : [], print)
      }),
    )
}
