/* The operator's tools, as subcommands of `holdfast`. Each is loaded when it runs. */

import { Argument, type Command, InvalidArgumentError, Option } from 'commander'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { KINDS } from '../../shared/journal/entry.ts'
import { addTargetFlags, seconds, unixSeconds, wholeNumber } from '../core/flags/flags.ts'
import { addStatusFlags, run, tool } from '../core/flags/subcommand.ts'
import { addJobFlags } from '../core/operation/flags.ts'
import { WAIT_SECONDS } from '../core/operation/patience.ts'
import { addMatchFlag, addMomentFlags } from '../jobs/backups/flags.ts'
import { addBackups } from './backups.ts'
import { addImport } from './import.ts'
import { addSettings } from './settings.ts'

export function addTools(program: Command): void {
  const tools = [
    addStatus,
    addDoctor,
    addEvents,
    addVerify,
    addFailover,
    addDrill,
    addSettings,
    addQuorumWrites,
    addBackups,
    addRestore,
    addImport,
    addCli,
    addCheck,
  ]
  for (const add of tools) add(program)
}

function addStatus(program: Command): void {
  const summary = 'show the primary, replicas and sentinels, or the shards of a cluster, and what is wrong'
  const command = tool(program, 'status', summary, '0 healthy, 2 problems, 1 nobody could be asked')
    .argument('[target]', 'sentinels, or nodes of a cluster, of Holdfast, Redis or Valkey')
    .action((target, flags) =>
      run(async () => (await import('../jobs/status/status.ts')).status(target, flags)),
    )
  addTargetFlags(addStatusFlags(command))
}

function addDoctor(program: Command): void {
  const summary = 'tell why it is slow: slow commands, big and hot keys, memory and failovers, with remedies'
  const command = tool(
    program,
    'doctor',
    summary,
    '0 at most notes, 2 worse findings, 1 nobody could be asked',
  )
    .argument('[target]', 'sentinels, a server, or a node of a cluster')
    .option('--scan <seconds>', 'the longest time for the scan of the keys', seconds, 10)
    .option('--json', 'print JSON')
    .action((target, flags) =>
      run(async () => (await import('../jobs/status/doctor.ts')).doctor(target, flags)),
    )
  addTargetFlags(command)
}

function addEvents(program: Command): void {
  const summary = 'show what has happened and who did it: failovers, conditions, changes and flushes'
  const command = tool(program, 'events', summary, '0 the journal was read, 1 otherwise')
    .argument('[target]', 'sentinels, a server, the proxy, or a node of a cluster')
    .option('-f, --follow', 'go on with new events until interrupted')
    .option('--since <time>', 'only from this moment on, such as 14:30 or "2h ago"')
    .addOption(new Option('--kind <kind>', 'only events of this kind').choices(KINDS))
    .option('--json', 'print JSON; with --follow one line for each event')
    .option('--test', 'have a server send a test to the webhook, and wait for the result')
    .action((target, flags) =>
      run(async () => (await import('../jobs/status/events.ts')).events(target, flags)),
    )
  addTargetFlags(command)
}

function addVerify(program: Command): void {
  const summary = 'compare the data of the primary and its replicas while they serve, and repair it'
  const command = tool(program, 'verify', summary, '0 all are equal, 2 they differ, 1 not all were compared')
    .argument('[target]', 'sentinels, a server, the proxy, or a node of a cluster')
    .option('--repair', 'give a member that differs the data of the majority, by a full sync')
    .option('--wait <seconds>', 'the longest time for each shard', seconds, 3600)
    .option('--json', 'print JSON')
    .action((target, flags) =>
      run(async () => (await import('../jobs/verify/verify.ts')).verify(target, flags)),
    )
  addTargetFlags(command)
}

function addFailover(program: Command): void {
  const summary = 'make a replica the primary, without losing writes'
  const command = tool(program, 'failover', summary, '0 there is a new primary, 1 otherwise')
    .argument('[sentinels]', 'the target: one or more sentinels')
    .option('--to <address>', 'the replica to promote')
    .option('--force', 'go on even if writes may be lost, or the replica is in a critical state')
    .option('--ignore-clocks', "promote a replica even if its clock differs from the primary's")
    .option('--coordinated', 'refuse unless the primary itself hands over')
    .addOption(
      new Option(
        '--accept-loss',
        'when writes have stopped for good: go on with the latest data that is left',
      ).conflicts('coordinated'),
    )
    .option('--json', 'print the result as JSON')
    .action((target, flags) =>
      run(async () => (await import('../jobs/failover/failover.ts')).failover(target, flags)),
    )
  addTargetFlags(addJobFlags(command))
}

function addDrill(program: Command): void {
  const summary = 'write like an application through a handover, and report pauses and lost or doubled writes'
  const codes = '0 no write was lost or doubled, 2 some were, 1 the drill was not completed'
  const command = tool(program, 'drill', summary, codes)
    .argument('[target]', 'the URL for applications, sentinels, or a node of a cluster')
    .option('--no-handover', 'only write and read')
    .option('--for <time>', 'write at least this long, as through a fault of your own', seconds)
    .option('--prefix <text>', 'how the names of its keys begin (default: holdfast:drill:)')
    .option('--wait <seconds>', 'how long to go on without progress', seconds, WAIT_SECONDS)
    .option('--json', 'print JSON')
    .action((target, flags) => run(async () => (await import('../jobs/drill/drill.ts')).drill(target, flags)))
  addTargetFlags(command)
}

function addQuorumWrites(program: Command): void {
  const summary = 'switch quorum writes on or off while the deployment serves'
  const codes = '0 done, 2 done but not saved on every server, 1 otherwise'
  const command = tool(program, 'quorum-writes', summary, codes)
    .addArgument(new Argument('<mode>', 'the value of quorum-writes').choices(QUORUM_MODES))
    .argument('[sentinels]', 'the target: one or more sentinels')
    .action((mode, target, flags) =>
      run(async () => (await import('../jobs/failover/switch-mode.ts')).quorumWrites(mode, target, flags)),
    )
  addTargetFlags(addJobFlags(command))
}

function addRestore(program: Command): void {
  const summary = 'load a file, or a moment of the backups, into a running primary or a cluster'
  const command = tool(program, 'restore', summary, '0 everything was restored, 1 otherwise')
    .argument(
      '[file]',
      "an RDB file, also in gzip; a cluster's backup; - for stdin; an append only directory; " +
        'none for continuous backups',
    )
    .argument('[target]', 'a primary, its sentinels, or a node of a cluster')
    .addOption(
      new Option('--replace', 'delete all keys and functions first').conflicts(['merge', 'match', 'onlyDb']),
    )
    .option('--merge', 'keep the keys and functions that the file does not have')
    .option('--only-db <number>', 'only the keys of this database', wholeNumber)
    .option('--with-users', 'also restore the users, and the settings that are safe to take over')
    .option('--dry-run', 'check everything, say what would happen, and change nothing')
    .option(
      '--skip-unsupported',
      'leave out keys of types that Holdfast lacks, and indexes that cannot be built',
    )
    .addOption(
      new Option('--rdb-version-check <how>', 'relaxed tries later versions').choices(['strict', 'relaxed']),
    )
    .option('-q, --quiet', 'print only errors')
    .action((file, target, flags) =>
      run(async () => (await import('../jobs/restore/restore.ts')).restore(file, target, flags)),
    )
  addTargetFlags(addMomentFlags(addMatchFlag(command)))
}

function addCli(program: Command): void {
  const repeats = (text: string) => {
    if (/^(-1|\d{1,15})$/.test(text)) return Number(text)
    throw new InvalidArgumentError('It must be a whole number, or -1.')
  }
  const summary = 'run a command, the commands on stdin, or a prompt, like redis-cli'
  const command = tool(program, 'cli', summary, '0 no reply was an error, 1 otherwise')
    .argument('[command...]', 'a command with its arguments; flags come before it')
    .passThroughOptions()
    .option('-n, --db <number>', 'the database')
    .option('-c, --follow-redirects', 'in a cluster, follow MOVED and ASK, and --scan every shard')
    .option('-2, --resp2', 'speak RESP2 (the default, except with --json)')
    .option('-3, --resp3', 'speak RESP3')
    .option('-x, --stdin-argument', 'read the last argument from stdin')
    .option('-r, --repeat <times>', 'repeat the command; -1 for ever', repeats, 1)
    .option('-i, --interval <seconds>', 'the pause between repetitions', seconds)
    .option('--raw', 'print replies as they are (the default unless stdout is a terminal)')
    .option('--no-raw', 'print replies with types and quotes')
    .option('--csv', 'print replies as CSV')
    .option('--json', 'print replies as JSON')
    .option('--scan', 'list the keys')
    .option('--pattern <pattern>', 'the keys that --scan lists', '*')
    .addOption(new Option('--pipe', 'send stdin as it is, and count the replies').conflicts('scan'))
    // Scripts pass this to redis-cli, to get what is the rule here.
    .addOption(new Option('-e').hideHelp())
    .action((words, flags) => run(async () => (await import('../jobs/prompt/cli.ts')).cli(words, flags)))
  addTargetFlags(command)
}

function addCheck(program: Command): void {
  const summary = 'find damage in a file, or what would not come over in a migration'
  const repair = (flag: string, text: string, ...others: string[]): Option =>
    new Option(flag, `of an append only file: ${text}`).conflicts(['shards', 'json', ...others])
  const command = tool(
    program,
    'check',
    summary,
    '0 nothing was found or it is repaired, 2 something was found, 1 no check or repair was made',
  )
    .argument(
      '[source]',
      'a server or its sentinels; or an RDB file, an append only file, a data directory, a redis.conf, ' +
        'a sentinel.conf or an ACL file',
    )
    .option('--no-keys', "do not scan a server's keys for their types")
    .option('--shards', 'instead, watch the requests, and name those that the URL of shards would refuse')
    .option('--for <time>', 'how long --shards watches, unless Ctrl-C ends it (default: 60s)', seconds)
    .option('--cross-shard-writes', 'with --shards: accept what that directive of the proxy allows')
    .addOption(repair('--fix', 'cut off a damaged end, after asking'))
    .addOption(repair('--accept-edits', 'renew the checksums after you have changed it', 'fix'))
    .addOption(
      repair('--truncate-to-timestamp <time>', 'cut off what came later', 'fix', 'acceptEdits').argParser(
        unixSeconds,
      ),
    )
    .option('--json', 'print JSON')
    .action((source, flags) => run(async () => (await import('../jobs/check/check.ts')).check(source, flags)))
  addTargetFlags(command)
}
