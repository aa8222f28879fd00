/**
 * The TLS of an encrypted link, on a plain socket that our event loop reads. Node's TLS socket would take
 * each message through libuv and its streams, which costs several times as much as the encryption. OpenSSL
 * does the whole protocol, on buffers in memory.
 */
import type { Socket } from 'node:net'
import { copyBytes } from '../../bytes/copy.ts'
import { viewedBuffer, withView } from '../../bytes/view.ts'
import { loadFfi } from '../ffi.ts'
import type { Reader } from '../net/read-into.ts'
import { descriptorOf } from '../net/socket-handle.ts'
import { writeCopy } from '../net/write-copy.ts'
import { writeNow } from '../net/write-now.ts'
import { bare, context, type Keying, shake, ssl, takeError } from './libssl.ts'

const PIECE = 64 * 1024
/** The most bytes in a record, and more than the records of a piece add to it. */
const RECORD = 16 * 1024
const SSL_READING = 3
const RECEIVED_SHUTDOWN = 2

/** Has bytes only from one call to the next. */
const PASSING = viewedBuffer(PIECE + RECORD)
/** Has what is being delivered, during which the reader may send. */
const CLEAR = viewedBuffer(PIECE + RECORD)
const [PASSING_AT, CLEAR_AT] = [PASSING, CLEAR].map(each => loadFfi().getRawPointer(each)) as [bigint, bigint]

/** A failure destroys the socket with an error that has OpenSSL's `library` and `reason`, as Node's have. */
export class LinkCipher {
  private readonly socket: Socket
  private readonly fd: number
  private readonly session = ssl.SSL_new(context)
  private readonly input = ssl.BIO_new(ssl.BIO_s_mem())
  private readonly output = ssl.BIO_new(ssl.BIO_s_mem())
  /** Null when the handshake is complete. */
  private keying: Keying | null
  private readonly secured: () => void

  /** @param socket connected; the cipher is freed with it */
  constructor(socket: Socket, keying: Keying, secured: () => void) {
    this.socket = socket
    this.fd = descriptorOf(socket)
    this.keying = keying
    this.secured = secured
    ssl.SSL_set_bio(this.session, this.input, this.output)
    const destroy = socket._destroy
    socket._destroy = (error, done) => {
      ssl.SSL_free(this.session)
      destroy.call(socket, error, done)
    }
    if (typeof keying !== 'function') this.goOn(keying)
  }

  /** Takes up to 64 KiB from the socket. Without a reader, what they say waits for the next call. */
  receive(bytes: Uint8Array, n: number, read: Reader | null): void {
    if (this.socket.destroyed) return
    if (n > PIECE) throw new RangeError('a read is too long')
    copyBytes(bytes, 0, PASSING, 0, n)
    if (n > 0) bare.BIO_write(this.input, PASSING_AT, n)
    if (this.keying !== null) this.goOn(this.keying)
    if (this.keying === null && read !== null) this.deliver(read, n === PIECE)
  }

  private goOn(keying: Keying): void {
    const isComplete = shake(this.session, keying)
    const failure = isComplete || bare.SSL_want(this.session) === SSL_READING ? null : takeError()
    this.flush()
    if (failure !== null) return this.fail(failure)
    if (!isComplete || this.socket.destroyed) return
    if (ssl.SSL_session_reused(this.session) !== 1) return this.fail('the peer does not know the key')
    this.keying = null
    this.secured()
  }

  /** The records of one read are delivered together, and a full read as a full chunk (`Network.dial`). */
  private deliver(read: Reader, isFull: boolean): void {
    const { session, socket } = this
    for (let n = 1; n > 0 && !socket.destroyed;) {
      let size = 0
      while (size <= PIECE && (n = bare.SSL_read(session, CLEAR_AT + BigInt(size), RECORD)) > 0) size += n
      const isBroken = n <= 0 && bare.SSL_want(session) !== SSL_READING && !this.hasPeerEnded
      const failure = isBroken ? takeError() : null
      if (size > 0) read(isFull ? withView(CLEAR.subarray(0, size)) : CLEAR, size)
      if (failure !== null) this.fail(failure)
    }
  }

  private get hasPeerEnded(): boolean {
    return (ssl.SSL_get_shutdown(this.session) & RECEIVED_SHUTDOWN) !== 0 && ssl.ERR_peek_error() === 0n
  }

  /** The caller keeps its buffer. */
  send(buf: Uint8Array, start: number, end: number): void {
    for (let at = start; at < end && this.socket.writable; at += PIECE) {
      const n = Math.min(end - at, PIECE)
      copyBytes(buf, at, PASSING, 0, n)
      if (bare.SSL_write(this.session, PASSING_AT, n) !== n) return this.fail(takeError())
      this.flush()
    }
  }

  private flush(): void {
    const { socket } = this
    for (let n = PASSING.length; n === PASSING.length && socket.writable;) {
      n = bare.BIO_read(this.output, PASSING_AT, PASSING.length)
      const sent = n > 0 ? writeNow(socket, this.fd, PASSING, 0, n) : n
      if (sent < n) writeCopy(socket, PASSING.subarray(sent, n))
    }
  }

  private fail(reason: string): void {
    this.socket.destroy(Object.assign(new Error(reason), { library: 'SSL routines', reason }))
  }
}
