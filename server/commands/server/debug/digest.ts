/** DEBUG DIGEST and DIGEST-VALUE. */
import { dataDigest, NO_DIGEST, valueDigest } from '../../../keyspace/digest.ts'
import type { DebugSubcommand } from './subcommand.ts'

export const debugDigest: DebugSubcommand = {
  name: 'DIGEST',
  least: 2,
  most: 2,
  summary: 'Computes one checksum over all databases, for comparing servers.',
  run: ({ reply, server }) => reply.status(dataDigest(server.keyspace)),
}

/** One digest per key, zeros for a missing key; does not count as an access. */
export const debugDigestValue: DebugSubcommand = {
  name: 'DIGEST-VALUE',
  least: 2,
  most: Number.POSITIVE_INFINITY,
  usage: '<key> [<key> ...]',
  summary: "Computes a checksum of each key's value; zeros for a missing key.",
  run({ db, reply, server }, args) {
    reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++)
      reply.status(db.peek(args, i) === 0 ? NO_DIGEST : valueDigest(server.keyspace, db))
  },
}
