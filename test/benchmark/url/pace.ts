/* An application's load: 5,000 requests a second from 50 connections, evenly spaced, of which a fifth write. */
import { encodeRequest } from '../../support/raw-client.ts'
import { follow, type Schedule } from '../schedule.ts'
import { keyOf } from '../scheduled-load.ts'

const PER_SECOND = 5000
const CONNECTIONS = 50
/** A proxy has accepted and attached the new connections by then. */
const SETTLED_MS = 50

/**
 * Blocks this thread, and returns the sorted times from when each request was due, in ms.
 * @param keys so many exist, each with a value of `valueBytes`
 */
export async function pace(port: number, seconds: number, keys: number, valueBytes: number) {
  const times = new Float32Array(Math.ceil(seconds * PER_SECOND))
  const value = 'x'.repeat(valueBytes)
  const getBytes = `$${valueBytes}\r\n${value}\r\n`.length
  const writes = (key: number) => (key + Math.floor(key / CONNECTIONS)) % 5 === 0
  const requests = Array.from({ length: keys }, (_, key) =>
    encodeRequest(writes(key) ? ['SET', keyOf(key), value] : ['GET', keyOf(key)]),
  )
  const schedules = Array.from({ length: CONNECTIONS }, (_, connection): Schedule => {
    const number = (at: number) => at * CONNECTIONS + connection
    return {
      dueMs: at => (number(at) < times.length ? SETTLED_MS + (number(at) * 1000) / PER_SECOND : Infinity),
      request: at => requests[number(at) % keys]!,
      replyBytes: at => (writes(number(at) % keys) ? '+OK\r\n'.length : getBytes),
      answered: (at, ms) => void (times[number(at)] = ms),
    }
  })
  await follow(port, schedules)
  return times.sort()
}
