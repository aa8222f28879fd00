/** Stops and resumes reading from a socket that reads into a buffer of ours (`read-into.ts`). */
import type { Socket } from 'node:net'

/**
 * Node completes a resumption in the next tick. With `onread` it then starts to read even if the socket has
 * been paused meanwhile, and nothing would hold its peer back any more. So a pause is repeated after that.
 */
export function setPaused(socket: Socket, paused: boolean): void {
  if (!paused) return void socket.resume()
  socket.pause()
  process.nextTick(renewPause, socket)
}

function renewPause(socket: Socket): void {
  if (socket.isPaused()) socket.pause()
}
