/**
 * Makes accepted sockets read into a buffer of the caller (`onread`). Otherwise Node allocates memory for
 * each read, which also causes full collections. Node offers that option only for sockets that it connects,
 * so both ways here are undocumented.
 */
import { type OnReadOpts, Socket, type SocketConstructorOpts } from 'node:net'
import { handleOf, takeHandle } from './socket-handle.ts'

/** Gets `bytes[0, n)`, which are valid only during the call. */
export type Reader = (bytes: Uint8Array, n: number) => void

/** The option `onread`, for a socket that is yet to be made. */
export function onreadOf(buffer: Uint8Array, read: Reader): OnReadOpts {
  const callback = (n: number): boolean => {
    read(buffer, n)
    return true
  }
  return { buffer, callback }
}

/** Returns the socket to use from now on; like `accepted`, it is paused. */
export function readInto(accepted: Socket, buffer: Uint8Array, read: Reader): Socket {
  if (!('encrypted' in accepted)) return rewrap(accepted, buffer, read)
  // These are the bytes that arrive during a pause.
  accepted.on('data', (chunk: Buffer) => read(chunk, chunk.length))
  redirect(accepted, buffer, read)
  return accepted
}

/** Moves the handle to a second socket, whose constructor takes `onread`. */
function rewrap(accepted: Socket, buffer: Uint8Array, read: Reader): Socket {
  const handle = takeHandle(accepted)
  // Without `pauseOnCreate` it would read at once, and the bytes would be lost.
  const options = { handle, allowHalfOpen: true, pauseOnCreate: true, onread: onreadOf(buffer, read) }
  return new Socket(options as SocketConstructorOpts)
}

/** Sets the fields that the constructor would have set: a TLS socket cannot give up its handle. */
function redirect(socket: Socket, buffer: Uint8Array, read: Reader): void {
  const fields = Object.getOwnPropertySymbols(socket)
  const field = (name: string): symbol => fields.find(each => each.description === name)!
  const callback = (n: number): boolean => {
    // TLS decrypts all that it has read, also after a pause. Such bytes wait in the stream, in their order.
    if (!socket.readableFlowing || socket.readableLength > 0) {
      return socket.push(Buffer.from(buffer.subarray(0, n)))
    }
    read(buffer, n)
    return true
  }
  Object.assign(socket, { [field('kBuffer')]: buffer, [field('kBufferCb')]: callback })
  handleOf(socket)?.useUserBuffer(buffer)
}
