/** What the names of a node may look like. All of them are written to nodes.conf, and must not break it. */

export const ID_LENGTH = 40
/** Unless `cluster-port` says otherwise, the bus listens this far above the port for clients. */
export const BUS_PORT_OFFSET = 10_000

export function isNodeId(text: string): boolean {
  return /^[0-9a-z]{40}$/.test(text)
}

/** An IP address, '' or, as in Redis, a short host name in its place. */
export function isAddress(text: string): boolean {
  return /^[\w.:%-]{0,45}$/.test(text)
}

export function isHostname(text: string): boolean {
  return /^[\w.-]{0,255}$/.test(text)
}

export function isHumanName(text: string): boolean {
  return text.length < 256 && !/[^!-~\x80-\xff]|[,="'\\]/.test(text)
}

export function isIpv4(text: string): boolean {
  const parts = text.split('.')
  return parts.length === 4 && parts.every(part => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) < 256)
}

export function isIpv6(text: string): boolean {
  const colon = text.lastIndexOf(':')
  const halves = (isIpv4(text.slice(colon + 1)) ? `${text.slice(0, colon + 1)}0:0` : text).split('::')
  const groups = halves.flatMap(half => (half === '' ? [] : half.split(':')))
  const isComplete = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8
  return isComplete && groups.every(group => /^[0-9a-fA-F]{1,4}$/.test(group))
}

/** The IP address of `ip:port` or `[ip]:port`. */
export function ipOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[(.*)\]$/, '$1')
}
