/** Takes a listening socket of IPv4 from Node, and accepts `LightConnection`s in our event loop. */
import type { AddressInfo, Server } from 'node:net'
import { duplicate } from '../libc.ts'
import type { EventLoop, Watcher } from '../loop/event-loop.ts'
import { LightConnection } from './light-connection.ts'
import { handleOf } from './socket-handle.ts'

/** In one round, so that a storm leaves time for the connected clients. */
const ACCEPTS_MAX = 16
/** The socket stays readable while accepting fails, as it does without a free descriptor. */
const RETRY_MS = 5

export class LightListener implements Watcher {
  private readonly loop: EventLoop
  private readonly fd: number
  /** '' for the wildcard. */
  private readonly laddr: string
  private readonly accept: (connection: LightConnection) => void
  /** Connections inherit the socket's options, except those that were waiting before these were set. */
  private hasEarlier = true
  private isWatched = false
  private isClosed = false

  /** Closes `server`. */
  constructor(loop: EventLoop, server: Server, keepAliveS: number, accept: LightListener['accept']) {
    const { address, port } = server.address() as AddressInfo
    const handle = handleOf(server)!
    handle.setNoDelay!(true)
    handle.setKeepAlive!(keepAliveS > 0, keepAliveS)
    this.loop = loop
    this.fd = duplicate(handle.fd!)
    this.laddr = address === '0.0.0.0' ? '' : `${address}:${port}`
    this.accept = accept
    server.close()
    this.watch(true)
  }

  private watch(isWanted: boolean): void {
    if (this.isWatched) this.loop.unwatch(this.fd)
    this.isWatched = isWanted && this.loop.watch(this.fd, this)
    if (!this.isWatched && !this.isClosed) setTimeout(() => this.watch(!this.isClosed), RETRY_MS)
  }

  readable(): void {
    const { loop } = this
    for (let count = 0; count < ACCEPTS_MAX && !this.isClosed; count++) {
      const fd = loop.sockets.accept(this.fd)
      if (fd < 0) return this.foundNone(count === 0)
      const addr = loop.sockets.lastAddress
      const connection = new LightConnection(loop, fd, addr, this.laddr || loop.sockets.ownAddressOf(fd))
      if (this.hasEarlier) connection.grow()
      this.accept(connection)
    }
  }

  private foundNone(isError: boolean): void {
    if (!isError) this.hasEarlier = false
    else this.watch(false)
  }

  close(): void {
    this.isClosed = true
    this.watch(false)
    this.loop.sockets.close(this.fd)
  }
}
