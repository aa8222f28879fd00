/**
 * Each server pod notes on its volume which server is the primary, and since when. Sentinels that have lost
 * their state recover it from these notes (first-view.ts). The notes are ordered by the clock, because epochs
 * begin again when the sentinels' state is lost.
 */

import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { hashOf } from '../../shared/acl/user.ts'
import { trim, wordsOf } from '../../shared/bytes/ascii.ts'
import { BeyondRepair, plain, stamped } from '../../shared/disk/checked-text.ts'
import {
  existsChecked,
  readChecked,
  repairChecked,
  replaceWithTwin,
  setAside,
} from '../../shared/io/disk/checked-files.ts'
import type { Answer, Peer } from '../../shared/io/net/conversation.ts'
import { awaitOpening } from '../../shared/io/net/opening.ts'
import { keyFinder, linkContext } from '../../shared/io/tls/link-key.ts'
import { ANSWER_MS, contact } from './contact.ts'
import { samePeer } from './find-primary.ts'
import { nodeSecretOf, type Pod } from './pod.ts'
import { serviceOf } from './pod-names.ts'
import { writeWithTwin } from './volume.ts'

export interface LastPrimary {
  /** null: the volume is new. */
  readonly primary: Peer | null
  /** Wall-clock ms, or RUNNING. */
  readonly since: number
}

/** What a running server says is later than any note. */
export const RUNNING = Number.MAX_SAFE_INTEGER

/** Before the name of a primary outside the release (follow/). No tool can dial it with our password. */
export const OUTSIDE = 'outside/'

const NOTE_AGAIN_MS = 1000
const FILE = 'last-primary'
const WRONG_STAMP = 'crc32:0:00000000'
const WAITING = 'WAITING for the sentinels; last primary:'

/** The checksum is the first word of the file, because earlier releases read the last three. */
function stampLast(content: string): string {
  const text = trim(plain(content))
  if (/^(?!crc32:)[^ ]+ \d+ \d+$/.test(text)) return text
  const [, stamp = WRONG_STAMP, note = ''] = /^(crc32:\d+:[0-9a-f]{8}) (.*)$/.exec(text) ?? []
  return `${note} ${stamp}`
}

/** `<host> <port> <since>`, or '' */
function readNote(pod: Pod): string {
  return wordsOf(readChecked(join(pod.dataDirectory, FILE), stampLast)?.text ?? '')
    .slice(0, 3)
    .join(' ')
}

function parseNote(text: string): LastPrimary {
  const [, host, port, since] = /([^ \t-\r]+) (\d+) (\d+)$/.exec(text) ?? []
  if (host === undefined) return { primary: null, since: 0 }
  return { primary: { host, port: Number(port) }, since: Number(since) }
}

export function isOutside(primary: Pick<Peer, 'host'> | null): boolean {
  return primary?.host.startsWith(OUTSIDE) ?? false
}

/** Whether a server of this release, `own`, follows one of the other site. */
export function isAbroad(primary: Peer | null, own: Peer): boolean {
  return primary !== null && !isOutside(primary) && serviceOf(primary.host) !== serviceOf(own.host)
}

export function hasNote(pod: Pod): boolean {
  return existsChecked(join(pod.dataDirectory, FILE))
}

function noteOf({ host, port }: Peer, serial: number): string {
  return stamped([`${host} ${port} ${Date.now()} `], serial).replace(/(.*) (.*)/, '$2 $1')
}

/** Above that of the files. It follows the clock, so that `noteNow` and `primaryNotes` need share nothing. */
function nextSerial(path: string): number {
  return Math.max(Date.now(), (readChecked(path, stampLast)?.serial ?? 0) + 1)
}

/** Notes this pod as the primary, and waits for the disk. */
export function noteNow(pod: Pod): void {
  const path = join(pod.dataDirectory, FILE)
  writeWithTwin(path, noteOf(pod, nextSerial(path)), 0o644)
}

/** Whether this is the reply of `showingNote`. */
export function isWaiting(error: Error): boolean {
  return error.message.includes(WAITING)
}

/** Returns a function that notes the primary if it has changed. A failover does not wait for the disk. */
export function primaryNotes(pod: Pod, log: (text: string) => void): (primary: Peer) => void {
  const path = join(pod.dataDirectory, FILE)
  try {
    if (hasNote(pod)) repairChecked(path, log, stampLast)
  } catch (error) {
    if (!(error instanceof BeyondRepair)) throw error
    setAside(path, 'neither it nor its twin is sound', 'The primary is noted anew.', log)
  }
  let serial = nextSerial(path)
  let last = parseNote(readNote(pod)).primary
  let written = Promise.resolve()
  return primary => {
    if (isOutside(primary) || (last !== null && samePeer(last, primary))) return
    last = primary
    serial = Math.max(Date.now(), serial + 1)
    const note = noteOf(primary, serial)
    const write = (isFirst: boolean): void => {
      written = written
        .then(() => (last === primary ? replaceWithTwin(path, note, 0o644) : undefined))
        .catch((error: Error) => {
          if (isFirst) log(`The primary could not be noted, which is tried again: ${error.message}`)
          setTimeout(write, NOTE_AGAIN_MS, false).unref()
        })
    }
    write(true)
  }
}

/** Until `wait` ends, answers any request on the server's port with an error that contains the note. */
export async function showingNote<T>(pod: Pod, address: string, wait: () => Promise<T>): Promise<T> {
  const reply = `-${WAITING} ${readNote(pod)}\r\n`
  const answer = (socket: Socket) => {
    socket.on('error', () => {})
    socket.setTimeout(ANSWER_MS.quick, () => socket.destroy())
    socket.once('data', () => socket.end(reply))
  }
  const tls = process.getBuiltinModule('node:tls')
  const hashes = [pod.password, ...(pod.passwords ?? [])]
    .flatMap(password => [password, nodeSecretOf({ ...pod, password })])
    .map(secret => hashOf(Buffer.from(secret)))
  const findKey = keyFinder(() => hashes)
  const pskCallback = (_: unknown, identity: string): Buffer | null => findKey(identity)
  const screen = (raw: Socket): void => {
    awaitOpening(raw, ANSWER_MS.quick, opening => {
      if (opening === 'plain') answer(raw.resume())
      if (opening !== 'encrypted') return
      const options = { isServer: true, secureContext: linkContext(), pskCallback }
      answer(new tls.TLSSocket(raw, options))
    })
  }
  const { cert, key } = pod.secure ?? {}
  const listener =
    pod.secure === null
      ? createServer({ pauseOnConnect: true }, screen)
      : tls.createServer({ cert, key }, answer)
  await once(listener.listen(pod.port, address), 'listening')
  return wait().finally(() => listener.close())
}

/** The primary according to a server pod, whether it runs or waits; null: it does not answer. */
export async function askServer(pod: Pod, peer: Peer, withinMs?: number): Promise<LastPrimary | null> {
  try {
    using server = await contact(pod, 'server', peer, withinMs)
    const [role, host, port] = (await server.ask('ROLE')) as Answer[]
    return { primary: role === 'master' ? peer : { host: String(host), port: Number(port) }, since: RUNNING }
  } catch (error) {
    return error instanceof Error && isWaiting(error) ? parseNote(error.message) : null
  }
}
