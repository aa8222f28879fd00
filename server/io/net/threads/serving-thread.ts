/**
 * The program of an I/O thread, which `io-thread.ts` starts. It reads its sockets into the ring of reports,
 * and does what the ring of orders says. It decides nothing about clients.
 */

import { Socket, type SocketConstructorOpts } from 'node:net'
import type { SecureContext } from 'node:tls'
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { viewedBuffer } from '../../../../shared/bytes/view.ts'
import { loadFfi } from '../../../../shared/io/ffi.ts'
import { onreadOf, readInto } from '../../../../shared/io/net/read-into.ts'
import { userNamesOf } from '../../../../shared/io/tls/certificate-names.ts'
import { shakeHands } from '../../../../shared/io/tls/handshake.ts'
import { Bell } from './bell.ts'
import {
  type CertificateNames,
  Order,
  Report,
  type RingPlace,
  type Securing,
  type Setup,
} from './protocol.ts'
import { BYTES, RECORD_MAX, RING_BYTES, RingReader, RingWriter } from './ring.ts'
import { ServedSocket } from './served-socket.ts'
import { awaitMark, reachMark } from './write-order.ts'

/** In a round with more reads than this, the main thread begins before the round has ended. */
const READS_PER_BATCH = 64

const setup = workerData as Setup
const { marks, messages } = setup
const memoryOf = ({ address }: RingPlace): ArrayBuffer => loadFfi().toArrayBuffer(address, RING_BYTES, false)
const bell = new Bell(setup.bell)
const mainBell = new Bell(setup.mainBell)
const orders = new RingReader(memoryOf(setup.orders), setup.orders.positions, mainBell)
const reports = new RingWriter(memoryOf(setup.reports), setup.reports.positions, mainBell)
const readBuffer = viewedBuffer(RECORD_MAX)

/** By their numbers. An order may come for one that has closed meanwhile. */
const sockets: (ServedSocket | null)[] = []
/** How to abort each handshake that is under way. */
const handshakes = new Map<number, () => void>()
/** Those that are not read until the ring of reports has room. */
const throttled = new Set<ServedSocket>()
let secureContext: SecureContext
/** Whether `publishLate` will be called. */
let publishes = false
let reads = 0

// Reports ---------------------------------------------------------------------------------------------------

function received(id: number, chunk: Uint8Array, n: number): void {
  const served = sockets[id]
  if (!served) return
  reports.putBytes(id, chunk, 0, n)
  if (reports.isFull) {
    served.socket.pause()
    throttled.add(served)
  }
  if (++reads === READS_PER_BATCH) publish()
  else wrote()
}

function report(kind: number, id: number, value = 0): void {
  if (kind === Report.closed) sockets[id] = null
  reports.put(kind, id, value)
  wrote()
}

/** The main thread is woken once for all that a round of the event loop has read. */
function wrote(): void {
  if (publishes) return
  publishes = true
  setImmediate(publishLate)
}

function publishLate(): void {
  publishes = false
  publish()
}

function publish(): void {
  reads = 0
  reports.publish()
  if (reports.isFull || throttled.size === 0) return
  for (const served of throttled) served.resume()
  throttled.clear()
}

// Orders ----------------------------------------------------------------------------------------------------

function open(fd: number, more: SocketConstructorOpts): Socket {
  // First this: a descriptor that is closed twice may be another file's by then.
  Atomics.add(setup.adopted, 0, 1)
  return new Socket({ fd, allowHalfOpen: true, pauseOnCreate: true, ...more } as SocketConstructorOpts)
}

function adopt(id: number, fd: number): void {
  const onread = onreadOf(readBuffer, (bytes, n) => received(id, bytes, n))
  sockets[id] = new ServedSocket(id, open(fd, { onread }), fd, report)
}

function secure(id: number, fd: number): void {
  const { terms, options } = receiveMessageOnPort(messages)!.message as Securing
  if (options !== null) secureContext = process.getBuiltinModule('node:tls').createSecureContext(options)
  const abort = shakeHands(open(fd, {}), secureContext, terms, {
    secured(socket) {
      handshakes.delete(id)
      const served = new ServedSocket(id, socket, -1, report)
      sockets[id] = served
      readInto(socket, readBuffer, (bytes, n) => sockets[id] === served && received(id, bytes, n))
      const names: CertificateNames = { CN: userNamesOf(socket, 'CN'), URI: userNamesOf(socket, 'URI') }
      messages.postMessage(names)
      report(Report.secured, id)
    },
    failed(failure) {
      handshakes.delete(id)
      messages.postMessage(failure)
      report(Report.failed, id)
      report(Report.closed, id)
    },
  })
  handshakes.set(id, abort)
}

/** TLS passes on one write per round of the event loop, so this waits for a round without progress. */
function reachLastMark(mark: number, before: number): void {
  let waiting = 0
  for (const served of sockets) waiting += served?.socket.writableLength ?? 0
  if (waiting === 0 || waiting === before) reachMark(marks, setup.number, mark)
  else setImmediate(() => setImmediate(reachLastMark, mark, waiting))
}

function obey(kind: number, id: number, value: number): void {
  switch (kind) {
    case Order.adopt:
      return adopt(id, value)
    case Order.secure:
      return secure(id, value)
    case Order.mark:
      return reachMark(marks, setup.number, value)
    case Order.lastMark:
      return reachLastMark(value, -1)
    case Order.follow:
      // The other thread has only to write, which takes less time than a round of the event loop.
      awaitMark(marks, id, value, Number.POSITIVE_INFINITY)
      return
    default:
      if (kind === Order.destroy) handshakes.get(id)?.()
      sockets[id]?.obey(kind, value)
  }
}

function work(): void {
  orders.look()
  while (orders.next()) {
    const { kind, id, value, at } = orders
    if (kind === BYTES) sockets[id]?.send(orders.bytes, at, at + value)
    else obey(kind, id, value)
  }
  orders.release()
  if (reports.isFull) publish()
  if (!bell.sleep(hasWork, work)) setImmediate(work)
}

function hasWork(): boolean {
  return orders.look() || reports.canRefill
}

// A sleeping bell does not keep the event loop alive.
parentPort!.ref()
parentPort!.postMessage('started')
work()
