// The servers that take part in a row of the comparison: how they are started, emptied and waited for.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { asArguments, Certificates } from '../support/certificates.ts'
import { freePort } from '../support/free-port.ts'
import { hasOracles } from '../support/oracles.ts'
import { node } from '../support/programs.ts'
import { plain } from '../support/reply.ts'
import { type Maker, type ServerProcess, startServer } from '../support/server-process.ts'
import { type BareNode, startBareNode } from './bare-node.ts'
import { ask, info, untilInfo } from './contestants.ts'
import type { Peer } from './row.ts'

export const setups = ['appliance', 'bare'] as const
export type Setup = (typeof setups)[number]

/** The control is a second copy of the first peer. */
export type Role = 'subject' | 'peer' | 'control' | 'floor'

/** The server of an earlier commit. */
export interface Earlier {
  commit: string
  program: string
}

/** Rows with equal needs share their servers. */
export interface Needs {
  setup: Setup
  tls: boolean
  ioThreads: number | undefined
  earlier: Earlier | undefined
  /** With the path of its module. */
  peer: Peer | undefined
}

interface Candidate {
  name: string
  maker: Maker
  program?: string
  directives?: Record<string, string | number>
}

export interface Entrant {
  name: string
  role: Role
  server: ServerProcess
  replica: ServerProcess | undefined
  /** Where the load connects. */
  port: number
  /** `dataBytes` of the empty server. */
  emptyBytes: number
}

export interface Lineup {
  needs: Needs
  entrants: Entrant[]
  floor: BareNode
}

const root = join(import.meta.dirname, '../..')
const maxmemory: Record<Setup, string> = { appliance: '4gb', bare: '0' }
/** A rewrite would run in a child of the peers, whose time is not counted. */
const logging = { appendonly: 'yes', appendfsync: 'everysec', 'auto-aof-rewrite-percentage': 0 }

/** Builds a commit with today's dependencies, in a directory that goes when this process ends. */
export function buildEarlier(revision: string): Earlier {
  const run = (program: string, ...args: string[]) =>
    execFileSync(program, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).trim()
  let commit: string
  try {
    commit = run('git', 'rev-parse', '--short', '--verify', '--end-of-options', `${revision}^{commit}`)
  } catch {
    throw new Error(`--against: git knows no commit '${revision}'`)
  }
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-earlier-'))
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
  run('git', 'archive', '--output', join(directory, 'tree.tar'), commit)
  run('tar', '-xf', join(directory, 'tree.tar'), '-C', directory)
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
  run(node, join(directory, 'bundle/main.ts'))
  return { commit, program: join(directory, 'dist/server/main.js') }
}

/** The subject, then its peers. */
function candidates({ ioThreads, earlier, peer }: Needs): Candidate[] {
  const directives = { ...(ioThreads && { 'io-threads': ioThreads }) }
  const holdfast: Candidate = { name: 'Holdfast', maker: 'holdfast', directives }
  if (earlier) return [holdfast, { ...holdfast, name: earlier.commit, program: earlier.program }]
  if (ioThreads) {
    return [
      { ...holdfast, name: `io-threads ${ioThreads}` },
      { name: 'without', maker: 'holdfast' },
    ]
  }
  if (peer) return [holdfast, onlyPeer(peer)]
  if (!hasOracles) return [holdfast, { name: 'redis-server on the PATH', maker: 'redis' }]
  return [holdfast, { name: 'Valkey 9.1', maker: 'valkey-9.1' }, { name: 'Redis 8.8', maker: 'redis-8.8' }]
}

function onlyPeer({ maker, module }: Peer): Candidate {
  if (module !== undefined && !existsSync(module)) throw new Error(`needs ${module}; see --modules`)
  const name = maker === 'redis-8.8' ? 'Redis 8.8' : 'Valkey 9.1'
  return { name, maker, directives: module === undefined ? {} : { loadmodule: module } }
}

async function enter(candidate: Candidate, role: Role, setup: Setup, tls?: Certificates): Promise<Entrant> {
  const { name, maker, program } = candidate
  const start = (directives: Record<string, string | number>) =>
    startServer(maker, { args: asArguments(directives), ...(program === undefined ? {} : { program }) })
  const loadmodule = candidate.directives?.loadmodule
  const tlsPort = tls && (await freePort())
  const server = await start({
    ...candidate.directives,
    ...(tls && { ...tls.directives, 'tls-port': tlsPort, 'tls-auth-clients': 'no' }),
    ...(setup === 'appliance' && { ...logging, 'repl-diskless-sync-delay': 0 }),
  })
  const replica =
    setup === 'appliance' ? await start(loadmodule === undefined ? {} : { loadmodule }) : undefined
  if (replica) await ask(replica, 'REPLICAOF', '127.0.0.1', server.port)
  return { name, role, server, replica, port: tlsPort ?? server.port, emptyBytes: 0 }
}

export async function startLineup(needs: Needs): Promise<Lineup> {
  const tls = needs.tls ? new Certificates() : undefined
  try {
    const [subject, ...peers] = candidates(needs)
    const entrants = [await enter(subject!, 'subject', needs.setup, tls)]
    for (const peer of peers) entrants.push(await enter(peer, 'peer', needs.setup, tls))
    entrants.push(await enter(peers[0]!, 'control', needs.setup, tls))
    for (const entrant of entrants) await untilReplicated(entrant)
    const floor = await startBareNode(tls && { cert: tls.read('server.crt'), key: tls.read('server.key') })
    return { needs, entrants, floor }
  } finally {
    tls?.remove()
  }
}

/** used_memory without the buffers of clients, files and replicas, less that of the empty server. */
export async function dataBytes({ server, emptyBytes }: Entrant): Promise<number> {
  let bytes = (await info(server, 'used_memory')) - emptyBytes
  for (const field of ['mem_clients_normal', 'mem_aof_buffer', 'mem_total_replication_buffers'])
    bytes -= await info(server, field)
  return bytes
}

/** Removes the keys, the settings and the append only file that an earlier row has left. */
export async function empty(entrant: Entrant, setup: Setup): Promise<void> {
  const { server } = entrant
  await ask(server, 'FLUSHALL')
  await untilInfo(server, 'lazyfree_pending_objects', pending => pending === 0)
  entrant.emptyBytes += await dataBytes(entrant)
  await ask(server, 'CONFIG', 'SET', 'maxmemory', maxmemory[setup], 'maxmemory-policy', 'noeviction')
  if (setup === 'bare') return
  await ask(server, 'BGREWRITEAOF')
  await untilInfo(server, 'aof_rewrite_scheduled', scheduled => scheduled === 0)
  await untilInfo(server, 'aof_rewrite_in_progress', running => running === 0)
}

/** Waits for the replica, which would otherwise take a core from the next server. */
export async function untilReplicated({ name, server, replica }: Entrant): Promise<void> {
  if (replica === undefined) return
  const client = await server.connect({ patienceMs: 70_000 })
  const replies = await client.pipeline([
    ['SET', 'replicated', 1],
    ['WAIT', 1, 60_000],
  ])
  client.close()
  if (Number(plain(replies[1]!)) !== 1) throw new Error(`the replica of ${name} does not follow`)
}
