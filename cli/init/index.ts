/* `holdfast init`, as a subcommand. */
import { type Command, Option } from 'commander'
import { wholeNumber } from '../core/flags/flags.ts'
import { run, tool } from '../core/flags/subcommand.ts'
import { SENTINEL_PORT, SERVER_PORT } from '../core/io/address.ts'
import { shell } from '../core/io/ports.ts'
import { print } from '../core/output/output.ts'
import type { InitFlags } from './plan.ts'

export function addInit(program: Command): void {
  const collect = (value: string, before: string[] = []) => [...before, value]
  tool(
    program,
    'init',
    'write the configuration, secrets and systemd units of three hosts or more',
    '0, or 1 on failure',
  )
    .requiredOption(
      '--hosts <a,b,c>',
      'their names or IP addresses, as they and the clients reach them',
      collect,
    )
    .option('--zones <x,y,z>', 'the zone of each host, so that writes need not wait for the disks', collect)
    .option('-o, --output <directory>', 'where to write', 'holdfast-hosts')
    .option('--shards <number>', 'a cluster with three servers a shard, instead of sentinels', wholeNumber)
    .option('--grow-from <directory>', 'with --shards: move the deployment that init has written there')
    .option('--tls', 'TLS on all ports, with certificates of a new CA; needs openssl')
    .option(
      '-p, --port <port>',
      `the first server's port on each host (default: ${SERVER_PORT})`,
      wholeNumber,
    )
    .option('-s, --sentinel-port <port>', `the sentinels' port (default: ${SENTINEL_PORT})`, wholeNumber)
    .option(
      '--proxy-port <port>',
      "the proxies' port; 0 for none (default: 10000 above --port; 9999 above for a new cluster)",
      wholeNumber,
    )
    .option('--name <name>', "the primary's name among the sentinels (default: mymaster)")
    .option('-a, --password <password>', 'instead of a random one (HOLDFAST_PASSWORD)')
    .option('--quorum-writes <mode>', 'durable, receipt, fsync, optional or no (default: durable)')
    .option('--cache', 'a cache: it evicts, has no data files, and comes back by itself after any loss')
    .option('--standby-of <directory>', 'a standby site for the deployment that init has written there')
    .option('--maxmemory <size>', 'of each server, such as 4gb (default: by the host; 256mb for a cache)')
    .option(
      '--set <directive>',
      'a line for every server, such as "appendfsync always"; may be repeated',
      collect,
    )
    .option('--program <path>', 'the holdfast command on the hosts, unless in /usr/local/bin or /usr/bin')
    .option('--renew', 'only make new keys and certificates in the directory of an earlier run')
    .addOption(new Option('--new-ca', 'with --renew: also a new CA').conflicts(['finish', 'standbyOf']))
    .option('--finish', 'with --renew: end the old CA, when all hosts and clients have the new one')
    .option('--force', 'replace configuration files and units that differ; secrets stay')
    .option('--drop', 'with --force or --grow-from: also if they lose TLS, backups, users or limits')
    .action((flags: InitFlags) =>
      run(async () => {
        const password = flags.password ?? (shell().env.HOLDFAST_PASSWORD || undefined)
        const work = flags.renew ? (await import('./renew.ts')).renew : (await import('./init.ts')).init
        print(...work({ ...flags, password }))
      }),
    )
}
