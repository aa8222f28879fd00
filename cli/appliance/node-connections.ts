/* The supervisor's connections, which last through restarts of its nodes and changes of their passwords. */
import { knock } from '../../shared/resp/knock.ts'
import { Declined, type Questioner } from '../core/connect/questioner.ts'
import { Session } from '../core/connect/session.ts'
import { bareTarget } from '../core/connect/target.ts'
import { Connections } from '../core/deployment/connections.ts'
import { type Address, addressText, type Login } from '../core/io/address.ts'
import { host, type Layout, masterName, type Node } from '../core/local/layout.ts'
import { clientTls } from '../core/local/tls.ts'
import { refuseAborted } from '../core/operation/patience.ts'

/** Each refused login is an entry in the node's ACL LOG. */
const LOG_IN_AGAIN_MS = 2000

export class NodeConnections {
  /** Its target has the logins that the nodes have last taken. */
  readonly pool: Connections
  /** The nodes that let no known login ask for their state, with the time of the last try. */
  readonly locked = new Map<Node, number>()
  readonly taken = new Map<Node | undefined, Login>()
  private readonly loginsFor: (node: Node) => readonly Login[]

  /** @param loginsFor is asked each time, because passwords may change while a node runs */
  constructor(plan: Layout, loginsFor: (node: Node) => readonly Login[], signal: AbortSignal) {
    const nodeAt = (address: Address) =>
      plan.nodes.find(({ port }) => addressText(address) === `${host}:${port}`)
    const sentinels = plan.shards === 0
    const entries = plan.nodes.filter(({ kind }) => !sentinels || kind === 'sentinel')
    const target = {
      ...bareTarget(entries.map(({ port }) => ({ host, port }))),
      ...(sentinels && { sentinels, name: masterName }),
      tls: clientTls(plan),
      loginAt: (address: Address) => this.taken.get(nodeAt(address)),
    }
    const open = async (address: Address): Promise<Session> => {
      refuseAborted(signal)
      const node = nodeAt(address)
      if (node) this.locked.delete(node)
      const session = await Session.connect(address, target)
      if (node && !(await mayAsk(session, node))) await this.logIn(session, node)
      // A growth to shards and a rotation list clients, and know ours by their names.
      if (node) await session.request(['CLIENT', 'SETNAME', 'holdfast-up'])
      return session
    }
    this.loginsFor = loginsFor
    this.pool = new Connections(target, { open, insists: true })
    signal.addEventListener('abort', () => this.pool.close())
  }

  /**
   * Silence does not end the connection, whose login may be one that the node no longer takes.
   * @returns the replies, which may be errors
   * @throws Mistake if the node is down
   */
  async ask(node: Node, ...requests: string[][]): Promise<unknown[]> {
    const session = await this.pool.session({ ...node, host })
    const send = () => Promise.all(requests.map(words => session.request(words, false, Infinity)))
    const replies = await send()
    return replies.some(isDenial) && (await this.logIn(session, node)) ? send() : replies
  }

  private async logIn(session: Questioner, node: Node): Promise<boolean> {
    if (this.locked.has(node) && performance.now() - this.locked.get(node)! < LOG_IN_AGAIN_MS) return false
    for (const login of this.loginsFor(node)) {
      const reply = await session.request(['AUTH', login.user || 'default', login.password])
      if (isDenial(reply) || !(await mayAsk(session, node))) continue
      this.taken.set(node, login)
      this.locked.delete(node)
      return true
    }
    this.locked.set(node, performance.now())
    return false
  }
}

/** A user for replicas gets in, but may not ask anything. */
async function mayAsk(session: Questioner, { kind, shard }: Node): Promise<boolean> {
  const ofCluster = shard === undefined ? [] : ['CLUSTER INFO', 'CLUSTER NODES']
  const questions = kind === 'sentinel' ? ['SENTINEL MASTERS'] : ['INFO server', ...ofCluster]
  for (const each of [knock('PING'), ...questions])
    if (isDenial(await session.request(each.split(' ')))) return false
  return true
}

function isDenial(reply: unknown): boolean {
  return reply instanceof Declined && /^(NOAUTH|NOPERM|WRONGPASS)/.test(reply.text)
}
