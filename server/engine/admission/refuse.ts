/** Answers a request that a check has refused; its transaction fails with it. */
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Server } from '../server.ts'
import { endTransaction } from '../transaction.ts'

export function refuse(
  server: Server,
  client: Client,
  entry: CommandEntry | null,
  args: Args,
  error: string,
): void {
  const { monitors } = server
  if (entry?.name === 'exec') {
    if (monitors.size > 0) monitors.feed(client, entry, args)
    endTransaction(server, client)
    // A client finds the way to the right server by the error's first word.
    if (!/^(REDIRECT|MOVED|ASK|TRYAGAIN|CROSSSLOT|CLUSTERDOWN) /.test(error)) error = abortedBy(error)
  } else if (client.has(clientState.multi)) client.set(clientState.dirtyExec)
  if (entry !== null) entry.rejected++
  server.reply.error(error)
  server.stats.error(error)
}

export function abortedBy(error: string): string {
  return `EXECABORT Transaction discarded because of: ${error.replace(/^ERR /, '')}`
}
