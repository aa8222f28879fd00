/**
 * The checksum of a small text file, and the choice between the file and its twin, a second copy.
 *
 * The text ends in a stamp, `crc32:<number of the save>:<sum of the rest>`. Each format puts it where
 * other readers skip it and other writers drop it. Line ends and the encoding are not summed.
 */
import { crc32 } from '../bytes/crc32.ts'
import { printable } from '../bytes/printable.ts'
import { latin1, latin1Bytes } from '../bytes/text.ts'
import { plainText } from '../config/edited-text.ts'
import { FileError, type Files } from '../ports/files.ts'
import { attempt } from './attempt.ts'

/** What the name of the second copy ends in. */
export const TWIN = '.twin'

/** What the name of a damaged file ends in when it is kept as evidence. */
export const EVIDENCE = '.damaged'

/** A line for the log. `what` is a clause about the file, and `next` a sentence about what happens now. */
export function damageReport(path: string, what: string, next: string): string {
  return printable(`Damage found in ${path}: ${what}. ${next}`)
}

export const HOW_TO_EDIT = 'To edit it on purpose, also delete its checksum, the word with "crc32:".'

/** Neither copy is sound. Its message is a sentence, without the way out. */
export class BeyondRepair extends Error {}

const STAMP = /crc32:(\d+):([0-9a-f]{8})(" \}|)[ \n]*$/
const WRONG_MAX = 3

export interface Copy {
  /** Latin-1, with plain line ends. */
  readonly text: string
  /** The number of the save; 0 unless the checksum is there and right. */
  readonly serial: number
  /** A clause that says what is wrong, or null. */
  readonly fault: string | null
}

export function plain(text: string): string {
  return plainText(text).replaceAll('\r\n', '\n')
}

export function sumOf(text: string): string {
  return crc32(latin1Bytes(text)).toString(16).padStart(8, '0')
}

/** The text before the stamp, and what follows it in its line. */
export type Around = readonly [before: string, after?: '" }']

export function stamped([before, after]: Around, serial: number): string {
  const [head, tail] = [`${before}crc32:${serial}:`, `${after ?? ''}\n`]
  return head + sumOf(plain(head + tail)) + tail
}

function faulty(fault: string): Copy {
  return { text: '', serial: 0, fault }
}

export const UNREADABLE = 'it cannot be read'
export const MISSING: Copy = faulty('it is missing')

/** Null for an error that says nothing about the file's bytes. */
export function faultOfRead({ code, message }: FileError): string | null {
  if (code === 'ENOENT') return MISSING.fault
  // Node may have no names for the errors of a file system's own checksums.
  return /^(EIO|EBADMSG|EUCLEAN|unknown.*)$/i.test(code) ? `${UNREADABLE} (${message})` : null
}

/** For a format that has its stamp elsewhere: moves it to the end. */
export type View = (content: string) => string

/** @throws FileError, unless it shows damage */
export function readCopy(files: Files, path: string, view: View = text => text): Copy {
  const bytes = attempt(() => files.readNow(path))
  if (!(bytes instanceof FileError)) return examine(view(latin1(bytes)))
  const fault = faultOfRead(bytes)
  if (fault === null) throw bytes
  return bytes.code === 'ENOENT' ? MISSING : faulty(fault)
}

/** What a file's content says by itself. */
export function examine(content: string): Copy {
  const text = plain(content)
  const stamp = STAMP.exec(text)
  if (stamp === null)
    return text.includes('\0') ? faulty('it has zero bytes') : { text, serial: 0, fault: null }
  const isRight = sumOf(`${text.slice(0, text.lastIndexOf(':'))}:${stamp[3]}\n`) === stamp[2]
  return isRight ? { text, serial: Number(stamp[1]), fault: null } : faulty('it does not match its checksum')
}

/**
 * What is wrong with a file, or null. The twin is replaced after it, so it is never the later one. A text
 * without a stamp is another program's or an operator's, unless it is the twin's as far as it goes.
 */
export function faultBeside(file: Copy, twin: Copy): string | null {
  if (file.fault !== null || twin === MISSING) return file.fault
  if (file.text === '') return 'it is empty'
  if (twin.serial === 0) return null
  if (file.serial > 0) return file.serial < twin.serial ? 'it is older than the last save' : null
  return isBeginning(file.text, twin.text) ? 'its end is lost' : null
}

/** No edit stops within a word, or a line before the last, so there a few wrong bytes may come on top. */
function isBeginning(text: string, whole: string): boolean {
  if (whole.startsWith(text.slice(0, whole.search(STAMP)))) return true
  const { length } = text
  const isMidLine = !text.endsWith('\n') && whole[length] !== '\n' && whole.slice(length, -1).includes('\n')
  const isMidWord =
    text.at(-1) === whole[length - 1] && /^[^ \n]{2}$/.test(whole.slice(length - 1, length + 1))
  return (isMidLine || isMidWord) && [...text].filter((char, at) => char !== whole[at]).length <= WRONG_MAX
}

interface Choice {
  readonly sound: Copy
  /** The other one, with a clause about it and a sentence about what happens now. */
  readonly damaged: { readonly path: string; readonly what: string; readonly next: string } | null
}

export function choose(path: string, file: Copy, twin: Copy): Choice | BeyondRepair {
  // Only a sound twin tells an edited file from one that has lost its end.
  const isUnproven = file.serial === 0 && twin.serial === 0 && twin !== MISSING
  const what =
    faultBeside(file, twin) ?? (isUnproven ? 'it has no checksum (remove its twin to accept that)' : null)
  if (what === null) {
    const damaged = { path: path + TWIN, what: twin.fault ?? 'its end is lost', next: 'It is written anew.' }
    return { sound: file, damaged: twin.serial === 0 && twin !== MISSING ? damaged : null }
  }
  if (twin.serial === 0)
    return new BeyondRepair(`${path} is damaged: ${what}, and ${path}${TWIN} is no sound copy of it.`)
  const advice = file === MISSING ? 'To remove it on purpose, remove both.' : HOW_TO_EDIT
  return { sound: twin, damaged: { path, what, next: `It is restored from ${path}${TWIN}. ${advice}` } }
}
