/** All that the operations on a cluster use of the world, so that the simulation can run them too. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Address } from '../tools/connect/address.ts'
import type { Questioner } from '../tools/connect/questioner.ts'
import { Session } from '../tools/connect/session.ts'
import type { Target } from '../tools/connect/target.ts'
import { warn } from '../tools/output.ts'

export interface ToolPorts {
  /** @throws Mistake if the node cannot be reached */
  open(address: Address, target: Target, kind?: 'server' | 'sentinel'): Promise<Questioner>
  /** Monotonic. */
  nowMs(): number
  sleep(ms: number): Promise<void>
  /** Tells the user of a loss, even one who has asked for quiet. */
  warn(line: string): void
}

export const SYSTEM: ToolPorts = {
  open: (address, target, kind = 'server') => Session.open(address, kind, target),
  nowMs: () => performance.now(),
  sleep: ms => sleep(ms),
  warn,
}
