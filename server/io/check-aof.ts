/**
 * redis-check-aof: reports up to where an append only file can be loaded, and cuts off the rest (`--fix`), or
 * everything written after a given time (`--truncate-to-timestamp`, if `aof-timestamp-enabled` was on). What
 * it cuts off is kept beside the file. `--accept-edits` gives a file that was changed on purpose
 * new checksums.
 *
 * Departs from Redis: it loads the file into a server without clients. So it finds everything that would
 * abort a start, and needs as much memory. The lines that report progress and verdicts are those of Redis,
 * because scripts look for them.
 */

import { accessSync, closeSync, openSync, readFileSync, readSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isAbsent } from '../../shared/acl/absent-commands.ts'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { printable } from '../../shared/bytes/printable.ts'
import { systemReason } from '../../shared/io/disk/config-files.ts'
import { SystemFiles } from '../../shared/io/disk/files.ts'
import { FileError } from '../../shared/ports/files.ts'
import type { Engine } from '../engine/engine.ts'
import { DOES_NOT_FIT, TOOL_ADVICE } from '../memory/reserve.ts'
import { AofError } from '../persistence/aof/aof-error.ts'
import { AofLoader, MAGICS } from '../persistence/aof/aof-loader.ts'
import { ManifestError, parseManifest } from '../persistence/aof/manifest.ts'
import { PartCheck, WrongSum } from '../persistence/aof/part-check.ts'
import { cutOff } from '../persistence/files/cut-off.ts'
import { isBeyondUs } from '../rdb/rdb-error.ts'
import { sizeOfflineArenas } from './offline-arena.ts'
import { SummedDirectory, sumAnew } from './summed-directory.ts'

const CHECK_USAGE =
  'Usage: redis-check-aof [--fix|--truncate-to-timestamp $timestamp] <file.manifest|file.aof>\n'

const ON_PURPOSE = 'If you have changed it on purpose, use the --accept-edits option.'
const TORN = 'it ends inside a command or a transaction'
const PIECE = 1024 * 1024

interface Asked {
  readonly path: string
  readonly fix: boolean
  readonly accepts?: true
  /** Seconds since 1970. */
  readonly until: number
  /** Whether a file so far has had a timestamp. */
  isDated?: boolean
}

/** A file to check; `kind` is its name in the report. Only the last one may be cut off. */
interface Part {
  readonly path: string
  readonly kind: 'AOF' | 'BASE AOF' | 'INCR AOF'
  readonly isLast: boolean
  readonly summed: SummedDirectory
}

/** Parses the command line; null when it is invalid. */
function read(argv: readonly string[]): Asked | null {
  const path = argv.at(-1)
  if (path === undefined || path.startsWith('--')) return null
  if (argv.length === 1) return { path, fix: false, until: Number.POSITIVE_INFINITY }
  if (argv.length === 2 && argv[0] === '--fix') return { path, fix: true, until: Number.POSITIVE_INFINITY }
  if (argv.length === 2 && argv[0] === '--accept-edits')
    return { path, fix: false, accepts: true, until: Number.POSITIVE_INFINITY }
  if (argv.length !== 3 || argv[0] !== '--truncate-to-timestamp') return null
  return /^\d{1,15}$/.test(argv[1]!) ? { path, fix: true, until: Number(argv[1]) } : null
}

/** Checks the file that `argv` names, and returns the exit code of the process. */
export function checkAof(argv: readonly string[], engine: Engine): number {
  const asked = read(argv)
  if (asked === null) {
    process.stderr.write(CHECK_USAGE)
    return 1
  }
  const mistake = sizeOfflineArenas()
  if (mistake !== null) {
    say(mistake)
    return 1
  }
  try {
    accessSync(asked.path)
    engine.server.setLoading(true)
    const check = asked.path.endsWith('.manifest') ? checkManifest : checkSingle
    const summed = new SummedDirectory(asked.path)
    if (!check(asked, summed, engine)) return 1
    if (asked.accepts) say(summed.noteChange(asked.path, 'edited') ?? 'The edits are accepted')
    if (asked.isDated || asked.until === Number.POSITIVE_INFINITY) return 0
    say(`Nothing was cut off: ${asked.path} has no timestamps, because aof-timestamp-enabled was off.`)
    return 1
  } catch (error) {
    const hasReason = error instanceof ManifestError || error instanceof FileError
    if (!hasReason && (error as NodeJS.ErrnoException).errno === undefined) throw error
    const { path = asked.path } = error as NodeJS.ErrnoException
    say(`${path}: ${hasReason ? error.message : systemReason(error)}`)
    return 1
  }
}

function checkSingle(asked: Asked, summed: SummedDirectory, engine: Engine): boolean {
  say('Start checking Old-Style AOF')
  return checkPart({ path: asked.path, kind: 'AOF', isLast: true, summed }, asked, engine)
}

/** Checks the files that a manifest names, in the order in which they are loaded. */
function checkManifest(asked: Asked, summed: SummedDirectory, engine: Engine): boolean {
  say('Start checking Multi Part AOF')
  const manifest = parseManifest(readFileSync(asked.path, 'latin1'))
  const { base, incremental } = manifest
  const omission = asked.accepts ? null : summed.omissionIn(manifest)
  if (omission !== null) {
    say(`${asked.path}: ${omission}. ${ON_PURPOSE}`)
    return false
  }
  const pathOf = ({ name }: { name: string }): string => join(dirname(asked.path), name)
  if (base !== null) {
    const path = pathOf(base)
    say(`Start to check BASE AOF (${beginsWithImage(path) ? 'RDB' : 'RESP'} format).`)
    if (!checkPart({ path, kind: 'BASE AOF', isLast: incremental.length === 0, summed }, asked, engine))
      return false
  }
  if (incremental.length > 0) say('Start to check INCR files.')
  for (const part of incremental) {
    const isLast = part === incremental.at(-1)
    if (!checkPart({ path: pathOf(part), kind: 'INCR AOF', isLast, summed }, asked, engine)) return false
  }
  say('All AOF files and manifest are valid')
  return true
}

/** Whether the file is complete, possibly after cutting off its end. */
function checkPart(part: Part, asked: Asked, engine: Engine): boolean {
  const { fix, until } = asked
  const { path, kind } = part
  const { size } = statSync(path)
  const check = new PartCheck(asked.accepts ? [] : part.summed.of(path))
  if (asked.accepts) check.lines = []
  if (size === 0 && check.finish() === null) {
    say(`${kind} ${path} is empty`)
    return true
  }
  const loader = new AofLoader(engine, until, null, check)
  const reason = load(path, loader)
  const isWrong = reason instanceof WrongSum
  asked.isDated ||= loader.firstTimestamp > 0
  if (reason instanceof AofError && !isWrong) {
    const what = lacksRoom(reason) ? 'cannot be checked' : 'holds data that Holdfast lacks'
    say(`${path} ${what}: ${reason.message}. That is no damage, and nothing is cut off.`)
    if (lacksRoom(reason)) say(TOOL_ADVICE)
    return false
  }
  const { image } = loader
  const valid = isWrong ? check.lastLine : loader.valid
  if (image?.done) say('RDB preamble is OK, proceeding with AOF tail...')
  else if (image !== null) say('RDB preamble of AOF file is not sane, aborting.')
  say(
    `AOF analyzed: filename=${path}, size=${size}, ok_up_to=${valid}, ` +
      `ok_up_to_line=${lineAt(path, valid)}, diff=${size - valid}`,
  )
  if (valid === size && reason === null) {
    if (check.lines !== null) sumAnew(path, loader.splitsFrame ? [...check.lines, size] : check.lines)
    say(`${kind} ${path} is valid`)
    return true
  }
  if (reason !== null) say(`${path}: ${isWrong ? `${reason.message}. ${ON_PURPOSE}` : reason}`)
  if (image?.done === false) say('A damaged RDB image cannot be repaired. Put back a copy.')
  const isSummed = check.lastLine > 0 || part.summed.of(path).length > 0
  if (isSummed && reason !== TORN && check.verified < valid && reason !== null)
    say(`No checksum covers the bytes ${check.verified} to ${valid} any more: values in them may be wrong.`)
  if (fix) {
    const isTimed = loader.done && !isWrong
    if (!shorten(part, size, valid, isTimed ? until : null)) return false
    if (!isWrong && loader.splitsFrame) sumAnew(path, [valid])
    const note = part.summed.noteChange(path, isTimed ? 'edited' : reason === TORN ? 'torn' : 'cut')
    if (note !== null) say(note)
    return true
  }
  say(`AOF ${path} is not valid. Use the --fix option to try fixing it.`)
  return false
}

/** Shortens the file to `valid` bytes: because of a time, `until`, or after asking because of damage. */
function shorten({ path, isLast, summed }: Part, size: number, valid: number, until: number | null): boolean {
  const what = until === null ? `AOF ${path}` : `AOF ${path} to timestamp ${until}`
  const mayBeEmpty = path.endsWith('.incr.aof') && summed.of(path).length > 0
  if (!isLast || (valid === 0 && !mayBeEmpty)) {
    const why = isLast ? 'nothing would be left, aborting...' : 'it is not the last file'
    say(`Failed to truncate ${what} because ${why}`)
    return false
  }
  say(`This will shrink the AOF ${path} from ${size} bytes, with ${size - valid} bytes, to ${valid} bytes`)
  if (until === null && !confirmed()) {
    say('Aborting...')
    return false
  }
  const kept = cutOff(new SystemFiles(), path, valid)
  if (kept instanceof FileError) {
    say(`Failed to truncate ${what}. ${kept.message}.`)
    return false
  }
  say(`The ${size - valid} bytes that were cut off are kept in ${kept}`)
  say(`Successfully truncated ${what}`)
  return true
}

/** The contents of a file; each piece is valid until the next one is read. */
function* piecesOf(path: string): Generator<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(PIECE)
  const fd = openSync(path, 'r')
  try {
    for (let n = readSync(fd, bytes); n > 0; n = readSync(fd, bytes)) yield bytes.subarray(0, n)
  } finally {
    closeSync(fd)
  }
}

function beginsWithImage(path: string): boolean {
  const [first] = piecesOf(path)
  return MAGICS.some(magic => first?.latin1Slice(0, Math.min(first.length, magic.length)) === magic)
}

/** The number of the line that holds the byte at `offset`, as an editor counts. */
function lineAt(path: string, offset: number): number {
  let line = 1
  let left = offset
  for (const piece of piecesOf(path)) {
    for (let at = piece.indexOf(10); at >= 0 && at < left; at = piece.indexOf(10, at + 1)) line++
    left -= piece.length
    if (left <= 0) break
  }
  return line
}

/** Loads the file with `loader`; returns null, a text about the format, or another error. */
function load(path: string, loader: AofLoader): string | AofError | null {
  try {
    for (const piece of piecesOf(path)) loader.push(piece, 0, piece.length)
    const { shortfall, torn } = loader.finish(loader.check.lines !== null)
    return shortfall ?? (torn && !loader.done ? TORN : null)
  } catch (error) {
    if (!(error instanceof AofError)) throw error
    if (error instanceof WrongSum || isForeign(error) || lacksRoom(error)) return error
    if (error.image !== null) return error.message
    const remedy = error.remedy === null ? '' : `. ${error.remedy}.`
    return `${error.message} at byte offset ${error.offset}${remedy}`
  }
}

function lacksRoom({ message }: AofError): boolean {
  return message.startsWith(DOES_NOT_FIT)
}

/** Whether the file is sound, but has a version, a type or a command that only Redis or Valkey knows. */
function isForeign({ image, isUnsupported, message }: AofError): boolean {
  if (image !== null) return isBeyondUs(image)
  return isUnsupported || isAbsent(lowerCase(/^unknown command '(.*?)'/.exec(message)?.[1] ?? ''))
}

/** Names of files and commands come from the file, which may hold anything. */
function say(line: string): void {
  console.log(printable(line))
}

function confirmed(): boolean {
  process.stdout.write('Continue? [y/N]: ')
  const answer = Buffer.alloc(1)
  return readSync(0, answer) === 1 && lowerCase(answer.latin1Slice()) === 'y'
}
