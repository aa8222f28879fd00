/* `holdfast up` and `holdfast down`, as subcommands. */

import { type Command, Option } from 'commander'
import { collect, wholeNumber } from '../core/flags/flags.ts'
import { USUAL } from '../core/local/wording.ts'
import type { Given } from './given.ts'

/** Commander turns `--no-password` into `password: false`. */
type Options = Omit<Given, 'password'> & { readonly password?: string | false; readonly fromMake?: boolean }

export function addAppliance(program: Command): void {
  const declare = (name: string, description: string) =>
    program
      .command(name)
      .description(description)
      .option(
        '-d, --data <directory>',
        'where the appliance keeps its configuration, data and logs',
        USUAL.data,
      )
      .addOption(
        new Option('--from-make', 'give hints as make commands, and stop when make exits').hideHelp(),
      )
  const wordsOf = ({ fromMake }: Options) => (fromMake ? 'make' : 'holdfast')
  const firstOf = (what: string, port: number) =>
    `the first of the ${what}' ports (default: that of the last run, else ${port})`

  declare(
    'up',
    'run a primary, two replicas, three sentinels and a proxy on loopback, or a cluster and a proxy',
  )
    .option('-p, --port <port>', firstOf('servers', USUAL.port))
    .option('-s, --sentinel-port <port>', firstOf('sentinels', USUAL.sentinelPort))
    .option(
      '--proxy-port <port>',
      "the proxy's port; 0 for none (default: as in the last run, else 10000 above --port; " +
        '9999 above for a new cluster)',
    )
    .option(
      '--shards <number>',
      'run a cluster of so many shards, with three servers each; the data moves there (default: as it is)',
    )
    .option(
      '--watch <seconds>',
      'how long to watch the applications before a move from sentinels to shards (default: 60)',
      wholeNumber,
    )
    .option(
      '--bus-port <port>',
      "the first of a cluster's bus ports (default: as in the last run, else 10000 above --port)",
    )
    .option(
      '--quorum-writes <mode>',
      'durable, receipt, fsync, optional or no (default: that of the last run, else durable)',
    )
    .option('--cache', 'a new appliance is a cache: it evicts, has no data files, and restarts empty')
    .option('--accept-loss', 'go on with the data that is left after a power failure')
    .option('--standby-of <directory>', 'a new appliance is the standby of the one that runs there')
    .option('--maxmemory <bytes>', 'the limit of each server, such as 2gb')
    .option('--set <directive=value>', 'any directive for all servers; may be repeated', collect)
    .option(
      '--force',
      'take a harmful directive, apply repeated flags again, or move to shards whatever the watch finds',
    )
    .option('--tls', 'a new appliance speaks only TLS, with a certificate that it makes')
    .option('--cert <file>', 'the same with this certificate')
    .option('--key <file>', 'its private key')
    .option('--cacert <file>', 'the CA that has signed it')
    .option('-a, --password <password>', 'that of a new appliance (HOLDFAST_PASSWORD; default: a random one)')
    .option('--no-password', 'a new appliance has none, so every user of this machine can use it')
    .option('--sentinel-password <password>', 'another one for its sentinels (HOLDFAST_SENTINEL_PASSWORD)')
    .option('--set-password', 'give these passwords to an existing appliance, or a random one if it has none')
    .option('--user <user>', 'set no password: log in to the servers as this user (HOLDFAST_USER)')
    .option('--sentinel-user <user>', 'the same for the sentinels (HOLDFAST_SENTINEL_USER)')
    .action(async ({ password, ...rest }: Options) => {
      const login = password === false ? { noPassword: true } : password === undefined ? {} : { password }
      await (await import('./up.ts')).up({ ...rest, ...login }, wordsOf(rest))
    })
  declare('url', 'print the URL of the appliance that "holdfast up" runs, with its password')
    .option('--only-password', 'print only the password')
    .option('--dashboard', 'print the link to the dashboard, with its token')
    .action(async (options: Options) => (await import('./url.ts')).url(options))
  declare('down', 'stop the appliance that "holdfast up" runs').action(async (options: Options) =>
    (await import('./down.ts')).down(options.data, wordsOf(options)),
  )
}
