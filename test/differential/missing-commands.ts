/*
 * What COMMAND DOCS of Redis 8.8 or Valkey 9.1 lists and Holdfast lacks, by reason: a command, a
 * `command|subcommand`, or either of them with an option. later-commands.test.ts checks the list against both
 * servers, and docs/compatibility.md against the list.
 */
export const MISSING_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  'not built for cluster mode': [
    'cluster|migration',
    'cluster|setslot TIMEOUT',
    ...'ACK CONF FAIL RDBCHANNEL SNAPSHOT-EOF STREAM-EOF SYNC'
      .split(' ')
      .map(word => `cluster|syncslots ${word}`),
    'clusterscan',
    'trimslots',
  ],
}

/** Commands that accept fewer arguments here than at one of them. */
export const NARROWER_COMMANDS: Readonly<Record<string, string>> = {
  'script|debug': 'there is one engine for scripts',
}
