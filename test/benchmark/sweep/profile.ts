// Where the main thread of our server spends the measured batches of a case, by V8's sampling profiler.
import { once } from 'node:events'
import type { Profiler } from 'node:inspector'
import type { Trial } from './trial.ts'

export const inspected = { NODE_OPTIONS: '--inspect=127.0.0.1:0' }

/** The functions with the most samples of their own, each with its most frequent caller. */
export async function profile(trial: Trial, work: () => Promise<unknown>): Promise<string> {
  const socket = new WebSocket(/ws:\S+/.exec(trial.runner.server.output)![0])
  await once(socket, 'open')
  const call = async (method: string, params = {}) => {
    socket.send(JSON.stringify({ id: 1, method: `Profiler.${method}`, params }))
    return JSON.parse((await once(socket, 'message'))[0].data).result
  }
  await call('enable')
  await call('setSamplingInterval', { interval: 250 })
  await call('start')
  await work()
  const { nodes, samples = [], timeDeltas = [], startTime }: Profiler.Profile = (await call('stop')).profile
  socket.close()

  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]))
  const callers = new Map(nodes.flatMap(node => (node.children ?? []).map(id => [id, node.callFrame])))
  let time = startTime
  const measured = samples.filter((id, at) => {
    time += timeDeltas[at]!
    return (
      frames.get(id)!.functionName !== '(idle)' &&
      trial.spans.some(([from, to]) => from <= time && time <= to)
    )
  })
  const ranked = (ids: number[], name: (id: number) => string | undefined) =>
    [...Map.groupBy(ids, name)].sort((a, b) => b[1].length - a[1].length)
  return ranked(measured, id => frames.get(id)!.functionName)
    .slice(0, 14)
    .map(([name, ids]) => {
      const share = ((100 * ids.length) / measured.length).toFixed(1).padStart(6)
      return `${share} % ${name} < ${ranked(ids, id => callers.get(id)?.functionName)[0]![0]}`
    })
    .join('\n')
}
