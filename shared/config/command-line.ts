/**
 * Parses the command line of redis-server and redis-sentinel: `[/path/to/redis.conf] [--directive value ...]
 * [-]`. Options become configuration lines after those of the file, by the rules of Redis 7: everything after
 * `--name` belongs to it until the next `--name`, and the first argument belongs to it even if it begins with
 * `--`.
 */

import { lowerCase } from '../bytes/ascii.ts'
import { fromUtf8, quoteArg, splitDirective } from './split-args.ts'

export type CommandLine =
  | {
      readonly action: 'run'
      /** The path as it was typed, or null. Must be resolved before `dir` applies. */
      readonly configFile: string | null
      /** Whether the configuration continues on stdin. */
      readonly stdin: boolean
      /** The options as lines (latin1), or null when the command line is empty. */
      readonly options: string | null
    }
  | { readonly action: 'version' }
  | { readonly action: 'help' }
  /** An option that this process does not support: print the reason on stderr and exit with 1. */
  | { readonly action: 'refuse'; readonly reason: string }

const NO_MEMORY_TEST =
  'There is no memory test here: use a tool that runs without an operating system, such as memtest86+.'
const NO_SYSTEM_CHECK = 'There is no system check here: no fork is made, so overcommit and THP do not matter.'

function isOption(arg: string | undefined): boolean {
  return arg?.startsWith('--') === true
}

/** Converts the arguments from `at` on to lines; also returns whether stdin must be read. */
function optionLines(argv: readonly string[], at: number): { text: string; stdin: boolean } {
  let text = ''
  let stdin = false
  let complete = true
  for (let i = at; i < argv.length; i++) {
    const arg = fromUtf8(argv[i]!)
    const last = i === argv.length - 1
    if (arg === '-' && (i === 0 || last)) stdin = true
    else if (complete && isOption(arg)) {
      if (text !== '') text += '\n'
      text += `${arg.slice(2)} `
      complete = splitDirective(arg)?.length !== 1
      if (complete) continue
      const name = lowerCase(arg)
      const bare = last || isOption(argv[i + 1])
      if (bare && name === '--save') text += '""'
      complete = bare && !last && (name === '--save' || name === '--sentinel')
    } else {
      text += `${quoteArg(arg)} `
      complete = true
    }
  }
  return { text, stdin }
}

/**
 * Parses the arguments after the program's name, which are JavaScript strings.
 * @param usual options that come first, unless the configuration is in a file or on stdin
 */
export function parseCommandLine(argv: readonly string[], usual: readonly string[] = []): CommandLine {
  const before = optionLines(usual, 0).text
  const first = argv[0]
  if (first === undefined) return { action: 'run', configFile: null, stdin: false, options: before || null }
  if (first === '-v' || first === '--version') return { action: 'version' }
  if (first === '-h' || first === '--help') return { action: 'help' }
  if (first === '--test-memory') return { action: 'refuse', reason: NO_MEMORY_TEST }
  if (first === '--check-system') return { action: 'refuse', reason: NO_SYSTEM_CHECK }
  const configFile = first.startsWith('-') ? null : first
  const { text, stdin } = optionLines(argv, configFile === null ? 0 : 1)
  const options = configFile === null && !stdin && before !== '' ? `${before}\n${text}` : text
  return { action: 'run', configFile, stdin, options }
}

/** The server's output for `--help` (Redis prints it on stderr and exits with 1). */
export function usage(program: string): string {
  return `${head(program, '[file]')}
With --sentinel the process is a sentinel instead, and needs a file.

Examples:
    ${program} /etc/redis/6379.conf
    ${program} --port 6380 --replicaof 10.0.0.1 6379 --appendonly yes
    ${program} redis.conf - < secrets.conf
`
}

/** The same for the sentinel, which requires a file, because it saves its state there. */
export function sentinelUsage(program: string): string {
  return `${head(program, 'file')}
The file is needed, and must be writable: the sentinel keeps its state in it. Without a line such as
"sentinel monitor mymaster 127.0.0.1 6379 2" it watches nothing until SENTINEL MONITOR is sent.

Examples:
    ${program} /etc/redis/sentinel.conf --port 26380
    ${program} /etc/redis/sentinel.conf --sentinel monitor mymaster 127.0.0.1 6379 2
`
}

function head(program: string, file: string): string {
  return `Usage: ${program} ${file} [--directive value ...] [-]

    file               a configuration file
    --directive value  a line of configuration, which overrides the file
    -                  takes further lines from standard input
    -v, --version      prints the version
    -h, --help         prints this text
`
}
