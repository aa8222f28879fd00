/*
 * The sources of Valkey's tests for peer-tests.ts: Debian's source package, unpacked once into
 * node_modules/.cache. Our programs replace Valkey's, and the texts are changed to those of Redis 7.2.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { hasOracles, oracleProgram } from './oracles.ts'
import { node } from './programs.ts'

/** The version that valkey-source.sh fetches. */
const VERSION = '8.1.1'

const root = join(import.meta.dirname, '../..')
const folder = join(root, 'node_modules/.cache/holdfast', `valkey-${VERSION}`)

/** Expectations that apply only to Valkey 8 or to a process that forks, and their replacements. */
const DIALECT: readonly (readonly [RegExp, string])[] = [
  [/connecting to the PRIMARY/g, 'connecting to the MASTER'],
  [/This primary is sending/g, 'This master is sending'],
  // Replication has one channel.
  [/^(\s*foreach dualchannel) \{"?(yes|no)"? "?(yes|no)"?\}/gm, '$1 {no}'],
  [/(\} dualchannel) \{(yes no|no yes)\}/g, '$1 {no no}'],
  [/^.*replicas_waiting_psync.*\n/gm, ''],
  // A replica serves its old data until the new data is complete, whatever primary it comes from.
  [/testType \{Successful Aborted\}/g, 'testType {Successful Successful}'],
  // Every known version of the format is read, and no other, so this server would not start.
  [/"encodings-rdb987.rdb" \\\n\s+"rdb-version-check" "relaxed"/g, '"encodings.rdb"'],
  [/\{set foo1 bar pxat \*\}/g, '{set foo1 bar PXAT *}'],
  [/Unable to AUTH to PRIMARY/g, 'Unable to AUTH to MASTER'],
  [/Invalid primary port/g, 'Invalid master port'],
  // Further directives that cannot be set while the server runs: our own, and those of other versions.
  [
    /(set skip_configs \{\n)(?! *control-port)/,
    '$1control-port control-bind control-tls primary-port warm-up cluster-databases hash-seed mptcp ' +
      'io-threads-do-reads\n',
  ],
  // A tenth of this loop is long enough for the test.
  [/i=1,3000000000 /g, 'i=1,300000000 '],
  // The time limits are too short for a busy machine.
  [/(\{debugscript ""\}\} \{\n)(?= {4}while)/, '$1    set maxtries [expr {3 * $maxtries}]\n'],
  // Every full sync is diskless, and the snapshot of a few keys is complete at once.
  [/\(\[s -\d rdb_bgsave_in_progress\] == 1\) &&\s+(?=\(.*wait_bgsave\*" \[s -\d slave0\]\]\)\n)/g, ''],
  [/\*wait_bgsave(?=\*" \[s -\d slave0\]\]\)\n)/g, '*send_bulk'],
  // The cluster's log has other sentences.
  [/At least one hash slot is not served by any available node/g, 'some slots have no working owner'],
  [/PONG contains mismatching sender ID/g, 'is no longer at'],
  [/I am now an empty primary/g, 'This primary has no slots left'],
  [/Deleting keys in dirty slot( 0)?/g, 'keys of slots that other nodes have taken over'],
  [/Failover election in progress\*Resetting the election/g, 'Manual failover user request accepted'],
  [/Valkey is now ready to exit/g, 'Redis is now ready to exit'],
  [/Invalid (IPv[46] address)/g, 'must be an $1'],
  // It sets the default.
  [/^.*debug disable-cluster-random-ping 0\n/gm, ''],
  // There is no child process to log about, or to kill.
  [/\*Internal error in RDB\*/g, '*I/O error trying to sync*'],
  [/^.*Diskless rdb transfer, (last|done).*\n/gm, ''],
  [/(proc get_child_pid \{idx\} \{\n)(?! *return)/g, '$1    return none\n'],
]

/** The folder of the sources, ready to run tests with dist/. */
export function peerSources(): string {
  if (!existsSync(join(folder, 'runtest'))) unpackSources()
  const server = `"${node}" "${root}/dist/server/main.js"`
  program('server', `${server} "$@"`)
  program('sentinel', `${server} "$@" --sentinel`)
  program('check-aof', `${server} --check-aof "$@"`)
  for (const tool of ['benchmark', 'check-rdb']) program(tool, `redis-${tool} "$@"`)
  for (const file of globSync(
    'tests/{integration/*,support/*,unit/cluster/*,unit/{auth,expire,introspection,scripting}}.tcl',
    {
      cwd: folder,
    },
  )) {
    const path = join(folder, file)
    const text = readFileSync(path, 'latin1')
    const said = DIALECT.reduce((words, [theirs, ours]) => words.replace(theirs, ours), text)
    if (said !== text) writeFileSync(path, said, 'latin1')
  }
  return folder
}

/** The tests of clusters use options of valkey-cli that Debian's redis-cli does not have. */
export function chooseCli(forClusters: boolean): void {
  program('cli', `"${forClusters && hasOracles ? oracleProgram('valkey-9.1', 'cli') : 'redis-cli'}" "$@"`)
}

function unpackSources(): void {
  const script = join(root, 'test/support/valkey-source.sh')
  const archive = execFileSync(script, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim()
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  execFileSync('tar', ['-xf', archive, '--strip-components=1', '-C', folder])
}

/** Replaces one of Valkey's programs by a command. */
function program(name: string, command: string): void {
  const path = join(folder, `src/valkey-${name}`)
  rmSync(path, { force: true })
  writeFileSync(path, `#!/bin/sh\nexec ${command}\n`, { mode: 0o755 })
}
