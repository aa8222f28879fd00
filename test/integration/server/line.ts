/* A connection that sends and receives plain bytes, as Latin-1. */
import { connect, type Socket } from 'node:net'
import { expect } from 'vitest'
import { until } from '../../support/appliance.ts'

export class Line {
  readonly socket: Socket
  received = ''
  closed = false

  constructor(at: number | string) {
    this.socket = typeof at === 'number' ? connect(at, '127.0.0.1') : connect(at)
    this.socket.setEncoding('latin1')
    this.socket.on('data', text => {
      this.received += text
    })
    this.socket.on('error', () => {})
    this.socket.on('close', () => {
      this.closed = true
    })
  }

  send(text: string): this {
    this.socket.write(text, 'latin1')
    return this
  }

  /** Waits until everything received equals `text`, or matches it, and discards it. */
  async expect(text: string | RegExp): Promise<void> {
    const settled = expect.poll(() => this.received, { interval: 10 })
    await (typeof text === 'string' ? settled.toBe(text) : settled.toMatch(text))
    this.received = ''
  }

  /** Waits for a match, and discards nothing. */
  sees(pattern: RegExp): Promise<RegExpExecArray> {
    return until(`bytes like ${pattern}`, () => pattern.exec(this.received)!)
  }

  async expectClosed(): Promise<void> {
    await expect.poll(() => this.closed, { interval: 20 }).toBe(true)
  }

  close(): void {
    this.socket.destroy()
  }
}
