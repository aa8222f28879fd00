// The part `soak` of the lab. It prints a row for each fault and a table, and returns its complaints.
import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BACKUPS } from '../../../cli/core/local/layout.ts'
import { now } from '../clock.ts'
import type { Options } from '../options.ts'
import { startTable } from '../recovery/parts.ts'
import { whole } from '../report.ts'
import { Sandbox } from '../sandbox.ts'
import { createCgroup, throttling } from './cpu-limit.ts'
import { soakFaults } from './soak.ts'
import type { Sample } from './usage.ts'
import { figure, floorTable, growthIn } from './verdict.ts'

const sampleMs = 5000
/** A shorter run is still warming up in its second quarter. */
const leastMinutes = 20
/** With fewer steps, a quarter may pass without a rewrite of the append only file. */
const leastSteps = 60_000
const summed = ['memory MiB', 'descriptors', 'disk MiB'] as const

export async function runSoak(options: Options, directory: string): Promise<string[]> {
  const { minutes, rate } = options
  const samples: Sample[] = []
  const complaints = await soak(options, directory, samples)
  if (samples.length >= 4)
    console.log(`\nThe floors of the second, third and last quarter\n\n${floorTable(samples)}`)
  if (complaints.length > 0) return complaints
  const needed = Math.max(leastMinutes, Math.ceil(leastSteps / rate / 60))
  const isJudged = minutes >= needed
  const growth = isJudged ? [...growthIn(samples)] : []
  if (growth.length > 0) return growth
  console.log(
    `\nNo wrong result. ${isJudged ? 'All is flat.' : `Flatness is judged from MINUTES=${needed} on.`}`,
  )
  rmSync(join(directory, 'data', BACKUPS), { recursive: true })
  return []
}

/** Fills `samples`, between the faults. It ends at the first complaint. */
async function soak(options: Options, directory: string, samples: Sample[]): Promise<string[]> {
  const { minutes, faultSeconds, rate, cpuPercent } = options
  const path = join(directory, 'samples.jsonl')
  await using sandbox = new Sandbox()
  let stage = 'The start'
  try {
    const cgroup = cpuPercent > 0 ? createCgroup(cpuPercent) : undefined
    const print = startTable(
      `holdfast up for ${minutes} min, ${whole(rate)} steps a second. Samples: ${path}`,
      ['minute', ...summed, 'cache ms', 'fault         ', 'longest wait ms'],
    )
    await sandbox.call('startSoak', directory, rate, cgroup)
    const began = now()
    const seconds = () => (now() - began) / 1000
    for (let rows = 0; seconds() < 60 * minutes;) {
      await sleep(sampleMs)
      stage = `At ${new Date().toISOString()}`
      const sample = await sandbox.call('sampleSoak')
      samples.push(sample)
      appendFileSync(path, `${JSON.stringify({ seconds: Math.round(seconds()), ...sample })}\n`)
      if (seconds() < (rows + 1) * (faultSeconds || 60)) continue
      const sums = summed.map(measure =>
        Object.values(sample).reduce((sum, each) => sum + (each[measure] ?? 0), 0),
      )
      const cells = [(seconds() / 60).toFixed(1), ...sums.map(whole), figure(sample.cache['median ms']!)]
      const fault = soakFaults[rows++ % soakFaults.length]
      stage += `, ${fault}`
      print([
        ...cells,
        ...(faultSeconds ? [fault, whole(await sandbox.call('strikeSoak', fault))] : ['', '']),
      ])
    }
    stage = 'The end'
    const counts = Object.entries(await sandbox.call('finishSoak'))
    console.log(`\n${counts.map(([what, n]) => `${whole(n)} ${what}`).join(', ')}.`)
    if (cgroup !== undefined) console.log(throttling(cgroup))
    return []
  } catch (error) {
    return [`${stage}: ${(error as Error).message}`]
  }
}
