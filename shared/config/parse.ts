/**
 * Splits the configuration into lines with their arguments. A file, the text of stdin and the command line's
 * options form one text, in that order, in which lines are counted, as in Redis. An `include` is a text of
 * its own, read when its line is reached. This is a generator, so the caller has already applied the `dir` on
 * which a relative include depends.
 *
 * Departs from Redis: a file that includes itself is refused instead of overflowing the stack, and
 * files are read as editors save them (edited-text.ts), also without a line feed at their end.
 */

import { lowerCase } from '../bytes/ascii.ts'
import { lookalikeIn, plainText, unreadableText } from './edited-text.ts'
import { ConfigError, type ConfigPlace } from './error.ts'
import { splitDirective } from './split-args.ts'

/** Reads files. Both methods take latin1 paths; `read` returns latin1 text. */
export interface ConfigReader {
  /**
   * The whole file;
   * @throws an Error with the operating system's message (`No such file or directory`)
   */
  read(path: string): string
  /** The sorted paths that match a pattern with `*`, `?` or `[`. */
  glob(pattern: string): readonly string[]
}

/** A line with a directive: comments and blank lines are omitted. */
export interface ConfigLine {
  /** It is not in the main file: it comes from an included one, stdin or the command line. */
  readonly isElsewhere?: boolean
  readonly place: ConfigPlace
  /** The directive, in lower case, and its arguments; null when the quotes do not match. */
  readonly argv: readonly string[] | null
}

/** The sources of a process's configuration. */
export interface ConfigSource {
  /** The path of the file, or null. */
  readonly file: string | null
  /** The text of stdin, or null when it must not be read. */
  readonly stdin: string | null
  /** Lines made from the command line's options, or null. */
  readonly options: string | null
}

/** Receives a text for the log about a line that may not mean what it seems to. */
type Warn = (text: string) => void

const INCLUDE_DEPTH_MAX = 64

function readOrRefuse(path: string, reader: ConfigReader): string {
  try {
    return plainText(reader.read(path))
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    throw new ConfigError(null, `Fatal error, can't open config file '${path}': ${why}`, true)
  }
}

/** The text of a file, or of all files that match a glob, one after the other; empty when none does. */
function fileText(path: string, reader: ConfigReader): string {
  if (!/[*?[]/.test(path)) return readOrRefuse(path, reader)
  let text = ''
  for (const match of reader.glob(path)) text = joined(text, readOrRefuse(match, reader))
  return text
}

/** An editor may have saved the first text without a final line feed. */
function joined(first: string, second: string): string {
  return first === '' || first.endsWith('\n') ? first + second : `${first}\n${second}`
}

function* textLines(
  text: string,
  file: string,
  reader: ConfigReader,
  warn: Warn,
  depth: number,
): Generator<ConfigLine, void, undefined> {
  let line = 0
  for (const raw of text.split('\n')) {
    line++
    const trimmed = trimLine(raw)
    const unreadable = unreadableText(trimmed)
    if (unreadable !== null) {
      throw new ConfigError({ file, line, text: trimmed.replace(/[^ -~]/g, '') }, unreadable)
    }
    if (trimmed === '' || trimmed[0] === '#') continue
    const place: ConfigPlace = { file, line, text: trimmed }
    const lookalike = lookalikeIn(raw)
    if (lookalike !== null) warn(`Line ${line} of ${file || 'the configuration'}: ${lookalike}`)
    const argv = splitDirective(trimmed)
    if (argv !== null && argv.length === 0) continue
    if (argv !== null) argv[0] = lowerCase(argv[0]!)
    if (argv?.[0] === 'include' && argv.length === 2) {
      if (depth === INCLUDE_DEPTH_MAX) throw new ConfigError(place, 'Includes are nested too deeply')
      yield* textLines(fileText(argv[1]!, reader), argv[1]!, reader, warn, depth + 1)
    } else yield { place, argv }
  }
}

/** The line without leading and trailing blanks, tabs and line ends, like Redis's trimming. */
export function trimLine(line: string): string {
  return line.replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '')
}

/**
 * All lines of a configuration, including those of included files.
 * @throws ConfigError when a file cannot be read
 */
export function* readConfig(
  source: ConfigSource,
  reader: ConfigReader,
  warn: Warn = () => {},
): Generator<ConfigLine, void, undefined> {
  let text = source.file === null ? '' : fileText(source.file, reader)
  const ownLines = text === '' ? 0 : text.replace(/\n$/, '').split('\n').length
  if (source.stdin !== null) text = joined(text, plainText(source.stdin))
  if (source.options !== null) text += `\n${source.options}`
  for (const line of textLines(text, source.file ?? '', reader, warn, 0)) {
    const isOwn = line.place.file === source.file && line.place.line <= ownLines
    yield isOwn ? line : { ...line, isElsewhere: true }
  }
}
