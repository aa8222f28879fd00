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
  let at = 0
  const readLength = (): number => {
    let length = 0
    for (at++; at < log.length && log[at] !== CR; at++) length = 10 * length + log[at]! - ZERO
    at += 2
    return length
  }
  const has = (from: number, text: string): boolean =>
    from + text.length <= log.length && latin1(log, from, text.length) === text
  // A replica's log may have empty lines between the requests.
  while ((at = log.indexOf(ARRAY, at)) >= 0) {
    const start = at
    const words = readLength()
    for (let word = 0, isMessage = false; word < words; word++) {
      const length = readLength()
      if (isMessage) log.fill(0, at, at + length)
      else if (word === 1 && words === 2 && has(at, PREFIXES.message) && has(start, PING))
        log.fill(0, at + PREFIXES.message.length, at + length)
      else if (word === 1 && words === 2 && has(at, OUTBOX) && has(start, PING))
        blankLastWord(log.subarray(at + PREFIXES.metadata.length, at + length))
      else if (word === 0 && words === 3 && lengths.includes(length))
        isMessage = names.includes(upperCase(latin1(log, at, length)))
      at += length + 2
    }
  }
}

function blankLastWord(body: Uint8Array): void {
  const words = new Args()
  if (findWords(body, 0, body.length, words)) body.fill(0, words.off[words.argc - 1])
}
