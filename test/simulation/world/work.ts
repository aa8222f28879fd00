/*
 * Work that takes virtual time, and the second thread that goes on meanwhile. LPUSH and LLEN of a key that ends
 * in `long-<ms>` take that long wherever they run: on a primary, on its replicas, and in the load of a file.
 */

import { RunningRequest } from '../../../server/engine/proxied/running-request.ts'
import { type Orders, Watchdog, type WatchdogPort } from '../../../server/node/busy/watchdog.ts'
import type { Node } from '../../../server/node/create-node.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Command } from '../../../shared/command/command.ts'
import type { Log } from '../../../shared/ports/log.ts'
import type { Network } from '../../../shared/ports/network.ts'
import type { Surroundings } from './host.ts'
import type { Life } from './life.ts'

const LONG = /}long-(\d+)$/
/** By serving thread: keeps its running request for the watchdog, since the code goes on at once. */
const onWork = new WeakMap<Life, () => void>()

export function longKey(tag: string, ms: number): string {
  return `{${tag}}long-${ms}`
}

export function longKeysAt({ server }: Node): number {
  const { records, table } = server.keyspace.databases[0]!
  let count = 0
  table.each(ref => {
    records.load(ref)
    if (LONG.test(latin1(records.bytes, records.keyAt, records.keyLength))) count++
  })
  return count
}

/** `saveMs` is the time of a SAVE. */
export function takingTime<C>(commands: Command<C>[], life: Life, saveMs: () => number): Command<C>[] {
  return commands.map(command => {
    if (!['LPUSH', 'LLEN', 'SAVE'].includes(command.name)) return command
    const run: Command<C>['run'] = (ctx, args) => {
      const ms = args.argc === 1 ? saveMs() : Number(LONG.exec(args.text(1))?.[1] ?? 0)
      if (ms > 0) {
        if (!life.isWorking) onWork.get(life)?.()
        life.work(ms)
      }
      command.run!(ctx, args)
    }
    return { ...command, run }
  })
}

export function watchdogOf({ network, time }: Surroundings, serving: Life, log: Log): WatchdogPort {
  let pulsedAt = 0
  let busyMs = 0
  let watchdog: Watchdog | null = null
  const [running, seen] = [new RunningRequest(), new RunningRequest()]
  onWork.set(serving, () => seen.cells.set(running.cells))
  const start = (orders: Orders): Watchdog => {
    const thread = serving.startThread()
    const dial: Network['dial'] = ({ host, port }, events) => network.dial(thread, host, port, events)
    const view = {
      running: seen,
      sincePulseMs: () => time.now - pulsedAt,
      isWorking: () => serving.isWorking,
      wasBusy: (ms: number) => (busyMs += ms),
      warn: (text: string) => serving.now(() => log.warning(text)),
    }
    return new Watchdog(orders, view, { dial }, thread)
  }
  return {
    running,
    pulse: () => void (pulsedAt = time.now),
    // The code after a long command runs before the watchdog has seen all of it (`Life.work`).
    busyMs: () => busyMs + (watchdog === null ? 0 : serving.clockMs - time.now),
    instruct(orders) {
      watchdog ??= start(orders)
      watchdog.orders = orders
    },
  }
}
