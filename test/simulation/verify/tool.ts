/* The code of `holdfast verify` on virtual servers. */

import { Session } from '../../../cli/core/connect/session.ts'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { attempt } from '../../../cli/core/errors/failure.ts'
import { Verification, type Verified } from '../../../cli/jobs/verify/verification.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import type { Witness } from '../world/tool-stream.ts'
import type { World } from '../world/world.ts'

interface Options {
  repair?: boolean
  witness?: Witness
}

/** Lets time pass until the servers of one deployment or shard are verified. */
export async function verify(
  world: World,
  servers: readonly { host: string }[],
  options: Options = {},
): Promise<Verified> {
  const target = bareTarget([])
  const on = (address, use) => Session.with(address, 'server', target, use)
  const ask = async ({ host }) => {
    const address = { host, port: 6379 }
    const told = await attempt(on(address, session => session.info()))
    const info = told instanceof Error ? null : told
    return { address, where: `${host}:6379`, answer: info?.raw ?? told, info }
  }
  const leads = ({ info }) => Number(info?.role === 'primary')
  const look = async () => (await Promise.all(servers.map(ask))).sort((a, b) => leads(b) - leads(a))
  return new ToolProcess(world, options).finish(() =>
    new Verification({ name: 'virtual', target, look }, 120_000).run(options.repair === true),
  )
}
