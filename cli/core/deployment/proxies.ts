/** Tries the listed proxies, because the sentinels take some seconds to miss one that hangs. */
import { deploymentVerdict } from '../../../shared/health/deployment.ts'
import type { Observation } from '../../../shared/health/observation.ts'
import type { Target } from '../connect/target.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, parseAddress } from '../io/address.ts'
import { deadline, ports } from '../io/ports.ts'

/** A firewall that drops packets delays each `status` by this. */
const CONNECT_MS = 1000

export async function withProxiesTried<T extends Observation>(seen: T, target: Target): Promise<T> {
  const { members, takesWrites, problems } = deploymentVerdict(seen)
  // A sound proxy is silent too while it waits for a primary.
  const isUnsettled = problems.some(({ code }) => code === 'failover' || code === 'primary-suspected')
  if (!takesWrites || isUnsettled || seen.servers[0]!.answer instanceof Error) return seen
  const proxies = members
    .filter(({ kind, listed, state }) => kind === 'proxy' && listed && state === 'up')
    .map(({ address }) => address)
  const hanging = await Promise.all(proxies.map(where => hangs(parseAddress(where, 0), target)))
  return { ...seen, hungProxies: proxies.filter((_, at) => hanging[at]) }
}

/**
 * Whether it accepts a connection, and then neither answers nor closes it. A refusal proves nothing, even
 * beside a server that answers: a firewall or `bind` may keep the proxy for the applications.
 */
export async function hangs(address: Address, target: Target): Promise<boolean> {
  const timeoutMs = Math.min(CONNECT_MS, target.timeoutMs)
  const socket = await attempt(ports().connect(address, { ...target, timeoutMs }))
  // Its TLS may differ from that of the servers. With or without TLS, one that runs reacts to plain text.
  if (socket instanceof Mistake) return target.tls !== null && hangs(address, { ...target, tls: null })
  return new Promise(resolve => {
    const end = (isSilent: boolean) => {
      cancel()
      socket.destroy()
      resolve(isSilent)
    }
    const cancel = deadline(target.timeoutMs, () => end(true))
    socket.on('readable', () => end(false)).on('close', () => end(false))
    // This command needs no login.
    socket.write('*1\r\n$4\r\nQUIT\r\n')
  })
}
