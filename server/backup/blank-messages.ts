/**
 * Published messages travel in the log, but are promised not to be stored. A segment is addressed by offsets,
 * so they cannot be cut out of it. Their channels and texts become zeros, which compress to nearly nothing.
 */
import { upperCase } from '../../shared/bytes/ascii.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { Args } from '../../shared/resp/args.ts'
import { findWords, PREFIXES } from '../log/control-records.ts'

const ARRAY = 42
const CR = 13
const ZERO = 48
/** How the record of a cluster's message begins, up to the length of its argument. */
const PING = '*2\r\n$4\r\nPING\r\n'
/** How an entry of an outbox begins (server/cluster/messages/outbox.ts). Its last word has the message. */
const OUTBOX = `${PREFIXES.metadata}3:SET6:outbox`

/** The names that PUBLISH and SPUBLISH have in the log. */
export function publishingNames(store: ConfigStore): string[] {
  const renames = store.fileLines('rename-command').map(line => line.map(upperCase))
  return ['PUBLISH', 'SPUBLISH'].map(first =>
    renames.reduce((name, [from, to]) => (from === name ? to! : name), first),
  )
}

/** @param log whole requests */
export function blankMessages(log: Uint8Array, names: readonly string[]): void {
  const lengths = names.map(({ length }) => length)
  // A replica's log may have empty lines between the requests.
  for (let at = 0; at < log.length;) at = log[at] === ARRAY ? passRequest(log, at, names, lengths) : at + 1
}

/** Blanks it if it has a message, and returns its end. */
function passRequest(log: Uint8Array, start: number, names: readonly string[], lengths: number[]): number {
  let at = start
  let isMessage = false
  for (let word = -1, words = 0; word < words; word++) {
    let length = 0
    for (at++; at < log.length && log[at] !== CR; at++) length = 10 * length + log[at]! - ZERO
    at += 2
    if (word < 0) words = length
    else if (isMessage) log.fill(0, at, at + length)
    else if (word === 1 && words === 2) blankRecord(log, start, at, length)
    else if (word === 0 && words === 3 && lengths.includes(length))
      isMessage = isAmong(log, at, length, names)
    if (word >= 0) at += length + 2
  }
  return at
}

function isAmong(log: Uint8Array, at: number, length: number, names: readonly string[]): boolean {
  return names.includes(upperCase(latin1(log, at, length)))
}

function blankRecord(log: Uint8Array, start: number, at: number, length: number): void {
  if (has(log, at, PREFIXES.message) && has(log, start, PING))
    log.fill(0, at + PREFIXES.message.length, at + length)
  else if (has(log, at, OUTBOX) && has(log, start, PING))
    blankLastWord(log.subarray(at + PREFIXES.metadata.length, at + length))
}

function has(log: Uint8Array, from: number, text: string): boolean {
  for (let i = 0; i < text.length; i++) if (log[from + i] !== text.charCodeAt(i)) return false
  return true
}

function blankLastWord(body: Uint8Array): void {
  const words = new Args()
  if (findWords(body, 0, body.length, words)) body.fill(0, words.off[words.argc - 1])
}
