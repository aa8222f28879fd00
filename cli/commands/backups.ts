/* `holdfast backups` and its subcommands. */
import type { Command } from 'commander'
import { addTargetFlags } from '../core/flags/flags.ts'
import { run, tool } from '../core/flags/subcommand.ts'
import { addMatchFlag, addMomentFlags, addStoreFlags } from '../jobs/backups/flags.ts'

const TARGET = 'a server, its sentinels, or a node of a cluster; not needed with --from'

export function addBackups(program: Command): void {
  const commands = () => import('../jobs/backups/commands.ts')
  const backups = program
    .command('backups')
    .description('list, verify or export what the servers have archived, or save a snapshot')
    .helpOption('--help')
  const list = backups
    .command('list', { isDefault: true })
    .description('show the times that can be restored, the flushes and the restores (the default)')
    .addHelpText('afterAll', '\nExit code: 0 listed, 2 a segment is missing, 1 otherwise.')
    .argument('[target]', TARGET)
    .option('--json', 'print JSON, with all snapshots, flushes and restores')
    .action((target, flags) => run(async () => (await commands()).list(target, flags)))
  const verify = tool(
    backups,
    'verify',
    'load a moment, by default the latest, and change nothing',
    '0 it can be restored and archiving works, 1 otherwise',
  )
    .argument('[target]', TARGET)
    .option('-q, --quiet', 'print only errors')
    .action((target, flags) => run(async () => (await commands()).verify(target, flags)))
  const exporting = tool(
    backups,
    'export',
    'write a moment, by default the latest, as one RDB file',
    '0 the file is complete and on disk, 1 otherwise',
  )
    .argument('<file>', 'the file to write')
    .argument('[target]', TARGET)
    .option('-f, --force', 'overwrite the file if it exists')
    .option('-q, --quiet', 'print only errors')
    .action((file, target, flags) => run(async () => (await commands()).exportTo(file, target, flags)))
  for (const each of [addStoreFlags(list), addMomentFlags(verify), addMomentFlags(addMatchFlag(exporting))])
    addTargetFlags(each)
  addSave(backups)
}

function addSave(backups: Command): void {
  const summary = 'save a snapshot of a running server, or of each shard of a cluster, as an RDB file'
  const command = tool(backups, 'save', summary, '0 the file is complete and on disk, 1 otherwise')
    .argument('<file>', 'the file to write; - for stdout')
    .argument('[target]', 'a server, sentinels for their primary, or a node of a cluster')
    .option('--replica', 'take it from a replica')
    .option('--one-shard', 'of a cluster, save only the shard of the node that is named')
    .option('--uncommitted', 'with quorum writes, include writes that no majority has confirmed')
    .option('-f, --force', 'overwrite the file if it exists')
    .option('-q, --quiet', 'print only errors')
    .action((file, target, flags) =>
      run(async () => (await import('../jobs/backups/backup.ts')).backup(file, target, flags)),
    )
  addTargetFlags(command)
}
