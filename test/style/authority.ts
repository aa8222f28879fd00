/*
 * Within the server, `server.authority` answers what a server is and may do. Only the files that own or
 * report one of its inputs may look at that input themselves.
 */
import type { Source, Violation } from './source.ts'

/** `readers` are the beginnings of paths below `server/`. */
const INPUTS: readonly { readonly test: RegExp; readonly readers: readonly string[] }[] = [
  // The last two explain the quorum's state to an operator.
  { test: /[!=]== 'leader'/, readers: ['quorum/', 'health/health.ts', 'commands/replication/quorum.ts'] },
  { test: /\bmayReply\(/, readers: ['quorum/', 'log/commit.ts'] },
  { test: /\bisRemoved\b(?!\(| =)/, readers: ['deployment/', 'health/health.ts', 'persistence/'] },
  { test: /\bpauses\.frozen\b/, readers: ['engine/'] },
  {
    test: /\bwithholdsData\b/,
    readers: [
      // These find the damage, and keep the incomplete data out of the files and of a new sync set.
      ...[
        'engine/',
        'node/startup/',
        'node/shutdown/',
        'persistence/',
        'replication/former-data.ts',
        'quorum/',
      ],
      // These report it, or let an operator go on with that data.
      ...['health/health.ts', 'info/', 'commands/replication/replicaof.ts', 'commands/replication/quorum.ts'],
      // These read keys, although their flags say that they need no data.
      ...['commands/cluster/countkeysinslot.ts', 'commands/cluster/getkeysinslot.ts'],
    ],
  },
]

export function asksAuthority({ path, text }: Source): Violation[] {
  if (!path.startsWith('server/')) return []
  const forbidden = INPUTS.filter(({ readers }) => !readers.some(each => path.startsWith(`server/${each}`)))
  return text.split('\n').flatMap((line, at) =>
    forbidden.flatMap(({ test }) => {
      const [words] = test.exec(line) ?? []
      return words ? [{ where: `${path}:${at + 1}`, what: `${words} instead of server.authority` }] : []
    }),
  )
}
