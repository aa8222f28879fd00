/**
 * While `holdfast import` fills this server, nobody else may write: the tool would revert that write. The
 * tool is known by the name of its connections, which outlasts a failover behind a proxy. The name is
 * metadata, so that the next primary has it too.
 *
 * When the tool has gone, the first write of another client ends the import. The tool then cannot resume.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { Server } from '../server.ts'

/** The tool finds a new primary within this time. */
const RETURN_MS = 15_000
const IMPORTING = 'IMPORTING An import is filling this database, which takes other writes when that has ended'

export class SoleWriter {
  /** Null while everybody may write. */
  name: string | null = null
  private client: Client | undefined
  private awaitedUntil = 0
  private readonly server: Server

  constructor(server: Server, changed: () => void) {
    const { authority, keyspace, metadata } = server
    this.server = server
    metadata.listen('restore', () => {
      this.name = metadata.get('restore', 'writer') ?? null
      this.awaitedUntil = 0
      changed()
    })
    authority.onChange.push(() => (this.awaitedUntil = keyspace.state.steadyNow + RETURN_MS))
  }

  /** The error for a write of that client, or null. */
  refusal(client: Client): string | null {
    const { name, server } = this
    if (name === null || client.name === name || server.keyspace.state.isReplica || server.loading)
      return null
    if (this.client?.name !== name || this.client.has(clientState.closed))
      this.client = server.clients.byId.values().find(each => each.name === name)
    const isAwaited = server.keyspace.state.steadyNow < this.awaitedUntil
    if (this.client !== undefined || isAwaited || !server.authority.may('write')) return IMPORTING
    server.metadata.delete('restore', 'pending')
    unlock(server)
    return null
  }
}

/** The entry `source` says that the sole writer also decides when keys expire, as under `import-mode`. */
export function unlock({ metadata }: Server): void {
  metadata.delete('restore', 'writer')
  metadata.delete('restore', 'source')
}
