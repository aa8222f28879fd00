/*
 * The floor: a Node process that reads as many bytes as a pipeline has, writes the replies that it was given,
 * and does nothing else. It reads and writes in the cheapest way that Node has, so its cost is that of the
 * kernel and of Node.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { readInto } from '../../shared/io/net/read-into.ts'
import { readBuffer, writeDirectly } from './closed-load.ts'

interface Exchange {
  requestBytes: number
  replies: Uint8Array
}

export interface BareNode {
  port: number
  pid: number
  /** Sets what it does from now on. */
  answer(exchange: Exchange): Promise<void>
  stop(): void
}

export async function startBareNode(tls?: { cert: string; key: string }): Promise<BareNode> {
  const child = fork(import.meta.filename, tls ? [tls.cert, tls.key].map(btoa) : [], {
    serialization: 'advanced',
  })
  const heard = async () => (await once(child, 'message', { signal: AbortSignal.timeout(60_000) }))[0]
  return {
    port: await heard(),
    pid: child.pid!,
    answer: exchange => {
      child.send(exchange)
      return heard()
    },
    stop: () => void child.kill(),
  }
}

function serve([cert, key]: string[]): void {
  let requestBytes = 0
  let replies = Buffer.alloc(0)
  const accept = (accepted: Socket) => {
    let received = 0
    const socket = readInto(accepted, readBuffer, (_, length) => {
      received += length
      if (received < requestBytes) return
      received = 0
      writeDirectly(socket, replies)
    })
    socket.on('error', () => socket.destroy()).resume()
  }
  const server =
    cert === undefined
      ? createServer({ noDelay: true, pauseOnConnect: true }, accept)
      : createTlsServer({ noDelay: true, cert, key }, accept)
  server.listen(0, '127.0.0.1', () => process.send!((server.address() as AddressInfo).port))
  process.on('message', (exchange: Exchange) => {
    requestBytes = exchange.requestBytes
    replies = Buffer.from(exchange.replies)
    process.send!('ready')
  })
  process.once('disconnect', () => process.exit())
}

if (process.argv[1] === import.meta.filename) serve(process.argv.slice(2).map(atob))
