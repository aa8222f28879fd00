/* Errors and hints name settings and commands as the user types them: to `holdfast`, or to make. */

import { lowerCase, upperCase } from '../../../shared/bytes/ascii.ts'
import { programWords, shellWord } from '../output/hints.ts'

export interface Settings {
  readonly port: number
  readonly sentinelPort: number
  readonly data: string
  /** 0 with sentinels. */
  readonly shards: number
  /** Of a cluster; 0 for 10,000 above `port`. */
  readonly busPort: number
}

export const USUAL: Settings = { port: 6379, sentinelPort: 26379, data: 'data', shards: 0, busPort: 0 }

type Flag = keyof Settings | 'quorumWrites' | 'proxyPort' | 'acceptLoss' | 'cache' | 'setPassword'

/** The program to which the user has typed. */
export type Words = 'holdfast' | 'make'

/** `--bus-port` or `BUS_PORT`. */
export function flagName(words: Words, name: Flag): string {
  const dashed = lowerCase(name.replace(/[A-Z]/g, '-$&'))
  return words === 'make' ? upperCase(dashed.replaceAll('-', '_')) : `--${dashed}`
}

/** `--port 7001` or `PORT=7001`, quoted for a shell; without a value, `--cache` or `CACHE=yes`. */
export function setting(words: Words, name: Flag, value?: string | number): string {
  if (words === 'make') return `${flagName(words, name)}=${shellWord(String(value ?? 'yes'))}`
  return flagName(words, name) + (value === undefined ? '' : ` ${shellWord(String(value))}`)
}

/** The command that starts or stops an appliance, with all settings that differ from the usual ones. */
export function commandFor(words: Words, verb: 'up' | 'down', settings: Settings): string {
  const ofUp =
    settings.shards > 0 ? (['shards', 'port', 'busPort'] as const) : (['port', 'sentinelPort'] as const)
  const names = [...(verb === 'up' ? ofUp : []), 'data'] as const
  const unusual = names.filter(name => settings[name] !== USUAL[name])
  const program = words === 'make' ? 'make' : programWords()
  return [program, verb, ...unusual.map(name => setting(words, name, settings[name]))].join(' ')
}
