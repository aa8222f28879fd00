/*
 * `make peer-tests [UNITS="unit/multi integration/aof sentinel/05-manual"]`: runs Valkey's own tests with
 * dist/. They find cases that our tests do not cover, but some expect behaviour that differs here on purpose:
 * those are listed with their reasons in peer-differences.ts. The exit code is 1 when others fail.
 * `AT=url` runs the units about clients at the URL of an appliance with quorum writes, without the tests that
 * need a server of their own.
 * `VERBOSE=1` prints what the tests say. Needs apt-get, tclsh, xz and Debian's redis-tools.
 */
import { spawn } from 'node:child_process'
import { globSync } from 'node:fs'
import { startAppliance } from '../../cli/library/index.ts'
import { differences, skipped } from './peer-differences.ts'
import { chooseCli, peerSources } from './peer-sources.ts'

const UNIT_MAX_MS = 1_200_000
const BASE_PORT = '25000'
/** The tests about clients, one server and its files, replication, sentinels, and clusters. */
const UNITS = `
  unit/type/string unit/type/incr unit/type/list unit/type/hash unit/type/set unit/type/zset unit/type/stream
  unit/type/stream-cgroups unit/keyspace unit/expire unit/scan unit/sort unit/bitops unit/bitfield unit/geo
  unit/hyperloglog unit/introspection unit/introspection-2 unit/commandlog unit/slowlog unit/info
  unit/info-command unit/networking unit/limits unit/querybuf unit/acl unit/acl-v2 unit/auth unit/pubsub
  unit/pubsubshard unit/multi unit/lazyfree unit/dump unit/quit unit/protocol unit/latency-monitor unit/pause
  unit/wait unit/functions unit/scripting unit/other unit/maxmemory unit/client-eviction unit/tracking
  unit/aofrw unit/shutdown unit/memefficiency

  integration/replication integration/replication-2 integration/replication-3 integration/replication-4
  integration/replication-psync integration/replication-buffer integration/psync2 integration/psync2-reg
  integration/psync2-pingoff integration/psync2-master-restart integration/block-repl integration/failover
  integration/replica-redirect integration/shutdown integration/aof integration/aof-multi-part
  integration/aof-race integration/rdb integration/convert-ziplist-hash-on-load
  integration/convert-ziplist-zset-on-load integration/convert-zipmap-hash-on-load integration/logging

  sentinel/0 sentinel/1 unit/cluster`

/** Valkey's defaults, which its tests assume; ours are those of Redis. */
const DEFAULTS = ['expire', 'eviction', 'server-del', 'user-del'].flatMap(why => [
  '--config',
  `lazyfree-lazy-${why}`,
  'yes',
])

const isAtUrl = process.env.AT === 'url'
if (!isAtUrl && process.env.AT)
  throw new Error(`AT must be url, or empty for a server, not ${process.env.AT}.`)
const folder = peerSources()
let passed = 0

/** `unit/cluster` stands for all its files. */
function filesOf(unit: string): string[] {
  if (unit !== 'unit/cluster') return [unit]
  return globSync('unit/cluster/*.tcl', { cwd: `${folder}/tests` })
    .map(file => file.slice(0, -'.tcl'.length))
    .sort()
}

/** The output of a test program; after a timeout it is killed, with all processes that it started. */
async function outputOf(script: string, ...args: string[]): Promise<string> {
  const run = spawn('tclsh', [script, ...args], {
    cwd: folder,
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const end = (): void => {
    try {
      process.kill(-run.pid!, 'SIGKILL')
    } catch {
      // None of its processes is running any more.
    }
  }
  const timer = setTimeout(() => {
    console.log(`${script} ${args.join(' ')} took too long`)
    process.exitCode = 1
    end()
  }, UNIT_MAX_MS)
  const interrupted = (): void => {
    end()
    process.exit(130)
  }
  process.once('SIGINT', interrupted)
  run.once('exit', end)
  let text = ''
  for await (const piece of run.stdout.setEncoding('utf8')) text += piece
  clearTimeout(timer)
  process.off('SIGINT', interrupted)
  // biome-ignore lint/suspicious/noControlCharactersInRegex: colours of a terminal
  return text.replaceAll(/\x1b\[[\d;]*m/g, '')
}

/** The tests of a unit that fail, by name. */
async function failuresOf(unit: string): Promise<string[]> {
  const isCluster = unit.startsWith('unit/cluster/')
  chooseCli(isCluster)
  if (unit.startsWith('sentinel/')) {
    const text = await outputOf('tests/sentinel/run.tcl', '--single', `/${unit.slice('sentinel/'.length)}`)
    passed += text.match(/: OK\b/g)?.length ?? 0
    return [...text.matchAll(/^\d\d:\d\d:\d\d> (.*): FAILED/gm)].map(([, name]) => name!)
  }
  const args = ['--single', unit, '--clients', '1', '--baseport', BASE_PORT, '--timeout', '300', '--durable']
  args.push(...DEFAULTS)
  // These start some 500 servers, and send them few requests.
  if (isCluster) args.push('--config', 'warm-up', 'no')
  for (const name of skipped) args.push('--skiptest', name)
  await using stack = new AsyncDisposableStack()
  if (isAtUrl) {
    const config = { 'enable-debug-command': 'yes', 'enable-protected-configs': 'yes' }
    const appliance = await startAppliance({ password: '', quorumWrites: 'receipt', config })
    stack.defer(() => appliance.stop())
    const { hostname, port } = new URL(appliance.url)
    args.push('--host', hostname, '--port', port, '--tags', '-needs:repl')
  }
  const [details] = (await outputOf('tests/test_helper.tcl', ...args)).split('The End')
  passed += details!.match(/^\[ok\]: /gm)?.length ?? 0
  if (process.env.VERBOSE) console.log(details)
  const failed = [
    ...details!.matchAll(/^\[(?:err|exception)\]: (.*?)(?: in tests\/\S+\.tcl)?$/gm),
    // A test that waits for ever, which ends its unit.
    ...details!.matchAll(/\(IN PROGRESS\) (.*)$/gm),
    // The same between tests.
    ...details!.matchAll(/=> \((SPAWN.* SERVER)\)/gm),
  ]
  return [...new Set(failed.map(([, name]) => name!))]
}

const asked = process.argv.slice(2).flatMap(text => text.split(/\s+/).filter(Boolean))
let failed = 0
const fits = (unit: string): boolean => !isAtUrl || /^unit\/(?!cluster)/.test(unit)
if (!asked.every(fits)) throw new Error('At the URL, only units of unit/ can run, and none of unit/cluster.')
for (const unit of (asked.length > 0 ? asked : UNITS.trim().split(/\s+/).filter(fits)).flatMap(filesOf)) {
  const failures = await failuresOf(unit)
  failed += failures.length
  const unexplained = failures.filter(name => !(name in differences))
  console.log(`${unit}: ${unexplained.length === 0 ? 'as expected' : `${unexplained.length} differences`}`)
  for (const name of unexplained) console.log(`  ${name}`)
  if (unexplained.length > 0) process.exitCode = 1
}
console.log(`${passed} tests passed, ${failed} failed.`)
