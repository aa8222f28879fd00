/* An open load (`schedule.ts`) of 10,000 SET and 1,000 GET per second for random keys, in its own thread. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker, workerData } from 'node:worker_threads'
import { encodeRequest } from '../support/raw-client.ts'
import { follow, type Schedule } from './schedule.ts'

/** All keys have values of this size, so that every reply to a GET has the same length. */
const valueBytes = 64
const keyDigits = 12
const setsPerMs = 10
const getReply = `$${valueBytes}\r\n`.length + valueBytes + 2
const longestMs = 600_000
/** Until then V8 compiles the load's own code. */
const warmUpMs = 4000

/** A different value for each `seed`, as hard to compress as hexadecimal text. */
export function textOf(seed: number): string {
  let text = ''
  for (let i = 1; i <= valueBytes / 8; i++)
    text += (Math.imul(seed + i, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')
  return text
}

export const keyOf = (at: number): string => `key:${String(at).padStart(keyDigits, '0')}`

interface Task {
  scheduled: { port: number; keys: number; words: Int32Array; times: Float32Array }
}

/** Indexes of the words that the threads share: GETs answered, and whether to stop. */
const ANSWERED = 0
const ENOUGH = 1

/** Returns how long each GET took while `work` ran, in milliseconds from when it was due. */
export type During = (work: () => Promise<unknown>) => Promise<number[]>

/** Keeps up the load on `keys` existing keys while `course` runs. */
export async function underLoad<T>(
  port: number,
  keys: number,
  course: (during: During) => Promise<T>,
): Promise<T> {
  const words = new Int32Array(new SharedArrayBuffer(8))
  const times = new Float32Array(new SharedArrayBuffer(4 * longestMs))
  const task: Task = { scheduled: { port, keys, words, times } }
  const ended = once(new Worker(new URL(import.meta.url), { workerData: task }), 'exit')
  try {
    await sleep(warmUpMs)
    return await course(async work => {
      const from = Atomics.load(words, ANSWERED)
      await work()
      return Array.from(times.subarray(from, Atomics.load(words, ANSWERED)))
    })
  } finally {
    Atomics.store(words, ENOUGH, 1)
    await ended
  }
}

/** Returns a function that gives `requests` other keys, in place: garbage would delay the thread. */
function withRandomKeys(requests: readonly string[][], keys: number): () => Buffer {
  const bytes = Buffer.concat(requests.map(encodeRequest))
  const ends = Array.from(bytes.latin1Slice().matchAll(/key:\d+/g), key => key.index + key[0].length)
  return () => {
    for (const end of ends) {
      let rest = Math.floor(Math.random() * keys)
      for (let i = 1; i <= keyDigits; i++, rest = Math.floor(rest / 10)) bytes[end - i] = 48 + (rest % 10)
    }
    return bytes
  }
}

function run({ port, keys, words, times }: Task['scheduled']): Promise<void> {
  const sets = Array.from({ length: setsPerMs }, (_, i) => ['SET', keyOf(0), textOf(i)])
  const writer: Schedule = {
    dueMs: at => at,
    request: withRandomKeys(sets, keys),
    replyBytes: () => setsPerMs * '+OK\r\n'.length,
    answered() {},
  }
  const reader: Schedule = {
    dueMs: at => at + 0.5,
    request: withRandomKeys([['GET', keyOf(0)]], keys),
    replyBytes: () => getReply,
    answered(at, ms) {
      if (at === longestMs) throw new Error('the load has run for too long')
      times[at] = ms
      Atomics.store(words, ANSWERED, at + 1)
    },
  }
  return follow(port, [writer, reader], () => Atomics.load(words, ENOUGH) === 1)
}

const task = workerData as Partial<Task> | null
if (task?.scheduled) await run(task.scheduled)
