/** Closes sockets in an orderly way, in bounded time. Redis waits for ever for a peer that does not read. */
import type { Socket } from 'node:net'
import { Pace } from './pace.ts'
import { queuedBelow } from './socket-handle.ts'

/** A socket is given up when none of its bytes has left for this long, ms. */
const STALLED_MS = 30_000
/** How long the last replies to a peer that has closed its side may take, ms. */
const LEAVING_MS = 1000
/** The connections of an application that ends are closed all at once. */
const departures = new Pace(64)

/** Closes a socket whose peer has closed its side; bytes that the system has not accepted are lost. */
export function closeAfterPeer(socket: Socket): void {
  depart(() => closeNow(socket))
}

/** Calls `close` for such a socket, at once or when it is its turn. */
export function depart(close: () => void): void {
  if (departures.admits()) close()
  else departures.defer(close)
}

function closeNow(socket: Socket): void {
  if (!('encrypted' in socket) || socket.destroyed) return void socket.destroy()
  // TLS passes on one write per round of the event loop, and ends with a message of its own.
  const timer = setTimeout(() => socket.destroy(), LEAVING_MS).unref()
  socket.once('close', () => clearTimeout(timer)).end()
}

/** Closes a socket after its unsent bytes have left. */
export function closeAfterSending(socket: Socket): void {
  if (socket.destroyed || socket.writableEnded) return
  let before = progress(socket)
  const timer = setInterval(() => {
    const now = progress(socket)
    if (now === before) socket.destroy()
    before = now
  }, STALLED_MS).unref()
  socket.once('close', () => clearInterval(timer))
  socket.end(() => socket.destroy())
}

/** Changes when bytes leave. */
function progress(socket: Socket): string {
  return `${socket.writableLength} ${queuedBelow(socket)}`
}
