/* `holdfast site`, as a subcommand. */
import type { Command } from 'commander'
import { addTargetFlags, collect } from '../../core/flags/flags.ts'
import { run, tool } from '../../core/flags/subcommand.ts'
import { addJobFlags } from '../../core/operation/flags.ts'
import type { Verb } from './command.ts'

export function addSite(program: Command): void {
  const summary = 'keep a standby in a second site, switch to it, and come back'
  const site = tool(
    program,
    'site',
    summary,
    '0 done, 1 refused or not finished, 2 status has found problems',
  )
    .enablePositionalOptions()
    .helpOption('--help')
  const verb = (name: Verb, description: string): Command => {
    const command = site.command(name, { isDefault: name === 'status' }).description(description)
    return command.action(() =>
      run(async () => (await import('./command.ts')).site(name, command.args[0], command.opts())),
    )
  }
  const change = (name: Verb, description: string): Command => addJobFlags(verb(name, description))
  verb('status', 'show both sites, their roles and the lag (the default)').option('--json', 'print JSON')
  change('follow', 'make the target, an empty deployment, the standby of another').argument(
    '<active>',
    'the sentinels of the other, or its directory of "holdfast up"',
  )
  change('switch', 'make the target the active site, and the other its standby; nothing is lost')
    .option('--force', 'also if the target has other users, or its state would be critical')
    .option('--ignore-clocks', "also if the target's clocks differ from the primary's")
  change('promote', 'make the target the active site when the other is gone; the last writes may be lost')
    .option('--force', 'do it; without this flag it only says what would be lost')
    .option('--minority', "also if most of the target's voters are gone for good")
  change('rejoin', 'make the target the standby, after the other site was promoted')
  change('detach', 'let the target, the active site, give up its standby for good').option(
    '--force',
    'also if the standby still follows, or may have been promoted',
  )
  site
    .command('lost')
    .description('print the writes that a forced promotion has lost, or replay them')
    .argument('<file>', 'as a server has kept it or as it was printed, or - for stdin')
    .option(
      '--replay',
      'apply each once, except to keys that have changed since; exit code 2 if some are left',
    )
    .option('--dry-run', 'list the keys that have changed, and write nothing')
    .option('--overwrite <pattern>', 'also to the changed keys that match; may be repeated', collect)
    .option('--split', 'also the rest of a transaction that has a changed key')
    .option('--skip <commands>', 'leave these out, such as DEL,UNLINK')
    .option('--start-over', 'also if the progress of an earlier replay is gone')
    .option('--force', 'also replay flushes, and changes of users and settings')
    .action((file, flags) => run(async () => (await import('./lost.ts')).lost(file, flags)))
  for (const command of site.commands) addTargetFlags(command)
}
