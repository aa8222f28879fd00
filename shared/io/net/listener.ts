/** Listening sockets, TCP and unix, that pass on accepted connections before anything is read from them. */
import { chmodSync, rmSync } from 'node:fs'
import * as net from 'node:net'
import { createServer, type ListenOptions, type Server, type Socket } from 'node:net'
import { constants } from 'node:os'
import { getSystemErrorMap } from 'node:util'

type Accept = (socket: Socket) => void
type ListenAddress = { host: string; port: number } | { path: string; mode: number | null }

type CreateHandle = (
  host: string,
  port: number,
  family: 4 | 6,
  fd: undefined,
  flags: number,
) => object | number
/**
 * Node has this function only for internal use; without it an error of listenNow comes too late to be thrown.
 */
const createHandle = (net as unknown as { _createServerHandle: CreateHandle })._createServerHandle

const IPV6_ONLY = 1

function acceptor(accept: Accept): Server {
  return createServer({ pauseOnConnect: true, allowHalfOpen: true }, accept)
}

/** Opens a listening socket. Rejects with the system's error (EADDRINUSE, EACCES ...). */
export async function listen(address: ListenAddress, backlog: number, accept: Accept): Promise<Server> {
  if ('path' in address) return listenUnix(address.path, address.mode, backlog, accept)
  const { host, port } = address
  // Node looks up even an IP address, and compiling the regular expression that recognises one takes 5 to 10
  // ms.
  if (/^\d+(\.\d+){3}$|:/.test(host)) return listenNow(host, port, backlog, accept)
  return opened(acceptor(accept), { host, port, backlog, ipv6Only: host === '::' })
}

/** The file never allows more than `mode`: a connection made before a later chmod would stay. */
async function listenUnix(
  path: string,
  mode: number | null,
  backlog: number,
  accept: Accept,
): Promise<Server> {
  rmSync(path, { force: true })
  if (mode === null) return opened(acceptor(accept), { path, backlog })
  const usual = process.umask(0o777)
  process.umask(usual | (~mode & 0o777))
  // Node creates the file during this call.
  const opening = opened(acceptor(accept), { path, backlog })
  process.umask(usual)
  const server = await opening
  chmodSync(path, mode)
  return server
}

/** Listens on a socket that another process has bound. */
export function adopt(fd: number, backlog: number, accept: Accept): Promise<Server> {
  return opened(acceptor(accept), { fd, backlog } as ListenOptions)
}

function opened(server: Server, options: ListenOptions): Promise<Server> {
  const { promise, resolve, reject } = Promise.withResolvers<Server>()
  server.once('error', reject)
  // With a descriptor, Node takes the backlog only as an argument.
  server.listen(options, options.backlog, () => {
    server.off('error', reject)
    server.on('error', () => {})
    resolve(server)
  })
  return promise
}

/**
 * Opens a TCP socket on an IP address synchronously, for a server that must reply whether that succeeded
 * (CONFIG SET port).
 * @throws the system's error
 */
export function listenNow(host: string, port: number, backlog: number, accept: Accept): Server {
  const server = acceptor(accept)
  server.on('error', () => {})
  const handle = createHandle(
    host,
    port,
    host.includes(':') ? 6 : 4,
    undefined,
    host === '::' ? IPV6_ONLY : 0,
  )
  if (typeof handle === 'number') throw systemError(handle)
  server.listen(handle, backlog)
  if (!server.listening) throw systemError(-constants.errno.EADDRINUSE)
  return server
}

function systemError(errno: number): Error {
  const [code, message] = getSystemErrorMap().get(errno) ?? ['UNKNOWN', 'unknown error']
  return Object.assign(new Error(message), { errno, code })
}
