/**
 * Writes log lines to standard output or appends them to a file. Each line is one synchronous write, so lines
 * neither interleave nor get lost at exit. Redis opens the log file anew for each line, which allows rotation
 * by renaming; here the descriptor is kept, and the file is reopened when the path no longer refers to it.
 *
 * Departs from Redis: when the reader of a pipe, socket or terminal stalls, Redis blocks; here lines wait in
 * a bounded queue and the server goes on. Lines that do not fit are counted, and their number is logged when
 * the reader is back. The descriptor is polled before each write: O_NONBLOCK would be shared with the other
 * processes that have it, and any of them may clear it. While a disk stalls, lines for a file take the same
 * queue, and another thread writes them.
 */

import { closeSync, fstatSync, openSync, statSync, write, writeSync } from 'node:fs'
import { systemReason } from '../disk/config-files.ts'
import { PIPE_BUF, wouldBlock } from '../libc.ts'

const STDOUT = 1
const QUEUE_BYTES_MAX = 1 << 20
const RETRY_MS = 20
const FLUSH_ATTEMPTS_MAX = 50

export class LogSink {
  avoidsDisk = false
  readonly #path: string
  readonly #onLost: (lines: number) => void
  #fd: number
  /** Whether it is no regular file, so that writes may wait for a reader. */
  #hasReader = false
  #dev = 0
  #ino = 0
  #queue: Buffer[] = []
  #queuedBytes = 0
  #lostLines = 0
  #isWriting = false
  #timer: NodeJS.Timeout | undefined

  /**
   * `path` '' means standard output. `onLost` is called with the number of lines lost to a stalled reader,
   * once it reads again.
   * @throws "Can't open the log file: reason" (Redis's words)
   */
  constructor(path: string, onLost: (lines: number) => void, stdout = STDOUT) {
    this.#path = path
    this.#onLost = onLost
    this.#fd = stdout
    if (path !== '') this.#open()
    else this.#hasReader = !fstatSync(stdout).isFile()
  }

  write(line: string): void {
    if (this.#path !== '' && !this.avoidsDisk && !this.#isWriting) this.#followRename()
    const bytes = Buffer.from(line)
    if (this.#queuedBytes + bytes.length > QUEUE_BYTES_MAX && this.#queue.length > 0) {
      this.#lostLines++
      return
    }
    this.#queue.push(bytes)
    this.#queuedBytes += bytes.length
    this.#goOn()
  }

  #goOn(): void {
    if (this.#isWriting || this.#timer !== undefined) return
    if (!this.avoidsDisk || this.#hasReader || this.#queue.length === 0) return void this.#drain()
    const bytes = Buffer.concat(this.#queue.splice(0))
    this.#queuedBytes = 0
    this.#isWriting = true
    write(this.#fd, bytes, () => {
      this.#isWriting = false
      this.#goOn()
    })
  }

  /** Writes the lines that wait for a stalled reader, for at most about a second. */
  flush(): void {
    const cell = new Int32Array(new SharedArrayBuffer(4))
    for (let attempt = 0; attempt < FLUSH_ATTEMPTS_MAX && !this.#drain(); attempt++) {
      Atomics.wait(cell, 0, 0, RETRY_MS)
    }
  }

  close(): void {
    this.flush()
    clearTimeout(this.#timer)
    if (this.#path !== '') closeSync(this.#fd)
  }

  #open(): void {
    let fd: number
    try {
      fd = openSync(this.#path, 'a', 0o644)
    } catch (error) {
      throw new Error(`Can't open the log file: ${systemReason(error)}`, { cause: error })
    }
    const stats = fstatSync(fd)
    this.#fd = fd
    this.#hasReader = !stats.isFile()
    this.#dev = stats.dev
    this.#ino = stats.ino
  }

  /** If the new file cannot be opened, the old one continues to receive the lines. */
  #followRename(): void {
    try {
      const now = statSync(this.#path, { throwIfNoEntry: false })
      if (now !== undefined && now.ino === this.#ino && now.dev === this.#dev) return
      const old = this.#fd
      this.#open()
      closeSync(old)
    } catch {}
  }

  /** True when nothing is left to write. */
  #drain(): boolean {
    clearTimeout(this.#timer)
    this.#timer = undefined
    while (this.#queue.length > 0) {
      const head = this.#queue[0]!
      const written = this.#writeSome(head)
      if (written === 0) {
        this.#timer = setTimeout(() => this.#drain(), RETRY_MS).unref()
        return false
      }
      this.#queuedBytes -= written
      if (written === head.length) this.#queue.shift()
      else this.#queue[0] = head.subarray(written)
    }
    if (this.#lostLines > 0) {
      const lost = this.#lostLines
      this.#lostLines = 0
      this.#onLost(lost)
    }
    return true
  }

  /** How many bytes were taken without waiting. As in Redis, an error other than EAGAIN loses the line. */
  #writeSome(bytes: Buffer): number {
    try {
      if (!this.#hasReader) return writeSync(this.#fd, bytes)
      return wouldBlock(this.#fd) ? 0 : writeSync(this.#fd, bytes, 0, Math.min(bytes.length, PIPE_BUF))
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EAGAIN' ? 0 : bytes.length
    }
  }
}
