/*
 * `make bench`: compares Holdfast with redis-server in one run, and prints a Markdown table. It only
 * measures: the exit code is 0 whatever the results are.
 *
 * Server and load generator share the cores of this machine, without pinning, for both servers alike. So on
 * two cores, the requests per second are those of a server with one core and a client with the other; the CPU
 * time per request varies less.
 */
import { availableParallelism } from 'node:os'
import { appending } from './appending.ts'
import { cluster } from './cluster.ts'
import { collections } from './collections.ts'
import { compaction } from './compaction.ts'
import { failover } from './failover.ts'
import { firstMinute } from './first-minute.ts'
import { gc } from './gc.ts'
import { handover } from './handover.ts'
import { memory } from './memory.ts'
import { openLoad } from './open-load.ts'
import { type Options, type Part, readOptions } from './options.ts'
import { requestPath } from './request-path.ts'
import { saving } from './saving.ts'
import { scraping } from './scraping.ts'
import { slicing } from './slicing.ts'
import { stall } from './stall.ts'
import { markdown, type Row } from './table.ts'
import { throughput } from './throughput.ts'
import { valueSizes } from './value-sizes.ts'

const measures: Record<Part, (options: Options) => Promise<Row[]>> = {
  throughput,
  'request-path': requestPath,
  cluster,
  appending,
  memory,
  'value-sizes': valueSizes,
  compaction,
  collections,
  gc,
  stall,
  slicing,
  saving,
  scraping,
  'open-load': openLoad,
  'first-minute': firstMinute,
  failover,
  handover,
}

async function run(options: Options): Promise<void> {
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

let options: Options | undefined
try {
  options = readOptions(process.argv.slice(2))
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 2
}
if (options) await run(options)
process.exit()
