/*
 * `make bench`: compares Holdfast with its peers, and prints Markdown. Verdicts do not change the exit code:
 * it is 1 if a row of the comparison, the sweep or the URL could not be measured, and 2 for a wrong command
 * line, or if `--write` lacks a row.
 *
 * Servers and load share the cores of this machine, without pinning. So on two cores, the requests per second
 * are those of a server with one core and a client with the other; the CPU time per request varies less.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { backups } from './backups.ts'
import { cluster } from './cluster.ts'
import { collections } from './collections.ts'
import { compaction } from './compaction.ts'
import { failover } from './failover.ts'
import { firstMinute } from './first-minute.ts'
import { fullText } from './full-text.ts'
import { gc } from './gc.ts'
import { handover } from './handover.ts'
import { memory } from './memory.ts'
import { openLoad } from './open-load.ts'
import { type Comparison, type Options, type Part, readOptions } from './options.ts'
import { demandPageRows, pageTable, withReport } from './page.ts'
import { proxy } from './proxy.ts'
import { report } from './report.ts'
import { saving } from './saving.ts'
import { scraping } from './scraping.ts'
import { search } from './search.ts'
import { shardClients } from './shard-clients.ts'
import { shards } from './shards.ts'
import { slicing } from './slicing.ts'
import { stall } from './stall.ts'
import { storm } from './storm.ts'
import { sweepReport } from './sweep/report.ts'
import { type Sweep, sweep } from './sweep/sweep.ts'
import { markdown, type Row } from './table.ts'
import { throughput } from './throughput.ts'
import { turn } from './turn/turn.ts'
import { atUrl, type UrlOptions } from './url/url.ts'
import { valueSizes } from './value-sizes.ts'
import { vectorSets } from './vector-sets.ts'

const measures: Record<Part, (options: Options) => Promise<Row[]>> = {
  cluster,
  memory,
  'value-sizes': valueSizes,
  compaction,
  collections,
  'vector-sets': vectorSets,
  gc,
  stall,
  slicing,
  saving,
  backups,
  scraping,
  storm,
  search,
  'full-text': fullText,
  'open-load': openLoad,
  'first-minute': firstMinute,
  failover,
  handover,
  proxy,
  shards,
  'shard-clients': shardClients,
}

async function compare(comparison: Comparison): Promise<void> {
  const { rounds, keys, against, write } = comparison
  if (write) demandPageRows(comparison.rows)
  const args = process.argv.slice(2).filter(word => word !== '--write')
  const origin =
    `\`make bench${args.length === 0 ? '' : ` ARGS="${args.join(' ')}"`}\`: ${rounds} rounds, ` +
    `${keys.toLocaleString('en')} keys, Node ${process.versions.node}.\n${availableParallelism()} cores of ` +
    `${cpus()[0]?.model}, with a load average of ${loadavg()[0]!.toFixed(1)} at the start.`
  const results = await throughput(comparison)
  console.log(`${origin}\n\n${report(results, against !== undefined)}\n`)
  const page = join(import.meta.dirname, '../../docs/performance.md')
  if (write) writeFileSync(page, withReport(readFileSync(page, 'utf8'), `${origin}\n\n${pageTable(results)}`))
  if (results.some(({ failure }) => failure !== undefined)) process.exitCode = 1
}

async function runSweep(options: Sweep): Promise<void> {
  const results = await sweep(options)
  console.log(
    `CPU time per request, ${options.rounds} rounds, ${cpus()[0]?.model}\n\n${sweepReport(results)}\n`,
  )
  if (results.some(({ failure }) => failure !== undefined)) process.exitCode = 1
}

async function runUrl(options: UrlOptions): Promise<void> {
  const { report, failures } = await atUrl(options)
  const machine = `${availableParallelism()} cores of ${cpus()[0]?.model}`
  console.log(`At the URL, ${options.rounds} rounds, ${machine}\n\n${report}\n\n${failures.join('\n')}`)
  if (failures.length > 0) process.exitCode = 1
}

async function runParts(options: Options): Promise<void> {
  const rows: Row[] = []
  for (const part of options.only) {
    console.error(`measuring ${part} ...`)
    try {
      rows.push(...(await measures[part](options)))
    } catch (error) {
      const why = (error as Error).message.split('\n')[0] ?? ''
      rows.push({
        what: `${part} could not be measured: ${why}`,
        redis: '',
        holdfast: '',
        target: '',
        met: false,
      })
      console.error((error as Error).message)
    }
  }
  const kind = options.quick ? 'quick look' : 'measurement'
  console.log(
    `Holdfast beside redis-server, ${kind}, ${availableParallelism()} cores, ${options.rounds} rounds\n`,
  )
  console.log(markdown(rows))
}

try {
  const options = readOptions(process.argv.slice(2))
  if (options.comparison.rows.length > 0) await compare(options.comparison)
  if (options.sweep.suites.length > 0) await runSweep(options.sweep)
  if (options.url.rows.length > 0) await runUrl(options.url)
  if (options.only.length > 0) await runParts(options)
  if (options.turn !== null) console.log(`For one request of a lone client\n\n${await turn(options.turn)}\n`)
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 2
}
// Exiting drops what a pipe has not taken yet.
process.stdout.write('', () => process.exit())
