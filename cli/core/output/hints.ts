/*
 * Commands in messages. The source writes one as "holdfast status", in quotes. Where the message is printed,
 * `spelled` makes it a command that this user can paste: with the program as it is reached from their shell,
 * and with the target that they have named. In a pod it is a command of kubectl or helm.
 */
import { realpathSync } from 'node:fs'
import { delimiter, dirname, extname, join } from 'node:path'
import type { Problem } from '../../../shared/health/verdict.ts'
import { shellWord } from '../../../shared/health/words.ts'
import { entryPoint } from '../../become.ts'
import { chartWay, kubectl, moreMemory, namesStranger } from '../pod/chart-ways.ts'
import { ownRelease, type Release } from '../pod/release.ts'

/** How the user has named a target, as words of a command line. No password is among them. */
interface Aim {
  /** The addresses, with commas; undefined for the appliance in a data directory, or for no target. */
  readonly addresses?: string | undefined
  /** A node, for the subcommands of `cluster`. */
  readonly node?: string | undefined
  /** The data directory, if an appliance is meant. */
  readonly data?: string | undefined
  /** The other flags that every subcommand with a target takes. */
  readonly flags: readonly string[]
  readonly name?: string | undefined
  /** In a pod: it is not the pod's release. */
  readonly isOutside?: boolean
}

const HINT = /(?<=["`])holdfast ([a-z][^"`\n]*)(?=["`])/g
const WITH_TARGET = [
  'status',
  'events',
  'verify',
  'failover',
  'drill',
  'rotate-password',
  'quorum-writes',
  'backups',
  'restore',
]
/** The subcommands of `cluster` whose first argument is a node of the cluster. */
const WITH_NODE = ['check', 'fix', 'rebalance', 'add-shard', 'add-replica', 'remove-shard', 'remove-node']
const ADDRESS = /:\d+(,|$)/
/** Flags whose value is not the target. */
const TAKES_ADDRESS = ['--to', '--servers', '--primary']

let aim: Aim = { flags: [] }
let program: string | undefined

export function aimHintsAt(target: Aim): void {
  aim = target
}

export { shellWord }

/** `text` with its quoted commands as this user types them. */
export function spelled(text: string): string {
  return text.replace(HINT, (_, rest: string) => {
    const words = rest.split(' ')
    return byChart(words) ?? typed(words)
  })
}

/** A problem with its remedy as this user can paste it. */
export function spelledProblem(problem: Problem): Problem {
  return { ...problem, message: spelled(problem.message), remedy: spelled(problem.remedy ?? '') }
}

/** The release of this pod, unless the user has named another target. */
export function releaseInAim(): Release | null {
  return aim.isOutside ? null : ownRelease()
}

function byChart(words: readonly string[]): string | undefined {
  const release = releaseInAim()
  if (release === null) return undefined
  if (words.join(' ').endsWith('config set maxmemory <more>')) return moreMemory(release)
  const isOfStranger = words[0] === 'members' && words[2] !== undefined && namesStranger(release, words[2])
  return isOfStranger || words.includes('--help') ? undefined : chartWay(release, words)?.command
}

function typed(words: string[]): string {
  const release = ownRelease()
  const program = release === null ? programWords() : kubectl(release, `exec ${release.pod} -- holdfast`)
  return [program, ...aimed(words)].join(' ')
}

/** The same for the words after `holdfast`, which may be any text. */
export function commandLine(words: readonly string[]): string {
  // A newline is not printed as it is, and `spelled` would take a quote for the start of a hint.
  const escaped = (character: string): string => `'$'\\x${Buffer.from(character).toHex()}''`
  return typed(words.map(word => shellWord(word).replace(/["`](?=holdfast )|\n/g, escaped)))
}

export function revertNote(command: string): string {
  return `To revert it: ${command}`
}

/** A command that has an address keeps it, and one with <placeholders> stays a pattern. */
function aimed(words: string[]): string[] {
  const [subcommand = '', operation = '', ...rest] = words
  if (words.some(word => word === '--help' || word === '--data')) return words
  const quoted = (...more: (string | undefined)[]) => more.filter(word => word !== undefined).map(shellWord)
  // A command that names no address finds the usual directory by itself.
  const isImplied = aim.data === 'data' && subcommand !== 'cluster' && !words.some(word => ADDRESS.test(word))
  const data = aim.data === undefined || isImplied ? [] : quoted('--data', aim.data)
  if (['up', 'down', 'url'].includes(subcommand)) return [...words, ...data]
  const flags = [...data, ...quoted(...aim.flags)]
  if (subcommand === 'cli') return [subcommand, ...flags, ...words.slice(1)]
  if (subcommand === 'cluster') {
    if (operation === 'quorum-writes' && rest.length === 1) return [...words, ...quoted(aim.node), ...flags]
    const lacksNode = WITH_NODE.includes(operation) && !ADDRESS.test(rest[0] ?? '')
    return [subcommand, operation, ...quoted(lacksNode ? aim.node : undefined), ...rest, ...flags]
  }
  const name = aim.name === undefined ? [] : quoted('--name', aim.name)
  const target = [...(aim.addresses === undefined ? [] : quoted('-u', aim.addresses)), ...name, ...flags]
  if (subcommand === 'site' && words.includes('-u')) return [...words, ...name, ...quoted(...aim.flags)]
  if (['config', 'members', 'site'].includes(subcommand)) return [...words, ...target]
  if (subcommand === 'user') return [subcommand, operation, ...target, ...rest]
  if (!WITH_TARGET.includes(subcommand) || words.includes('[target]')) return words
  const isNamed = words.some((word, at) => ADDRESS.test(word) && !TAKES_ADDRESS.includes(words[at - 1]!))
  return [...words, ...quoted(isNamed ? undefined : aim.addresses), ...name, ...flags]
}

/**
 * `holdfast`, `npx holdfast`, or the program's path.
 * @param isForScript it may run outside this project, where npx would download a package of that name
 */
export function programWords(isForScript = false): string {
  const main = entryPoint('cli')
  if (isForScript) return wayTo(main, process.env, '/')
  program ??= wayTo(main, process.env, process.cwd())
  return program
}

/** How a shell with this environment, in this directory, runs the program in the file `main`. */
export function wayTo(main: string, env: NodeJS.ProcessEnv, directory: string): string {
  const file = realPath(main) ?? main
  // Package managers and the Makefile add these to the PATH, but only for what they start.
  const isLent = (path: string) => /node_modules\/\.bin\/?$/.test(path)
  const paths = (env.PATH ?? '').split(delimiter).filter(path => !isLent(path))
  if (paths.map(path => realPath(join(path, 'holdfast'))).find(Boolean) === file) return 'holdfast'
  for (let project = directory; project !== dirname(project); project = dirname(project)) {
    if (realPath(join(project, 'node_modules/holdfast/dist/cli/main.js')) === file) return 'npx holdfast'
  }
  return (extname(file) === '.ts' ? [process.execPath, file] : [file]).map(shellWord).join(' ')
}

/** Undefined if there is no such file, or it may not be looked at. */
export function realPath(path: string): string | undefined {
  try {
    return realpathSync(path)
  } catch {
    return undefined
  }
}
