/* Real processes that tests observe through the control plane. */
import { type IncomingHttpHeaders, request } from 'node:http'
import { createSentinelControl } from '../../../sentinel/control/control.ts'
import { createSentinelMetrics } from '../../../sentinel/control/metrics.ts'
import { SentinelSampler } from '../../../sentinel/control/sampler.ts'
import { createServerControl } from '../../../server/control/control.ts'
import { createServerMetrics } from '../../../server/control/metrics.ts'
import { Subject } from '../../../server/info/subject.ts'
import { watchSentinels } from '../../../server/replication/known-sentinels.ts'
import { Connections } from '../../../shared/control/connections.ts'
import type { Control } from '../../../shared/control/control.ts'
import { EventLog } from '../../../shared/control/event-log.ts'
import type { InternalClient } from '../../../shared/control/internal-client.ts'
import { Servers, type SimNode } from '../replication/servers.ts'
import { TestPort } from '../sentinel/commands/fixture.ts'
import { Core } from '../sentinel/core/harness.ts'
import { lookAt } from '../sentinel/look.ts'

/** A primary and its replica, in sync. */
export function replicatedPair(): { world: Servers; primary: SimNode; replica: SimNode } {
  const world = new Servers(1, 2)
  const [primary, replica] = world.nodes as [SimNode, SimNode]
  primary.ask('SET a 1', 'SET b 1 EX 100', 'GET a', 'GET nokey', 'LPUSH a x')
  replica.ask('REPLICAOF node0 6379')
  world.run(3000)
  return { world, primary, replica }
}

/** A sentinel that receives messages from its master, a replica and two peers. */
export function watchingCore(): Core {
  const core = new Core()
  core.connectAll()
  return core
}

/** A log that keeps its lines and passes them to subscribers, like that of a process. */
export function memoryLog() {
  const entries: string[] = []
  const at = (level: string) => (text: string) => {
    entries.push(`${level} ${text}`)
    if (level === 'notice' || level === 'warning') log.onLine?.(level, text)
  }
  const log = {
    entries,
    onLine: null as ((level: 'notice' | 'warning', text: string) => void) | null,
    debug: at('debug'),
    verbose: at('verbose'),
    notice: at('notice'),
    warning: at('warning'),
  }
  return log
}

export interface Options {
  token?: () => string
  anonymousReads?: boolean
  full?: (fd: number) => boolean
  connections?: Connections
  secure?: object
}

export const accessOf = ({ host, commands }, { token = () => '', anonymousReads = false }: Options = {}) => {
  return { token, anonymousReads: () => anonymousReads, hosts: () => [], users: host.users, commands }
}

export const roomOf = ({ full = () => false, connections = new Connections(() => 128) }: Options = {}) => {
  return { full, connections }
}

export function serverControl(node: SimNode, options: Options = {}) {
  const { engine, server } = node
  const metrics = createServerMetrics(() => server.settings.maxmemoryPolicy)
  const log = memoryLog()
  const internalClient: InternalClient = transport => {
    const client = server.clients.add(transport, 'control-plane:0', 'control-plane:0', false, Date.now())
    return {
      receive: bytes => node.turn(() => engine.receive(client, bytes, bytes.length)),
      close: () => engine.disconnected(client),
    }
  }
  const control = createServerControl({
    log,
    metrics,
    internalClient,
    events: new EventLog(log),
    clusterEvents: null,
    peerTls: () => null,
    look: () => new Subject(engine.ctx),
    sentinels: watchSentinels(server.pubsub, () => server.parts.clock.wallMs()),
    access: accessOf(engine.ctx, options),
    room: roomOf(options),
    secure: options.secure,
  })
  return { ...control, metrics, log }
}

export function sentinelControl(core: Core, options: Options = {}) {
  const metrics = createSentinelMetrics(() => core.state.masters.keys())
  const log = memoryLog()
  const port = new TestPort()
  const { engine, sentinel } = port
  Object.assign(sentinel, { state: core.state, now: () => core.now })
  port.core = event => {
    for (const action of core.event(event)) {
      if (action.type === 'answer') engine.answer(action.client, action.reply)
    }
  }
  const internalClient: InternalClient = transport => {
    const client = sentinel.clients.add(transport, 'control-plane:0', 'control-plane:0', false, Date.now())
    return {
      receive: bytes => engine.receive(client, bytes, bytes.length),
      close: () => engine.disconnected(client),
    }
  }
  const control = createSentinelControl({
    log,
    metrics,
    internalClient,
    events: new EventLog(log),
    sampler: new SentinelSampler(sentinel, () => null),
    look: () => lookAt(core),
    access: accessOf(engine.ctx, options),
    room: roomOf(options),
  })
  return { ...control, metrics, log }
}

export interface Request {
  url: string
  method?: string
  headers?: Record<string, string>
  payload?: object | string
}

export interface Response {
  statusCode: number
  headers: IncomingHttpHeaders
  body: string
}

/** Opens the port unless it is open. */
export async function portOf(control: Control): Promise<number> {
  const { server } = control
  if (!server.listening) await control.listen({ host: '127.0.0.1', port: 0 })
  return (server.address() as { port: number }).port
}

/** Sends a request as it is, which fetch does not. */
export async function ask(control: Control, { url, method = 'GET', headers = {}, payload }: Request) {
  const port = await portOf(control)
  const { promise, resolve, reject } = Promise.withResolvers<Response>()
  const sent = request({ host: '127.0.0.1', port, path: url, method, headers }, answer => {
    let body = ''
    answer.setEncoding('utf8').on('data', chunk => {
      body += chunk
    })
    answer.on('error', reject)
    answer.on('end', () => resolve({ statusCode: answer.statusCode ?? 0, headers: answer.headers, body }))
  })
  sent.on('error', reject)
  sent.end(typeof payload === 'object' ? JSON.stringify(payload) : payload)
  return promise
}
