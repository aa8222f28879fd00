/** Checks RDB files and append only files. Nothing is kept in memory, and no command is run. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { SummedDirectory } from '../../../server/io/summed-directory.ts'
import { AofError } from '../../../server/persistence/aof/aof-error.ts'
import { MAGICS } from '../../../server/persistence/aof/aof-loader.ts'
import { AofReader } from '../../../server/persistence/aof/aof-reader.ts'
import type { ExpectedSum } from '../../../server/persistence/aof/checksums.ts'
import { ManifestError, parseManifest, partsOf } from '../../../server/persistence/aof/manifest.ts'
import { PartCheck, WrongSum } from '../../../server/persistence/aof/part-check.ts'
import { storedForm } from '../../../server/search/stored.ts'
import { textsOf } from '../../../server/search/words.ts'
import { lowerCase, upperCase } from '../../../shared/bytes/ascii.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { CommandTable } from '../../../shared/command/table.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { orCannot, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { ClusterBackup, readSnapshots, type Snapshots } from '../../core/files/cluster-backup.ts'
import { type Contents, damageText, keyText, OpenFile, writerOf } from '../../core/files/rdb-file.ts'
import { shell } from '../../core/io/ports.ts'
import { count } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'
import { commandsOf } from './configuration.ts'
import type { Findings } from './findings.ts'
import { checkIndex } from './indexes.ts'

/** A damaged file can name any number of commands. */
const NAMES_MAX = 500
const REPAIRS = '--fix cuts the damage off, and --accept-edits takes a change that you have made.'
const CREATES_INDEX = /^_?FT\.(CREATE|_CREATEIFNX)$/i

export async function checkManifest(path: string, findings: Findings): Promise<void> {
  try {
    // First, because a server that runs makes the parts longer.
    const summed = orCannot(`read the checksums of ${path}`, () => new SummedDirectory(path))
    const manifest = parseManifest(orCannot(`read ${path}`, () => readFileSync(path, 'latin1')))
    const omission = summed.omissionIn(manifest)
    if (omission !== null) findings.add('blocker', 'data', path, `${path} is damaged: ${omission}.`)
    for (const part of partsOf(manifest)) {
      using file = new OpenFile(join(dirname(path), readable(part.name)))
      await checkDataFile(file, findings, summed.of(file.path))
    }
  } catch (error) {
    throw error instanceof ManifestError ? new Mistake(sentence(`${path}: ${error.message}`)) : error
  }
}

export function beginsWithRdb(file: OpenFile): boolean {
  return MAGICS.some(magic => file.read(0, magic.length).latin1Slice() === magic)
}

/** RDB data, commands, or the one followed by the other. */
export async function checkDataFile(
  file: Snapshots,
  findings: Findings,
  sums: readonly ExpectedSum[] = [],
): Promise<void> {
  const progress = { label: 'Reading', total: file.size, quiet: !shell().stderr.isTTY }
  await withProgress(progress, async advance => {
    if (file instanceof ClusterBackup) return void (await checkRdbData(file, advance, findings))
    const end = beginsWithRdb(file) ? await checkRdbData(file, advance, findings) : 0
    if (end === null || (end === file.size && end > 0 && sums.length === 0)) return
    checkCommands(file, end, new PartCheck(sums), advance, findings)
  })
}

/** Returns where to go on reading; null after damage. */
async function checkRdbData(
  file: Snapshots,
  advance: (done: number) => void,
  findings: Findings,
): Promise<number | null> {
  const { path } = file
  const contents = await readSnapshots(file, advance)
  const { version, keys, damage } = contents
  const form = version === 0 ? 'RDB data' : `RDB version ${version} of ${writerOf(contents)}`
  const parts = file instanceof ClusterBackup ? ` in ${count(file.parts.length, 'part')}` : ''
  const details = damage === null ? `; ${describe(contents).join('; ')}` : ''
  findings.checked.push(`${path}: ${form}${parts}, ${count(keys, 'key')} that Holdfast can store${details}`)
  findings.addUnsupported(path, contents.unsupported)
  for (const what of contents.ignored) findings.add('note', 'module', path, `Holdfast skips ${what}.`)
  for (const { kind, name, value } of contents.metadata)
    if (kind === 'index') checkIndex(name, value, path, findings)
  if (damage === null) return contents.length
  findings.add('blocker', damage.fault === 'version' ? 'version' : 'data', path, damageText(path, contents))
  return null
}

function describe({ aux, expiring, expired, byType, byDb, libraries, hasChecksum }: Contents): string[] {
  const written = new Date(Number(aux.get('ctime')) * 1000)
  const when = Number.isNaN(written.getTime())
    ? ''
    : `written at ${written.toISOString().replace('.000', '')}; `
  return [
    `${when}${hasChecksum ? 'its checksum is right' : 'it has no checksum at its end'}`,
    `${expiring} with an expiry, ${expired} already expired`,
    ...[...byDb].map(([db, n]) => `database ${db}: ${count(n, 'key')}`),
    ...[...byType].sort().map(([name, n]) => `${name}: ${count(n, 'key')}`),
    count(libraries.length, 'function library', 'function libraries'),
  ]
}

function checkCommands(
  file: OpenFile,
  from: number,
  sums: PartCheck,
  advance: (done: number) => void,
  findings: Findings,
): void {
  const { path } = file
  const commands = commandsOf('server')
  const lacking = new Map<string, { uses: number; example: string }>()
  let total = 0
  const end = eachCommand(file, from, sums, advance, args => {
    total++
    if (args.argc > 2 && CREATES_INDEX.test(args.text(0, 32)))
      checkIndex(args.text(1), storedForm([textsOf(args, 2)]), path, findings)
    const name = whatIsLacking(commands, args)
    if (name === null || (lacking.size === NAMES_MAX && !lacking.has(name))) return
    const example = args.argc > 1 ? `, first for ${keyText(Buffer.from(args.text(1, 101), 'latin1'))}` : ''
    const found = lacking.get(name) ?? { uses: 0, example }
    lacking.set(name, found)
    found.uses++
  })
  if (from < file.size || from === 0) findings.checked.push(`${path}: ${count(total, 'command')}`)
  for (const [name, { uses, example }] of lacking) {
    findings.add('blocker', 'command', path, `Holdfast lacks ${name}, used ${count(uses, 'time')}${example}.`)
  }
  if (end instanceof AofError) {
    const remedy = end instanceof WrongSum ? ` ${REPAIRS}` : end.remedy === null ? '' : ` ${end.remedy}.`
    findings.add(
      'blocker',
      'data',
      path,
      `${path} is damaged at byte offset ${end.offset}: ${end.message}.${remedy}`,
    )
  } else if (end < file.size) {
    findings.add('note', 'data', path, `${path} ends inside a command, at byte offset ${end}.`)
  }
}

/** Returns the end of the last complete command, or the damage. */
function eachCommand(
  file: OpenFile,
  from: number,
  sums: PartCheck,
  advance: (done: number) => void,
  takeCommand: (args: Args) => void,
): number | AofError {
  const takeSum = (sum: number, end: number): void => sums.line(sum, end)
  const reader = new AofReader({ done: false, takeCommand, takeAnnotation() {}, takeSum })
  reader.skip(from)
  try {
    let at = 0
    for (const piece of file.pieces()) {
      const commands = piece.subarray(Math.max(0, from - at))
      sums.enter(piece)
      reader.push(withView(commands), commands.length)
      sums.leave(reader.waits ? reader.at : undefined)
      advance(Math.max(from, (at += piece.length)))
    }
    while (reader.waits) reader.release(Number.POSITIVE_INFINITY)
    sums.leave()
    reader.finish()
    const shortfall = sums.finish()
    return shortfall === null ? reader.at : new WrongSum(shortfall, sums.verified)
  } catch (error) {
    if (error instanceof AofError) return error
    throw error
  }
}

/** The name of a command or of a form of it that the server does not have, or null. */
function whatIsLacking(commands: CommandTable, args: Args): string | null {
  const named = (words: number) =>
    readable(upperCase(Array.from({ length: words }, (_, at) => args.text(at, 64)).join(' ')))
  const container = commands.find(args)
  if (container === null) return named(1)
  const hasSubcommand = container.subcommands !== null && args.argc > 1
  const entry = hasSubcommand ? container.subcommands!.get(lowerCase(args.text(1))) : container
  if (entry === undefined) return named(2)
  return entry.takes(args.argc)
    ? null
    : `${named(hasSubcommand ? 2 : 1)} with ${count(args.argc - 1, 'argument')}`
}
