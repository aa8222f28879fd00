// The part `proxy` of the lab. It prints its tables, and returns its complaints.
import { markdownTable, median } from '../../benchmark/table.ts'
import type { faults } from '../faults.ts'
import type { Options } from '../options.ts'
import { whole } from '../report.ts'
import { Sandbox } from '../sandbox.ts'
import { type Account, applicationNames } from './applications.ts'

/** How much longer than down-after a partition may stop the writes. */
const allowanceMs = 300

/** By the kind of fault: for each such fault, the pause of each application. */
type Pauses = Map<string, number[][]>

export async function runProxy(options: Options, directory: string, step: () => void): Promise<string[]> {
  const { kinds, counts, deployment, downAfterMs, directives } = options
  const pauses: Pauses = new Map()
  const complaints: string[] = []
  await using sandbox = new Sandbox()
  await sandbox.call('startProxy', { directory, downAfterMs, directives }, deployment)
  let [n, misses] = [0, 0]
  while (n < counts.get('quorum')! && complaints.length === 0) {
    const kind = kinds[n % kinds.length] as keyof typeof faults
    try {
      const { pausesMs, isMiss } = await sandbox.call('runFaultBehindProxy', kind)
      if (isMiss && ++misses > 20 + 3 * n)
        throw new Error('too few faults strike before their move has ended')
      if (isMiss) continue
      pauses.set(kind, [...(pauses.get(kind) ?? []), pausesMs])
      n++
      step()
    } catch (error) {
      complaints.push(`Fault ${n + 1}, ${kind}: ${(error as Error).message}`)
    }
  }
  console.log(
    `\nWrites stopped, in ms (median / most), with down-after ${downAfterMs} ms\n\n${pauseTable(pauses, applicationNames[deployment])}`,
  )
  if (deployment === 'cluster')
    console.log(`\n${n} faults struck during a move, and ${misses} more just after one.`)
  const boundMs = downAfterMs + allowanceMs
  const partitions = pauses.get('partition') ?? []
  const late = partitions.filter(each => Math.max(...each) > boundMs).length
  if (late > 0 && deployment === 'sentinels')
    complaints.push(`${late} of ${partitions.length} partitions stopped writes for more than ${boundMs} ms`)
  try {
    const { accounts, counters, moves } = await sandbox.call('finishProxy')
    if (moves !== '') console.log(moves)
    console.log(`\n${accountTable(accounts)}\n`)
    for (const [at, text] of counters.entries()) console.log(`Proxy ${at + 1}: ${text}`)
    return [...complaints, ...accounts.flatMap(complaintsOf)]
  } catch (error) {
    return [...complaints, `The jobs could not be checked: ${(error as Error).message}`]
  }
}

function pauseTable(pauses: Pauses, names: readonly string[]): string {
  const cell = (ms: number[]) => `${whole(median(ms))} / ${whole(Math.max(...ms))}`
  const rows = [...pauses].map(([kind, all]) => [
    kind,
    whole(all.length),
    ...names.map((_, at) => cell(all.map(each => each[at]!))),
  ])
  return markdownTable(['fault', 'times', ...names], rows)
}

function harmOf({ errors, reconnects, miscounted, lost, repeated }: Account): Record<string, number> {
  return { errors: errors.length, reconnects, miscounted, lost, repeated }
}

function accountTable(accounts: readonly Account[]): string {
  const rows = accounts.map(each => [each.name, ...[each.jobs, ...Object.values(harmOf(each))].map(whole)])
  return markdownTable(['application', 'jobs', ...Object.keys(harmOf(accounts[0]!))], rows)
}

export function complaintsOf(account: Account): string[] {
  const counts = Object.entries(harmOf(account)).flatMap(([what, n]) => (n > 0 ? `${n} ${what}` : []))
  return [...counts, ...account.errors.slice(0, 1)].map(text => `${account.name}: ${text}`)
}
