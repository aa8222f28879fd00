/**
 * Each server pod notes on its volume which server is the primary, and since when. Sentinels that have lost
 * their state recover it from these notes (first-view.ts). The notes are ordered by the clock, because epochs
 * begin again when the sentinels' state is lost.
 */

import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { trim } from '../../shared/bytes/ascii.ts'
import { writeFileLater } from '../../shared/io/disk/small-files.ts'
import { type Answer, Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import { samePeer } from './find-primary.ts'
import type { Pod } from './pod.ts'
import { writePrivate } from './volume.ts'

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

const FILE = 'last-primary'
const WAITING = 'WAITING for the sentinels; last primary:'
const ANSWER_WITHIN_MS = 1000

/** `<host> <port> <since>`, or '' */
function readNote(pod: Pod): string {
  const path = join(pod.dataDirectory, FILE)
  return existsSync(path) ? trim(readFileSync(path, 'utf8')) : ''
}

function parseNote(text: string): LastPrimary {
  const [, host, port, since] = /([^ \t-\r]+) (\d+) (\d+)$/.exec(text) ?? []
  if (host === undefined) return { primary: null, since: 0 }
  return { primary: { host, port: Number(port) }, since: Number(since) }
}

export function isOutside(primary: Pick<Peer, 'host'> | null): boolean {
  return primary?.host.startsWith(OUTSIDE) ?? false
}

export function hasNote(pod: Pod): boolean {
  return readNote(pod) !== ''
}

function noteOf({ host, port }: Peer): string {
  return `${host} ${port} ${Date.now()}\n`
}

/** Notes this pod as the primary, and waits for the disk. */
export function noteNow(pod: Pod): void {
  writePrivate(join(pod.dataDirectory, FILE), [noteOf(pod)], 0o644)
}

/** Whether this is the reply of `showingNote`. */
export function isWaiting(error: Error): boolean {
  return error.message.startsWith(WAITING)
}

/** Returns a function that notes the primary if it has changed. A failover does not wait for the disk. */
export function primaryNotes(pod: Pod, log: (text: string) => void): (primary: Peer) => void {
  const path = join(pod.dataDirectory, FILE)
  let last = parseNote(readNote(pod)).primary
  let written = Promise.resolve()
  return primary => {
    if (isOutside(primary) || (last !== null && samePeer(last, primary))) return
    last = primary
    const note = noteOf(primary)
    written = written
      .then(() => writeFileLater(path, Buffer.from(note)))
      .catch((error: Error) => log(`The primary could not be noted: ${error.message}`))
  }
}

/** Until `wait` ends, answers any request on the server's port with an error that contains the note. */
export async function showingNote<T>(pod: Pod, address: string, wait: () => Promise<T>): Promise<T> {
  const reply = `-${WAITING} ${readNote(pod)}\r\n`
  const answer = (socket: Socket) => {
    socket.on('error', () => {})
    socket.setTimeout(ANSWER_WITHIN_MS, () => socket.destroy())
    socket.once('data', () => socket.end(reply))
  }
  const { cert, key } = pod.secure ?? {}
  const listener =
    pod.secure === null
      ? createServer(answer)
      : process.getBuiltinModule('node:tls').createServer({ cert, key }, answer)
  await once(listener.listen(pod.port, address), 'listening')
  return wait().finally(() => listener.close())
}

/** The primary according to a server pod, whether it runs or waits; null: it does not answer. */
export async function askServer(pod: Pod, server: Peer, ms = ANSWER_WITHIN_MS): Promise<LastPrimary | null> {
  const login = [pod.serverUser ?? '', pod.password] as const
  const answer: Answer = await Conversation.open(server, ms, login, pod.secure)
    .then(conversation => conversation.ask('ROLE').finally(() => conversation.close()))
    .catch((error: Error) => error)
  if (answer instanceof Error && isWaiting(answer)) return parseNote(answer.message)
  if (!Array.isArray(answer)) return null
  const [role, host, port] = answer
  return { primary: role === 'master' ? server : { host: String(host), port: Number(port) }, since: RUNNING }
}
