// The part `sites` of the lab. It prints its figures as they come, and returns its complaints.
import { median } from '../../benchmark/table.ts'
import type { Options } from '../options.ts'
import { keysIn } from '../recovery/data.ts'
import { whole } from '../report.ts'
import { Sandbox } from '../sandbox.ts'
import { roundTripMs } from './distance.ts'
import { writesPerSecond } from './drill.ts'

const turns = 5
const turnMs = 3000

export async function runSites({ megabytes, rounds }: Options, directory: string): Promise<string[]> {
  await using sandbox = new Sandbox()
  const complaints: string[] = []
  const tell = (what: string, value: number, bound = Number.POSITIVE_INFINITY) => {
    const line = `${what}: ${value < 10 ? value.toFixed(2) : whole(value)}`
    console.log(line)
    if (!(value <= bound)) complaints.push(`${line}, which is above ${bound}.`)
  }
  console.log(
    `Two sites ${roundTripMs} ms apart, ${megabytes} MB, ${whole(writesPerSecond)} writes a second\n`,
  )
  try {
    tell('The first sync, ms', await sandbox.call('startSites', directory, keysIn(megabytes)))
    const [near, far, control] = [[], [], []]
    for (let turn = 0; turn < turns; turn++)
      for (const series of [near, far, control])
        series.push(await sandbox.call('followSite', series === far, turnMs))
    const latency = series => median(series.flatMap(({ waitsMs }) => waitsMs))
    tell('Writes a second', median(far.map(({ rate }) => rate)))
    tell('The greatest lag, ms', Math.max(...far.map(({ lagMs }) => lagMs)), 1000)
    tell('Median latency with the standby close by, ms', latency(near))
    tell('Latency with it far away, as a ratio to that', latency(far) / latency(near), 1.1)
    tell('The control, close by again', latency(control) / latency(near))
    for (let round = 1; round <= rounds; round++)
      tell(`The longest wait in switch ${round}, ms`, await sandbox.call('switchSites'), 2000)
    const { servesMs, lostBatches, rejoinMs } = await sandbox.call('loseSite')
    tell('From the start of "site promote" to a confirmed write, ms', servesMs, 5000)
    tell('Batches that it has lost, all at the end', lostBatches)
    tell('Rejoining, ms', rejoinMs)
  } catch (error) {
    complaints.push((error as Error).message)
  }
  return complaints
}
