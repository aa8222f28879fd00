/**
 * Learns which keys change at the source. Even the replication log only supplies names: its commands would
 * have other results on a target that expires keys itself or has other shards, and cannot be sent twice.
 */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { IDLE_MS_MAX, type Session } from '../../core/connect/session.ts'
import { listIn, type Value } from '../../core/connect/values.ts'
import { keysOfRequest } from '../../core/files/request-keys.ts'
import { setting } from '../restore/destination.ts'
import { ANY_DB, type Changes } from './changes.ts'
import { bytesOf } from './readers/reader.ts'

/** A replica that is silent for longer counts as lagging. */
const BEAT_MS = { log: 1000, notifications: 4000 }
/** What the protocol adds to a word, and the shortest write to its key. */
const FRAME_BYTES = { word: 6, write: 20 }

/** Reads in the background until the connection ends. */
function listen(
  session: Session,
  changes: Changes,
  beat: string[],
  beatMs: number,
  hear: (message: Value[]) => void,
): void {
  const timer = setInterval(() => session.send(beat), Math.min(beatMs, session.patienceMs / 3))
  const read = async (): Promise<never> => {
    for (;;) for (const message of await session.values()) hear(listIn<Value>(message))
  }
  session.send(beat)
  read().catch(error => {
    clearInterval(timer)
    changes.failure ??= error
  })
}

export const BY_TRACKING = 'the notifications of CLIENT TRACKING'
export const BY_COMPARING = 'slow comparisons alone, because the source refuses notifications'

const INVALIDATIONS = ['SUBSCRIBE', '__redis__:invalidate']
const KEY_EVENTS = ['PSUBSCRIBE', '__key*@*__:*']

/** The reply counts in `echoes`. It repeats the subscription, because the source may refuse PING. */
export function askForEcho(subscriber: Session, feedName: string): void {
  subscriber.send(feedName === BY_TRACKING ? INVALIDATIONS : KEY_EVENTS)
}

/** Returns what it follows by, in words. It changes no setting of the source. */
export async function followNotifications(session: Session, changes: Changes): Promise<string> {
  session.letIdle()
  const id = await session.textOf('CLIENT', 'ID')
  const tracks =
    (await session.errorOf('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id, 'BCAST')) === null &&
    (await session.errorOf(...INVALIDATIONS)) === null
  const events = tracks ? null : await setting(session, 'notify-keyspace-events')
  const isSubscribed = tracks || (await session.errorOf(...KEY_EVENTS)) === null
  const hear = (db: number, key: string): void => {
    changes.add(db, key)
    changes.noteWrite(key.length + FRAME_BYTES.write)
  }
  // A `timeout` spares only a connection with a subscription.
  const beatMs = isSubscribed ? BEAT_MS.notifications : IDLE_MS_MAX
  listen(session, changes, ['PING'], beatMs, ([kind, , subject, detail]) => {
    if (kind === 'subscribe' || kind === 'psubscribe') changes.echoes++
    else if (kind === 'message') {
      if (subject === null) changes.wasFlushed = true
      for (const key of listIn(subject)) hear(ANY_DB, key)
    } else if (kind === 'pmessage') {
      const [, form, db, rest] = /^__key(space|event)@(\d+)__:(.*)$/s.exec(String(subject)) ?? []
      if (form !== undefined) hear(Number(db), form === 'space' ? rest! : String(detail))
    }
  })
  if (tracks) return BY_TRACKING
  if (!isSubscribed) return BY_COMPARING
  const areOn = /A/.test(events ?? '') && /[KE]/.test(events ?? '')
  if (areOn) return 'keyspace notifications'
  return 'keyspace notifications, which come only if you set notify-keyspace-events to EA at the source'
}

/** After the snapshot. It confirms no offset, so that no WAIT at the source takes the tool for a copy. */
export async function followLog(session: Session, changes: Changes, onReplconf: () => void): Promise<void> {
  const commands = (await import('../check/configuration.ts')).commandsOf('server')
  // A replica passes its primary's log on, which need not begin with SELECT.
  let db = ANY_DB
  session.patienceMs = Infinity
  changes.areComplete = true
  listen(session, changes, ['REPLCONF', 'ACK', '0'], BEAT_MS.log, message => {
    const words = message as string[]
    const name = upperCase(words[0] ?? 'PING')
    if (name === 'SELECT') db = Number(words[1])
    else if (name === 'REPLCONF') onReplconf()
    else if (/^FLUSH(ALL|DB)$/.test(name)) changes.wasFlushed = true
    else if (name === 'SWAPDB') changes.needsSweep = true
    else if (/^(FUNCTION$|_?FT\.(?!SUG))/.test(name)) changes.needsDefinitions = true
    else if (name !== 'SPUBLISH' && words.length > 1) {
      // Most commands that Holdfast lacks have their key first.
      const keys = keysOfRequest(commands, words) ?? [[words[1]!]]
      if (keys.length > 0) changes.noteWrite(bytesOf(words) + FRAME_BYTES.word * words.length)
      for (const [key, its = db] of keys) changes.add(Number(its), key)
    }
  })
}
