/** What we use of the undocumented handle below a socket. */
import type { Server, Socket } from 'node:net'

interface Handle {
  readonly fd?: number
  /** The bytes that libuv still has; below TLS, the `_parent` has them. */
  readonly writeQueueSize?: number
  readonly _parent?: Handle
  readStart?(): number
  readStop?(): number
  setNoDelay?(isOn: boolean): number
  setKeepAlive?(isOn: boolean, seconds: number): number
  useUserBuffer(buffer: Uint8Array): void
}

type WithHandle = (Socket | Server) & { _handle?: Handle | null }

/** Null once the socket is closed. */
export function handleOf(socket: WithHandle): Handle | null {
  return socket._handle ?? null
}

/** Takes the handle away from a socket, without closing it, for the constructor of another. */
export function takeHandle(socket: WithHandle): unknown {
  const handle = handleOf(socket)
  socket._handle = null
  return handle
}

/** -1 where the platform hides it. */
export function descriptorOf(socket: Socket): number {
  return handleOf(socket)?.fd ?? -1
}

/** The bytes that libuv still has. `writableLength` stays the same until a whole write is complete. */
export function queuedBelow(socket: Socket): number {
  const handle = handleOf(socket)
  return (handle?._parent ?? handle)?.writeQueueSize ?? 0
}
