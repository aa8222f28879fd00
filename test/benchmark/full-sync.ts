/* Full syncs to a socket that stands in for a replica: a real one would take the second processor. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { encodeRequest } from '../support/raw-client.ts'
import type { ServerProcess } from '../support/server-process.ts'
import { untilInfo } from './contestants.ts'
import { addRequest, pour, type Type } from './pour.ts'
import { probe, type Waits } from './probe.ts'

const changes = 2000
const patienceMs = 120_000
/** The payload ends with the mark that its first line contains. */
const markBytes = 40

/** Receives a full sync like a replica, and discards it. */
export function fullSync(server: ServerProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let mark = ''
    let head = ''
    let tail = ''
    const buffer = Buffer.allocUnsafeSlow(256 * 1024)
    const callback = (bytes: number): boolean => {
      // Redis refuses PSYNC to a client that has not read all replies.
      if (head === '') socket.write(encodeRequest(['PSYNC', '?', '-1']))
      if (mark === '') {
        head += buffer.latin1Slice(0, Math.min(bytes, 4096))
        mark = /\$EOF:([0-9a-f]{40})\r\n/.exec(head)?.[1] ?? ''
      }
      tail = (tail + buffer.latin1Slice(Math.max(0, bytes - markBytes), bytes)).slice(-markBytes)
      if (mark !== '' && tail === mark) socket.destroy()
      return true
    }
    const socket = connect({ port: server.port, host: '127.0.0.1', onread: { buffer, callback } })
    const late = setTimeout(() => socket.destroy(new Error('the full sync did not end')), patienceMs)
    socket.write(encodeRequest(['REPLCONF', 'capa', 'eof', 'capa', 'psync2']))
    socket.on('error', reject)
    socket.on('close', () => {
      clearTimeout(late)
      resolve()
    })
  })
}

/** A request that removes element number `at`, or sets it in a list. */
function takeRequest(type: Type, at: number): string {
  const element = `element:${String(at).padStart(12, '0')}`
  const words = {
    set: ['SREM', 'big', element],
    hash: ['HDEL', 'big', element],
    zset: ['ZREM', 'big', element],
    list: ['LSET', 'big', String(at % 1000), 'another'],
  }
  return encodeRequest(words[type]).toString('latin1')
}

/** Adds new elements and removes old ones, at different places. */
async function change(server: ServerProcess, type: Type, elements: number): Promise<void> {
  const client = await server.connect()
  for (let i = 0; i < changes; i++) {
    const at = (i * 7919) % elements
    client.write(takeRequest(type, at) + addRequest(type, 'big', elements + i, elements + i + 1))
    await client.next()
    await client.next()
  }
  client.close()
}

/**
 * The waiting times while a collection of this many elements changes during a full sync. The socket does not
 * read meanwhile, so the collection is not in the stream yet when it changes.
 */
export async function whileChanged(server: ServerProcess, type: Type, elements: number): Promise<Waits> {
  await pour(server.port, type, 'big', elements)
  const replica = connect(server.port, '127.0.0.1')
  // Waits until the server has finished with our connection.
  replica.on('error', () => {})
  try {
    return await probe(server, async () => {
      await sleep(200)
      replica.write(encodeRequest(['REPLCONF', 'capa', 'eof', 'capa', 'psync2']))
      await once(replica, 'data')
      replica.pause()
      replica.write(encodeRequest(['PSYNC', '?', '-1']))
      await untilInfo(server, 'sync_full', syncs => syncs > 0)
      await change(server, type, elements)
    })
  } finally {
    replica.destroy()
  }
}
