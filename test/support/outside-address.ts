/* A client that connects to 127.0.0.1 from this address of its own machine is taken for a remote one. */
import { networkInterfaces } from 'node:os'

export function outsideAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap(each => each ?? [])
  const found = all.find(({ family, internal }) => family === 'IPv4' && !internal)
  if (found === undefined) throw new Error('This test needs an IPv4 address besides those of loopback.')
  return found.address
}
