/** HOTKEYS START: `METRICS n [CPU] [NET]`, then options in any order. */
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { type HotKeysOptions, HotKeysSession } from '../../../observability/hot-keys.ts'

const METRICS = 2
const SAMPLE_MAX = 2 ** 31 - 1

export function runHotkeysStart(ctx: ServerContext, args: Args): void {
  const { server, now, reply } = ctx
  if (server.hotKeys.current(now)?.active) {
    return reply.error('ERR hotkey tracking session already in progress')
  }
  const options = readOptions(args, ctx.server.inCluster)
  if (typeof options === 'string') return reply.error(options)
  const { cpuUser, cpuSystem } = server.parts.world.process()
  server.hotKeys.start(new HotKeysSession(options, now, cpuUser, cpuSystem))
  reply.ok()
}

/** The options, or an error text. */
function readOptions(args: Args, inCluster: boolean): HotKeysOptions | string {
  if (args.argc < 4 || !args.is(2, 'METRICS')) return 'ERR METRICS parameter is required'
  const metrics = args.integer(3)
  if (!(metrics >= 1 && metrics <= METRICS)) return `ERR METRICS count must be > 0 and <= ${METRICS}`
  let cpu = false
  let net = false
  const end = 4 + metrics
  for (let i = 4; i < end && i < args.argc; i++) {
    if (args.is(i, 'CPU')) {
      if (cpu) return 'ERR METRICS CPU defined more than once!'
      cpu = true
    } else if (args.is(i, 'NET')) {
      if (net) return 'ERR METRICS NET defined more than once!'
      net = true
    }
  }
  if (end > args.argc) return 'ERR METRICS count does not match number of metric types provided'
  if (!cpu && !net) return 'ERR METRICS no valid metrics passed. Supported: CPU|NET'
  let calls = false
  let count = 10
  let durationMs = 0
  let sampleRatio = 1
  for (let i = end; i < args.argc; i += 2) {
    if (i + 1 === args.argc) return errors.syntax
    const value = args.integer(i + 1)
    if (args.is(i, 'COUNT')) {
      if (!(value >= 1 && value <= 64)) return 'ERR COUNT must be between 1 and 64'
      count = value
    } else if (args.is(i, 'DURATION')) {
      if (!(value >= 1 && value <= 1_000_000)) return 'ERR DURATION must be between 1 and 1000000'
      durationMs = value * 1000
    } else if (args.is(i, 'SAMPLE')) {
      if (!(value >= 1 && value <= SAMPLE_MAX)) return 'ERR SAMPLE ratio must be positive'
      sampleRatio = value
    } else if (args.is(i, 'BY') && args.is(i + 1, 'CALLS')) {
      calls = true
    } else if (args.is(i, 'SLOTS') && inCluster)
      return 'ERR SLOTS parameter is not supported: all slots are tracked'
    else if (args.is(i, 'SLOTS')) return 'ERR SLOTS parameter cannot be used in non-cluster mode'
    else return errors.syntax
  }
  return { cpu, net, calls, count, durationMs, sampleRatio }
}
