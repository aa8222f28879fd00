/**
 * The state file of a sentinel whose configuration file cannot be written: its format, and how the two files
 * are merged.
 *
 * It contains the lines that would be in the configuration file and, as comments, the `sentinel` and `user`
 * lines that the configuration had at that time. So a start can tell which file has changed. For each subject
 * (for example one setting of a master), the saved lines apply if the configuration is unchanged, and the
 * configuration applies if it was edited meanwhile.
 */

import { lowerCase, trimEnd } from '../../shared/bytes/ascii.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { ConfigError, type ConfigPlace } from '../../shared/config/error.ts'
import { trimLine } from '../../shared/config/parse.ts'
import { splitDirective } from '../../shared/config/split-args.ts'
import { stamped } from '../../shared/disk/checked-text.ts'
import { isOfMaster, topicOf } from './rewrite.ts'

export interface StateLine {
  readonly argv: readonly string[]
  readonly place: ConfigPlace
}

export interface SavedState {
  readonly path: string
  /** Number of earlier saves: of two state files, the one with the higher count is newer. */
  readonly count: number
  /** The lines of the configuration at that time. */
  readonly configured: readonly StateLine[]
  readonly lines: readonly StateLine[]
}

const COUNT = '# saved '
const CONFIGURED = '# configured: '
/** Releases 0.5.0 to 0.7.0 wrote the lines of the record behind this. */
const NEWER = '# since 0.5: '
/** In `sentinel monitor <name> <host> <port> <quorum>`. */
const QUORUM_AT = 5

/** The text of a state file; `text` is the state in the format of the configuration file. */
export function formatSaved(
  config: string,
  count: number,
  configured: readonly string[],
  text: string,
): string {
  const head = [
    `# The state of the sentinel whose configuration is ${config}, which it could not write.`,
    `${COUNT}${count}`,
    ...configured.map(line => `${CONFIGURED}${line}`),
  ]
  return stampSaved(`${head.join('\n')}\n${text}`, count)
}

/** Ends the text of a state file with a comment that has its checksum, instead of an earlier one. */
export function stampSaved(text: string, serial: number): string {
  return stamped([`${trimEnd(text.replace(/^# crc32:.*/m, ''))}\n# `], serial)
}

/** The lines that a state file stores of a configuration file with this text. */
export function configuredIn(text: string): string[] {
  return plainText(text)
    .split('\n')
    .map(trimLine)
    .filter(line => /^(sentinel|user|loglevel)[ \t-\r]/i.test(line))
}

/**
 * The lines of the configuration when its file contains `text`; `elsewhere` comes from included files and the
 * command line. For the log level, the last line applies.
 */
export function configuredWith(elsewhere: readonly string[], text: string): string[] {
  const all = [...elsewhere, ...configuredIn(text)]
  const level = all.findLast(isLogLevel)
  return all.filter(line => !isLogLevel(line) || line === level)
}

function isLogLevel(line: string): boolean {
  return /^loglevel[ \t-\r]/i.test(line)
}

/** @throws ConfigError for a line that is not valid */
export function parseSaved(path: string, text: string): SavedState {
  let count = 0
  const configured: StateLine[] = []
  const lines: StateLine[] = []
  let number = 0
  for (const raw of text.split('\n')) {
    number++
    const line = trimLine(raw)
    if (line.startsWith(COUNT)) count = Number(line.slice(COUNT.length)) || 0
    else if (line.startsWith(CONFIGURED)) configured.push(lineOf(path, number, line.slice(CONFIGURED.length)))
    else if (line.startsWith(NEWER)) lines.push(lineOf(path, number, line.slice(NEWER.length)))
    else if (line !== '' && line[0] !== '#') lines.push(lineOf(path, number, line))
  }
  return { path, count, configured, lines }
}

function lineOf(file: string, line: number, text: string): StateLine {
  const place = { file, line, text }
  const argv = splitDirective(text)
  if (argv === null || argv.length === 0) throw new ConfigError(place, 'Unbalanced quotes in state line')
  argv[0] = lowerCase(argv[0]!)
  return { argv, place }
}

/** The lines that apply, from the current configuration and the saved state. */
export function mergeSaved(now: readonly StateLine[], saved: SavedState): StateLine[] {
  const present = byTopic(now)
  const before = byTopic(saved.configured)
  const kept = byTopic(saved.lines)
  const edited = new Set<string>()
  const merged: StateLine[] = []
  for (const topic of new Set([...present.keys(), ...kept.keys()])) {
    const monitor = withNewQuorum(present.get(topic), before.get(topic), kept.get(topic))
    if (monitor !== null) {
      merged.push(monitor)
      continue
    }
    if (texts(present.get(topic)) !== texts(before.get(topic))) edited.add(topic)
    merged.push(...((edited.has(topic) ? present.get(topic) : kept.get(topic)) ?? []))
  }
  const watched = new Set(merged.flatMap(({ argv }) => (isAbout(argv, 'monitor') ? [argv[2]] : [])))
  return merged.filter(line => {
    const { argv } = line
    if (now.includes(line) || !isOfMaster(argv)) return true
    // What was learned about a master is dropped together with it; its known replicas also if its address was
    // edited.
    const name = argv[2] ?? ''
    return watched.has(name) && !(isAbout(argv, 'known-replica') && edited.has(`sentinel monitor ${name}`))
  })
}

/**
 * The saved `monitor` line with the configured quorum, if only the quorum was edited; else null. The
 * configured address may have become a replica's long ago.
 */
function withNewQuorum(
  [now]: StateLine[] = [],
  [before]: StateLine[] = [],
  [kept]: StateLine[] = [],
): StateLine | null {
  if (now === undefined || before === undefined || kept === undefined || !isAbout(now.argv, 'monitor'))
    return null
  const firstEdit = now.argv.findIndex((word, at) => word !== before.argv[at])
  if (firstEdit !== QUORUM_AT) return null
  return { argv: [...kept.argv.slice(0, QUORUM_AT), ...now.argv.slice(QUORUM_AT)], place: now.place }
}

function isAbout(argv: readonly string[], directive: string): boolean {
  return argv[0] === 'sentinel' && lowerCase(argv[1] ?? '') === directive
}

function byTopic(lines: readonly StateLine[]): Map<string, StateLine[]> {
  const topics = new Map<string, StateLine[]>()
  for (const line of lines) {
    const topic = topicOf(line.argv)
    const others = topics.get(topic)
    if (others === undefined) topics.set(topic, [line])
    else others.push(line)
  }
  return topics
}

function texts(lines: readonly StateLine[] | undefined): string {
  return JSON.stringify((lines ?? []).map(({ argv }) => argv))
}
