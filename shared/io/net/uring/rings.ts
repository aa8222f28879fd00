/** Makes the rings. This code is loaded only where io_uring is used, which it is not in most containers. */
import type { Socket } from 'node:net'
import type { SendBatch } from '../../../net/send-batch.ts'
import type { Connection } from '../connection.ts'
import { Receiver } from './receiver.ts'
import { Sender } from './sender.ts'
import { SystemCalls } from './system-calls.ts'
import { UringConnection } from './uring-connection.ts'

/** Returns the function that makes a connection on them. @throws the system's refusal */
export function makeRings(
  batch: SendBatch,
  inOneTurn: (deliver: () => void) => void,
): (socket: Socket) => Connection {
  const system = new SystemCalls()
  const sender = new Sender(system)
  const rings = { sender, receiver: new Receiver(system, inOneTurn), batch }
  batch.submit = sender.submit
  return socket => new UringConnection(socket, rings)
}
