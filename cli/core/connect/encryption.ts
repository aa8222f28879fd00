/**
 * Opens a tool's connection with `encrypt-links`, so that its password and the data do not pass in the clear.
 * A target that is recorded as able is never spoken to in plain text. Any other peer is asked first, unless
 * it is on this machine, because it may be Redis or a proxy.
 */
import { fromUtf8 } from '../../../shared/config/split-args.ts'
import { attempt, Refused } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, isLoopbackHost } from '../io/address.ts'
import { ports, type Stream } from '../io/ports.ts'
import { loginsFor } from './log-in.ts'
import type { Target } from './target.ts'

export async function connectTo(address: Address, target: Target): Promise<Stream> {
  const world = ports()
  const { tls, isEncrypted } = target
  const given = loginsFor(address, target)
  if (tls !== null || 'path' in address || given.length === 0) return world.connect(address, target)
  const isAble = isEncrypted || (!isLoopbackHost(address.host) && (await world.encrypts?.(address, target)))
  if (!isAble) return world.connect(address, target)
  let refusal: Mistake | undefined
  // A handshake offers one key.
  for (const { user, password } of new Map(given.map(each => [JSON.stringify(each), each])).values()) {
    const socket = await attempt(
      world.connect(address, { ...target, key: [fromUtf8(user), fromUtf8(password)] }),
    )
    if (!(socket instanceof Mistake)) return socket
    if (!(socket instanceof Refused)) throw socket
    refusal = socket
  }
  throw refusal
}
