import type { RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'

/** The subcommands that a container's HELP names: each begins a line that is not indented. */
export async function entriesOf(client: RawClient, container: string): Promise<string[]> {
  const [, ...lines] = plain(await client.send(container, 'HELP')) as string[]
  return lines.flatMap(line => line.match(/^[A-Z][A-Z-]*/) ?? [])
}

/** Entries of HELP that are missing for good. */
export const HELP_OF_OTHERS: Record<string, string[]> = {
  // Settings of jemalloc, which is not used here; a Redis built without it has none either.
  debug: ['MALLCTL', 'MALLCTL-STR'],
}
