/**
 * What the tools print. Every line passes through `printable`, because names and errors come from servers and
 * files that may not be trusted. Results go to stdout; progress, warnings and failures to stderr.
 */
import { printable } from '../../../shared/bytes/printable.ts'
import { ports, shell } from '../io/ports.ts'
import { spelled } from './hints.ts'

export function print(...lines: string[]): void {
  shell().stdout.write(lines.map(line => `${printable(line)}\n`).join(''))
}

export function warn(line: string): void {
  shell().stderr.write(`${printable(spelled(line))}\n`)
}

/** JSON.stringify escapes only the control characters below the space. */
export function printJson(value: unknown, indent = 2): void {
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  const text = JSON.stringify(value, null, indent).replace(/[\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g, escaped)
  shell().stdout.write(`${text}\n`)
}

/** Writes to stdout, and waits while its reader is behind. */
export async function writeOut(bytes: Uint8Array | string): Promise<void> {
  if (!shell().stdout.write(bytes)) await new Promise(resolve => shell().stdout.once('drain', resolve))
}

/** Rows as lines, with their columns aligned. */
export function table(rows: readonly (readonly string[])[], gap = 2): string[] {
  const cells = rows.map(row => row.map(cell => printable(cell)))
  const width = (column: number) => Math.max(...cells.map(row => row[column]?.length ?? 0))
  return cells.map(row =>
    row
      .map((cell, column) => cell.padEnd(width(column)))
      .join(' '.repeat(gap))
      .replace(/ +$/, ''),
  )
}

/** From now on Ctrl-C prints this line before it ends the process. */
export function warnOnInterrupt(line: string): void {
  ports().onInterrupt(() => warn(line))
}

export { count, size } from '../../../shared/health/words.ts'
