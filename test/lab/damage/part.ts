// The parts `damage` and `damage-up` of the lab. They print each round as it comes, and end at a complaint.
import { buildSlowDisk } from '../../support/slow-disk.ts'
import type { Options } from '../options.ts'
import { startTable } from '../recovery/parts.ts'
import { whole } from '../report.ts'
import { Sandbox } from '../sandbox.ts'
import { moments } from './rounds.ts'

export async function runDamage(options: Options, directory: string): Promise<string[]> {
  const { deployment, directives, downAfterMs, harms, megabytes, rounds } = options
  const isUp = options.part === 'damage-up'
  await using sandbox = new Sandbox()
  const print = startTable(
    `${isUp ? 'holdfast up' : `Quorum writes, ${deployment}`}: ${whole(megabytes)} MB. Times in ms.`,
    ['round', 'moment    ', 'finds', 'healthy after', 'writes', 'damage'],
  )
  let stage = 'The start'
  try {
    if (isUp) await sandbox.call('startDamageOfUp', directory, megabytes)
    else {
      const settings = { directory, directives, downAfterMs, diskLibrary: buildSlowDisk(directory) }
      await sandbox.call('startDamage', deployment, settings, megabytes)
    }
    for (let number = 0; number < rounds; number++) {
      const harm = harms[number % harms.length]!
      // The supervisor leaves no server down, and a rollback is known only to those that have stayed up.
      const choices = isUp || harm === 'rollback' ? moments.slice(0, 2) : moments
      const moment = choices[((number % harms.length) + Math.floor(number / harms.length)) % choices.length]!
      stage = `Round ${number + 1} (${moment})`
      const round = await sandbox.call('damage', number, harm, moment)
      const figures = [round.finds, round.healedMs, round.acknowledged].map(each => whole(each))
      print([`${number + 1}`, moment, ...figures, round.damage ?? 'none'])
    }
    stage = 'The end'
    await sandbox.call('finishDamage')
  } catch (error) {
    return [`${stage}: ${(error as Error).message}`]
  }
  console.log(
    '\nNo wrong value, no lost write, no false alarm. holdfast status and holdfast verify find no damage.',
  )
  return []
}
