/*
 * An open load: requests are sent by a schedule, whether or not earlier ones were answered, and each reply is
 * timed from the moment when its request was due. So a server that stops for 100 ms delays every request of
 * that time, as its clients would see it; a load that waits for each reply would count one.
 *
 * The load's own delays are part of the times, so it must be light. One thread sends and receives, and sleeps
 * in ppoll(2), because a timer of the event loop is up to 2 ms late. Linux only.
 */
import { once } from 'node:events'
import { readSync, writeSync } from 'node:fs'
import { Socket } from 'node:net'
import { loadFfi } from '../../shared/io/ffi.ts'

const POLLIN = 1
/** How long a reply may take, ms. */
const patienceMs = 60_000

/** The requests of one connection, numbered from 0. */
export interface Schedule {
  /** Milliseconds after the start; infinite when there are no more requests. */
  dueMs(at: number): number
  /** Valid until the next call. */
  request(at: number): Uint8Array
  replyBytes(at: number): number
  /** The reply is complete, `ms` after its request was due. */
  answered(at: number, ms: number): void
}

const scratch = Buffer.allocUnsafeSlow(65536)

class Connection {
  readonly fd: number
  private readonly schedule: Schedule
  private sent = 0
  private answered = 0
  /** Bytes of the next reply that have arrived. */
  private received = 0

  constructor(socket: Socket, schedule: Schedule) {
    this.fd = (socket as unknown as { _handle: { fd: number } })._handle.fd
    this.schedule = schedule
  }

  get waits(): boolean {
    return this.answered < this.sent
  }

  /** Sends the next request if it is due; returns when the one after those sent is. */
  send(nowMs: number): number {
    const { schedule } = this
    if (schedule.dueMs(this.sent) <= nowMs) writeAll(this.fd, schedule.request(this.sent++))
    return schedule.dueMs(this.sent)
  }

  receive(nowMs: number): void {
    const { schedule } = this
    const bytes = readSync(this.fd, scratch, 0, scratch.length, -1)
    if (bytes === 0) throw new Error('the server closed the connection')
    this.received += bytes
    for (; this.waits && this.received >= schedule.replyBytes(this.answered); this.answered++) {
      this.received -= schedule.replyBytes(this.answered)
      schedule.answered(this.answered, nowMs - schedule.dueMs(this.answered))
    }
    if (!this.waits && this.received > 0) throw new Error(`unexpected: ${scratch.latin1Slice(0, bytes)}`)
  }
}

/** Blocks the thread until all requests are answered, or `stops` returns true. */
export async function follow(
  port: number,
  schedules: readonly Schedule[],
  stops = () => false,
): Promise<void> {
  const types = { return: 'i32', arguments: ['pointer', 'u64', 'pointer', 'pointer'] } as const
  const { ppoll } = loadFfi()!.dlopen(null, { ppoll: types }).functions
  const sockets = schedules.map(() => new Socket().setNoDelay().connect(port, '127.0.0.1'))
  await Promise.all(sockets.map(socket => once(socket, 'connect')))
  const connections = schedules.map((schedule, i) => new Connection(sockets[i]!, schedule))
  /** An array of struct pollfd, and a struct timespec. */
  const polled = Int32Array.from(connections.flatMap(({ fd }) => [fd, POLLIN]))
  const timeout = new Int32Array(4)
  const start = performance.now()
  while (!stops()) {
    let next = Number.POSITIVE_INFINITY
    for (const each of connections) next = Math.min(next, each.send(performance.now() - start))
    const allSent = next === Number.POSITIVE_INFINITY
    if (allSent && !connections.some(each => each.waits)) break
    const ms = allSent ? patienceMs : Math.max(0, start + next - performance.now())
    timeout[0] = ms / 1000
    timeout[2] = (ms % 1000) * 1e6
    if (ppoll(polled, BigInt(connections.length), timeout, 0n) === 0 && allSent) throw new Error('no reply')
    for (let i = 0; i < connections.length; i++) {
      if (polled[2 * i + 1] !== POLLIN) connections[i]!.receive(performance.now() - start)
    }
  }
  for (const socket of sockets) socket.destroy()
}

/** If the kernel accepts no more for now, the schedule waits, and the replies count as late. */
function writeAll(fd: number, bytes: Uint8Array): void {
  for (let from = 0, waitedMs = 0; from < bytes.length;) {
    try {
      from += writeSync(fd, bytes, from)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN' || ++waitedMs > patienceMs) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)
    }
  }
}
