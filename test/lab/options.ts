// The lab's command line, which `make lab` fills from its variables.
import { parseArgs } from 'node:util'
import type { Plan } from './campaign.ts'
import { faults } from './faults.ts'
import { systems } from './systems.ts'

export interface Options extends Omit<Plan, 'directory'> {
  /** Rounds of the throughput comparison. */
  rounds: number
  /** Kills of a cluster's primary, for each system. */
  kills: number
  /** Where logs and journals are kept; without it they are kept only after a complaint. */
  logs: string | undefined
}

function integer(variable: string, text: string, least: number, most: number): number {
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text)
  throw new Error(`${variable} needs a whole number from ${least} to ${most}, not '${text}'.`)
}

function oneOf<Name extends string>(variable: string, word: string, table: Record<Name, unknown>): Name {
  if (Object.hasOwn(table, word)) return word as Name
  throw new Error(`${variable} has no '${word}'. Choose from: ${Object.keys(table).join(' ')}.`)
}

/** All of the table, if the text names none. */
function words(text: string | undefined, table: object): string[] {
  return text?.match(/[^\s,]+/g) ?? Object.keys(table)
}

/** An empty value stands for the default, as make passes a variable that is not set. */
export function parseOptions(args: string[]): Options {
  const names = ['systems', 'faults', 'kinds', 'down-after', 'jobs', 'rounds', 'kills', 'logs']
  const options = Object.fromEntries(names.map(name => [name, { type: 'string' as const }]))
  const given = parseArgs({ args, options }).values
  const each = integer('FAULTS', given.faults || '16', 0, 100_000)
  const counts = words(given.systems, systems).map(word => {
    const [name = '', count] = word.split(/:(.*)/)
    const number = count === undefined ? each : integer(`SYSTEMS (${name})`, count, 0, 100_000)
    return [oneOf('SYSTEMS', name, systems), number] as const
  })
  return {
    counts: new Map(counts),
    kinds: words(given.kinds, faults).map(word => oneOf('KINDS', word, faults)),
    downAfterMs: integer('DOWN_AFTER', given['down-after'] || '1000', 100, 30_000),
    jobs: integer('JOBS', given.jobs || '2', 1, 64),
    rounds: integer('ROUNDS', given.rounds || '5', 0, 1000),
    kills: integer('KILLS', given.kills || '9', 0, 1000),
    logs: given.logs || undefined,
  }
}
