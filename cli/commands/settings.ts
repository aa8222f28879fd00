/* `holdfast user`, `config` and `rotate-password`, as subcommands. Each is loaded when it runs. */
import { type Command, Option } from 'commander'
import { addTargetFlags } from '../core/flags/flags.ts'
import { run, tool } from '../core/flags/subcommand.ts'

const LISTED = '0 the servers agree, 2 they differ, 1 nobody could be asked'
const CHANGED = '0 done, 2 not made or not saved on every server, 1 otherwise'
const DRY_RUN = 'check everything, show the plan, and change nothing'
const FORCE = 'also if it destroys data or locks somebody out, or if there is no quorum'

export function addSettings(program: Command): void {
  const group = (name: string, summary: string) =>
    program.command(name).description(summary).enablePositionalOptions()
  addUser(group('user', 'list, set and delete the users of all servers'))
  addConfig(group('config', 'get and set the directives of all servers'))
  const summary = 'change the passwords of clients, replicas and sentinels while the deployment serves'
  const command = tool(program, 'rotate-password', summary, '0 done, 1 otherwise')
    .argument('[target]', 'sentinels, a node of a cluster, or a server without either')
    .option('--finish', 'also remove the old passwords')
    .option('--force', 'finish even if a proxy or a client still has the old password')
    .option(
      '--files <directory>',
      'an output of init, which gets the new secrets; may be repeated (default: those here)',
      (path: string, before: string[] = []) => [...before, path],
    )
    .option('--dry-run', DRY_RUN)
    .addHelpText(
      'after',
      '\nThe new password is in HOLDFAST_NEW_PASSWORD or on stdin; another one for the sentinels in\n' +
        'HOLDFAST_NEW_SENTINEL_PASSWORD.',
    )
    .action((target, flags) =>
      run(async () => (await import('./rotate-password.ts')).rotatePassword(target, flags)),
    )
  addTargetFlags(command)
}

function addUser(user: Command): void {
  const load = () => import('../jobs/settings/user.ts')
  tool(user, 'list', 'show the users, and where the servers differ', LISTED)
    .option('--json', 'print JSON')
    .action(flags => run(async () => (await load()).listUsers(flags)))
  tool(user, 'set', 'create or change a user', CHANGED)
    .argument('<name>', 'the user; flags come before it')
    .argument('[rules...]', "as for ACL SETUSER: on '~shop:*' +@all -@dangerous")
    .passThroughOptions()
    .option('--password-stdin', 'add the password that is on stdin')
    .addOption(
      new Option('--generate-password', 'add a random password, and print it').conflicts('passwordStdin'),
    )
    .option('--force', FORCE)
    .option('--dry-run', DRY_RUN)
    .action((name, rules, flags) => run(async () => (await load()).setUser(name, rules, flags)))
  tool(user, 'delete', 'delete a user, and close its connections', CHANGED)
    .argument('<name>', 'the user')
    .option('--force', FORCE)
    .option('--dry-run', DRY_RUN)
    .action((name, flags) => run(async () => (await load()).deleteUser(name, flags)))
  user.commands.forEach(addTargetFlags)
}

function addConfig(config: Command): void {
  const load = () => import('../jobs/settings/config.ts')
  tool(config, 'get', 'show directives, and where the servers differ', LISTED)
    .alias('list')
    .argument('[pattern]', 'a name or a glob (default: those on which the servers must agree)')
    .option('--json', 'print JSON')
    .action((pattern, flags) => run(async () => (await load()).getConfig(pattern, flags)))
  tool(config, 'set', 'change directives', CHANGED)
    .argument('<pairs...>', 'directives, each followed by its value')
    .option('--each', "also take directives that are each server's own")
    .option('--force', FORCE)
    .option('--dry-run', DRY_RUN)
    .action((words, flags) => run(async () => (await load()).setConfig(words, flags)))
  config.commands.forEach(addTargetFlags)
}
