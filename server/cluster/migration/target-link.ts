/** The source's connection to a target: an ordinary client, which logs in as a replica would. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { Target, type TargetUser } from '../../migration/target.ts'
import type { ClusterNode } from '../cluster-node.ts'
import type { MigrationParts } from './job.ts'

/** What the target has answered; `isError` if it has refused. */
export type Answered = (line: string, isError: boolean) => void

export class TargetLink implements TargetUser {
  readonly node: ClusterNode
  /** Where the node was when it was dialled. */
  readonly ip: string
  isLost = false
  /** For how long a reply has been due; the owner adds the time. */
  waitedMs = 0
  /** A target without a password refuses AUTH; with any other, the next request fails too. */
  authRefusal = ''
  private readonly target: Target
  private readonly wake: () => void
  private readonly expected: Answered[] = []
  /** The requests that wait for the connection. */
  private readonly unsent: Uint8Array[] = []
  /** The elements of a list, as WAITAOF returns it, that are still to come. Its last one is the reply. */
  private elements = 0

  /** `parts.wake` is called after each reply, and at the loss. */
  constructor({ engine, dial, wake }: MigrationParts, node: ClusterNode) {
    const { store } = engine.server
    const [user, password] = [store.text('masteruser'), store.text('masterauth')]
    const isTls = store.bool('tls-cluster')
    this.node = node
    this.ip = node.ip
    this.wake = wake
    this.target = new Target(dial, node.ip, isTls ? node.tlsPort : node.tcpPort, this, () => {})
    const note: Answered = (line, isError) => {
      if (isError) this.authRefusal = ` (AUTH: ${line})`
    }
    if (password !== '') this.ask(note, 'AUTH', ...(user === '' ? [] : [user]), password)
  }

  /** Number of requests that await their replies. */
  get pending(): number {
    return this.expected.length
  }

  ask(answered: Answered, ...words: (string | Uint8Array)[]): void {
    const all = [`*${words.length}\r\n`, ...words.flatMap(word => [`$${word.length}\r\n`, word, '\r\n'])]
    const request = Buffer.concat(all.map(part => (typeof part === 'string' ? latin1Bytes(part) : part)))
    if (this.target.isOpen) this.target.send(request)
    else this.unsent.push(request)
    if (this.expected.length === 0) this.waitedMs = 0
    this.expected.push(answered)
  }

  opened(): void {
    for (const request of this.unsent.splice(0)) this.target.send(request)
  }

  replied(line: string): void {
    this.elements = line.startsWith('*') ? Number(line.slice(1)) : Math.max(0, this.elements - 1)
    if (this.elements > 0) return
    const answered = this.expected.shift()
    this.waitedMs = 0
    if (answered === undefined) this.destroy()
    else answered(line.slice(1), line.startsWith('-'))
    this.wake()
  }

  lost(): void {
    this.isLost = true
    this.wake()
  }

  destroy(): void {
    this.isLost = true
    this.target.destroy()
  }
}
