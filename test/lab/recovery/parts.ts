// The parts `recovery` and `search` of the lab. They print each row as it comes, and return their complaints.
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { now } from '../clock.ts'
import type { Options } from '../options.ts'
import { whole } from '../report.ts'
import { Sandbox } from '../sandbox.ts'
import { type SystemName, systems } from '../systems.ts'
import { crashNames, type Recovery } from './crashes.ts'
import { keysIn } from './data.ts'
import { writesPerSecond } from './steady-writer.ts'
import { dimensions } from './vector-search.ts'
import { recoveryExcesses, searchExcesses } from './verdict.ts'

/** An "empty" deployment has only some keys for the writer. */
const emptyMegabytes = 2

const ratio = (a: number, b: number | undefined) => (b === undefined ? '' : `${(a / b).toFixed(2)}x`)

/** Prints the head of a Markdown table, and returns a function that prints a row. */
export function startTable(title: string, head: readonly string[]): (cells: readonly string[]) => void {
  const widths = head.map(name => Math.max(name.length, 7))
  const print = (cells: readonly string[]) =>
    console.log(`| ${cells.map((cell, at) => cell.padEnd(widths[at]!)).join(' | ')} |`)
  console.log(`\n${title}\n`)
  print(head)
  print(widths.map(width => '-'.repeat(width)))
  return print
}

const columns: Record<string, (recovery: Recovery, emptyMs: number | undefined) => string> = {
  kill: ({ crash }) => crash,
  'full syncs': ({ fullSyncs }) => whole(fullSyncs),
  load: ({ loadMs }) => whole(loadMs),
  'three copies': ({ threeCopiesMs }) => whole(threeCopiesMs),
  '/ load': ({ threeCopiesMs, loadMs }, emptyMs) => ratio(threeCopiesMs, emptyMs && loadMs),
  'first write': ({ firstWriteMs }) => whole(firstWriteMs),
  'writes stopped': ({ stoppedMs }) => whole(stoppedMs),
  '/ empty': ({ crash, stoppedMs }, emptyMs) => (crash === 'all' ? '' : ratio(stoppedMs, emptyMs)),
  'writes/s': recovery => whole(recovery.writesPerSecond),
  lost: ({ lost }) => (lost === undefined ? '' : whole(lost)),
}

async function* crashesOf(name: SystemName, options: Options, directory: string): AsyncGenerator<string> {
  const system = systems[name]
  await using sandbox = new Sandbox()
  await sandbox.call('startCrashes', name, options.deployment, directory, options.downAfterMs)
  let emptyMs: number | undefined
  for (const megabytes of [emptyMegabytes, options.megabytes]) {
    const [began, keys] = [now(), keysIn(megabytes)]
    await sandbox.call('fill', keys)
    const print = startTable(
      `${system.title}, ${options.deployment}: ${whole(megabytes)} MB in ${whole(keys)} keys (filled in ` +
        `${whole((now() - began) / 1000)} s), ${whole(writesPerSecond)} writes a second. Times in ms.`,
      Object.keys(columns),
    )
    let meanFailoverMs = 0
    for (const crash of crashNames) {
      const recovery = await sandbox.call('crash', crash)
      print(Object.values(columns).map(cell => cell(recovery, emptyMs)))
      if (crash === 'primary' || crash === 'again') meanFailoverMs += recovery.stoppedMs / 2
      const wrong = [...recoveryExcesses(system, recovery, emptyMs)]
      if (wrong.length > 0) yield `${system.title}, ${whole(megabytes)} MB, ${crash}: ${wrong.join('; ')}`
    }
    emptyMs = meanFailoverMs
  }
}

export async function runRecovery(options: Options, parent: string): Promise<string[]> {
  const complaints: string[] = []
  for (const name of options.counts.keys()) {
    const directory = join(parent, `${name}-recovery`)
    mkdirSync(directory)
    try {
      for await (const complaint of crashesOf(name, options, directory)) complaints.push(complaint)
    } catch (error) {
      const text = `${systems[name].title}: ${(error as Error).message}`
      console.error(text)
      if (systems[name].maker === 'holdfast') complaints.push(text)
    }
    if (options.logs === undefined) removeData(directory)
  }
  return complaints
}

/** The logs lie beside the directories, which have gigabytes. */
function removeData(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) rmSync(join(directory, entry.name), { recursive: true, maxRetries: 10 })
  }
}

export async function runSearch({ vectors }: Options, directory: string): Promise<string[]> {
  await using sandbox = new Sandbox()
  const print = startTable(
    `One server with ${whole(vectors)} vectors of ${dimensions} dimensions. Times in ms from its start.`,
    ['append only file', 'loaded', 'first search', '/ loaded'],
  )
  await sandbox.call('startSearch', directory, vectors)
  const complaints: string[] = []
  for (const file of ['as written', 'rewritten']) {
    const restart = await sandbox.call('restartSearch', file === 'rewritten')
    const { loadedMs, searchedMs } = restart
    print([file, whole(loadedMs), whole(searchedMs), ratio(searchedMs, loadedMs)])
    complaints.push(...searchExcesses(restart).map(text => `Vectors, ${file}: ${text}`))
  }
  return complaints
}
