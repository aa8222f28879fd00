/**
 * The checksum of a small text file, and the choice between the file and its twin, a second copy.
 *
 * The text ends in a stamp, `crc32:<number of the save>:<sum of the rest>`. Each format puts it where
 * other readers skip it and other writers drop it. Line ends and the encoding are not summed.
 */
import { crc32 } from '../bytes/crc32.ts'
import { latin1Bytes } from '../bytes/text.ts'
import { plainText } from '../config/edited-text.ts'

/** What the name of the second copy ends in. */
export const TWIN = '.twin'

const STAMP = /crc32:(\d+):([0-9a-f]{8})(" \}|)[ \n]*$/

export interface Copy {
  /** Latin-1, with plain line ends. */
  readonly text: string
  /** The number of the save; 0 unless the checksum is there and right. */
  readonly serial: number
  /** A clause that says what is wrong, or null. */
  readonly fault: string | null
}

function plain(text: string): string {
  return plainText(text).replaceAll('\r\n', '\n')
}

function sumOf(text: string): string {
  return crc32(latin1Bytes(text)).toString(16).padStart(8, '0')
}

/** The text before the stamp, and what follows it in its line. */
export type Around = readonly [before: string, after?: '" }']

export function stamped([before, after]: Around, serial: number): string {
  const [head, tail] = [`${before}crc32:${serial}:`, `${after ?? ''}\n`]
  return head + sumOf(plain(head + tail)) + tail
}

export function faulty(fault: string): Copy {
  return { text: '', serial: 0, fault }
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
  if (file.fault !== null || twin.serial === 0) return file.fault
  if (file.serial > 0) return file.serial < twin.serial ? 'it is older than the last save' : null
  return twin.text.startsWith(file.text.slice(0, twin.text.search(STAMP))) ? 'its end is lost' : null
}
