/** The subcommand `holdfast import` and its flags. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { Mistake } from '../core/errors/mistake.ts'
import { addTargetFlags, bytes, wholeNumber } from '../core/flags/flags.ts'
import { run, tool } from '../core/flags/subcommand.ts'
import { METHODS } from '../jobs/import/flags.ts'

const SOURCE_HELP = `
The source is named like a target. Its login is in its URL, or in HOLDFAST_SOURCE_USER,
HOLDFAST_SOURCE_PASSWORD and HOLDFAST_SOURCE_SENTINEL_PASSWORD. A URL with /db selects that database.`

function positive(read: (text: string) => number): (text: string) => number {
  return text => {
    if (read(text) > 0) return read(text)
    throw new InvalidArgumentError('It must be above 0.')
  }
}

export function addImport(program: Command): void {
  const summary =
    'copy the data of a running Redis, Valkey or Holdfast, also a managed one, and compare both sides'
  const command = tool(program, 'import', summary, '0 both sides are equal, 2 they are not, 1 it has stopped')
    .argument('<source>', 'a server, its sentinels, or a node of a cluster; it is only read')
    .argument('[target]', 'the proxy, a primary, its sentinels, or a node of a cluster')
    .option('--follow', 'keep copying changes until Ctrl-C or SIGTERM, and compare then')
    .addOption(new Option('--replace', 'delete what only the target has').conflicts('merge'))
    .option('--merge', 'keep what only the target has; overwrite what has the same name')
    .option('--unlocked', 'accept a target that cannot refuse other writers, such as Redis; stop those first')
    .option('--dry-run', 'say what would be copied and what would not, and change nothing')
    .option('--no-users', "from Holdfast: leave the target's users and settings as they are")
    .addOption(new Option('--method <method>', 'the first way to try').choices(METHODS))
    .option('--rate <keys>', 'the most keys a second', positive(wholeNumber))
    .option('--bandwidth <size>', 'the most bytes a second from the source', positive(bytes))
    .option('-q, --quiet', 'print only warnings, errors and differences')
    .optionsGroup('Source:')
    .option('--source-cacert <file>', "the CA that signed the source's certificates")
    .option('--source-cert <file>', 'a client certificate')
    .option('--source-key <file>', 'its private key')
    .option('--source-sni <name>', 'the name to ask for, and to expect in the certificate')
    .option('--source-insecure', 'accept any certificate')
    .addOption(new Option('--source-password <password>').hideHelp())
    .on('option:source-password', () => {
      throw new Mistake("Give the source's password in HOLDFAST_SOURCE_PASSWORD or in its URL.")
    })
    .action((source, target, flags) =>
      run(async () => (await import('../jobs/import/import.ts')).importData(source, target, flags)),
    )
  addTargetFlags(command).addHelpText('after', SOURCE_HELP)
}
