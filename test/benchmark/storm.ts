/*
 * A storm of connections, as after a failover or the restart of an application: thousands of clients connect
 * and send INFO, as ioredis does. Each round has new processes, because a storm meets code that is still cold.
 */
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Maker, type ProcessOptions, startServer } from '../support/server-process.ts'
import type { Options } from './options.ts'
import { cpuTimes, cpuTimesSince } from './process-usage.ts'
import { encode } from './row.ts'
import { median, type Row, ratioGoal } from './table.ts'

const CLIENTS = 3000
/** Fewer than `tcp-backlog`, so that the system drops none. */
const AT_ONCE = 250

function greet(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1').on('error', reject)
    socket.write(encode(['INFO']))
    socket.once('data', chunk => (chunk[0] === 36 ? resolve(socket) : reject(new Error(String(chunk)))))
  })
}

/** The warm-up has ended when the process takes less than 2% of a processor. */
async function untilWarm(pid: number): Promise<void> {
  for (let seconds = 0; seconds < 30; seconds++) {
    const before = cpuTimes(pid)
    await sleep(1000)
    if (cpuTimesSince(pid, before).allUs < 20_000) return
  }
}

/** The CPU time of all threads, ms. */
export async function stormCost(maker: Maker, options: ProcessOptions = {}): Promise<number> {
  const server = await startServer(maker, options)
  await untilWarm(server.pid)
  const before = cpuTimes(server.pid)
  const sockets: Socket[] = []
  const lane = async (): Promise<void> => {
    for (let n = 0; n < CLIENTS / AT_ONCE; n++) sockets.push(await greet(server.port))
  }
  await Promise.all(Array.from({ length: AT_ONCE }, lane))
  const { allUs } = cpuTimesSince(server.pid, before)
  for (const socket of sockets) socket.resetAndDestroy()
  await server.stop()
  return allUs / 1000
}

export async function storm({ rounds }: Options): Promise<Row[]> {
  const costs = { valkey: [] as number[], holdfast: [] as number[] }
  for (let round = 0; round < rounds; round++) {
    costs.valkey.push(await stormCost('valkey-9.1'))
    costs.holdfast.push(await stormCost('holdfast'))
  }
  const [valkey, holdfast] = [median(costs.valkey), median(costs.holdfast)]
  return [
    {
      what: `CPU time for ${CLIENTS} clients that connect and send INFO`,
      redis: `${valkey.toFixed(0)} ms (Valkey 9.1)`,
      holdfast: `${holdfast.toFixed(0)} ms`,
      ...ratioGoal(holdfast / valkey, '<= 1.5x'),
    },
  ]
}
