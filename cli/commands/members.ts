/* `holdfast members`, as a subcommand. */
import { type Command, InvalidArgumentError } from 'commander'
import { DEPLOYMENT_ID } from '../../shared/replication/deployment.ts'
import { addTargetFlags, wholeNumber } from '../core/flags/flags.ts'
import { run, tool } from '../core/flags/subcommand.ts'
import { addJobFlags } from '../core/operation/flags.ts'
import type { Verb } from './members-verbs.ts'

const NAMES = 'hosts, or single processes: host:port, sentinel=host:port, proxy=host:port'

export function addMembers(program: Command): void {
  const summary = 'list and change the servers, sentinels and proxies that belong to a deployment'
  const members = tool(program, 'members', summary, '0 done, 1 refused or not finished')
    .enablePositionalOptions()
    .helpOption('--help')
  const verb = (name: Verb, description: string): Command => {
    const command = members.command(name, { isDefault: name === 'list' }).description(description)
    return command.action(() =>
      run(async () => (await import('./members-verbs.ts')).members(name, command.args, command.opts())),
    )
  }
  const change = (name: Verb, description: string): Command => addJobFlags(verb(name, description))
  verb('list', 'show the members and their states (the default)')
    .argument('[target]', 'sentinels, or a node of a cluster')
    .option('--json', 'print JSON')
  change('found', 'make the record of a new deployment, or of one that has run without')
    .argument('[members...]', `${NAMES} (default: all that run)`)
    .option(
      '--id <word>',
      'the deployment-id for members that have none (default: a random one)',
      deploymentId,
    )
    .option(
      '--proxy-port <port>',
      "the port of each host's proxy; 0 for none (default: those that run)",
      wholeNumber,
    )
    .option('--accept-loss', 'begin again after all servers have lost their disks')
  change('add', 'take in running processes; a server votes when it has the data')
    .argument('<members...>', NAMES)
    .option('--learner', 'only a server, which neither votes nor becomes the primary')
  change('remove', 'take members out, dead or alive').argument('<members...>', NAMES)
  change('replace', 'add a new host or process with the roles of an old one, and remove that')
    .argument('<old>', 'a host, or host:port')
    .argument('<new>', 'the same')
  change('drain', 'move the primary and clients away from members that you want to stop').argument(
    '<members...>',
    NAMES,
  )
  change('resume', 'end the draining').argument('<members...>', NAMES)
  const relocate = members
    .command('relocate')
    .description('tell the servers and sentinels the new addresses, after all servers have moved')
    .argument('[sentinels]', 'the target: one or more sentinels')
    .requiredOption('--servers <addresses>', 'host:port of each server, with commas, as the others reach it')
    .option('--primary <address>', 'the server whose data counts (default: the one with the latest)')
    .action((target, flags) =>
      run(async () => (await import('../jobs/failover/relocate.ts')).relocate(target, flags)),
    )
  addJobFlags(relocate)
  for (const command of members.commands) addTargetFlags(command)
}

function deploymentId(text: string): string {
  if (DEPLOYMENT_ID.test(text)) return text
  throw new InvalidArgumentError('It may have up to 64 letters, digits, dots, - and _.')
}
