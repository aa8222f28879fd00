/** DEBUG subcommands that turn a function of the server off and on for a test. */
import { errors } from '../../../../shared/resp/errors.ts'
import { type DebugSubcommand, isOn } from './subcommand.ts'

export const switches: DebugSubcommand[] = [
  {
    name: 'PAUSE-CRON',
    least: 3,
    most: 3,
    help: ['PAUSE-CRON <0|1>', '    Stop periodic cron job processing.'],
    run({ reply, server }, args) {
      server.cronPaused = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'SET-ACTIVE-EXPIRE',
    least: 3,
    most: 3,
    help: [
      'SET-ACTIVE-EXPIRE <0|1>',
      '    Setting it to 0 disables expiring keys in background when they are not',
      '    accessed (otherwise the Redis behavior). Setting it to 1 reenables back the',
      '    default.',
    ],
    run({ reply, server }, args) {
      server.activeExpire = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'SET-DISABLE-DENY-SCRIPTS',
    least: 3,
    most: 3,
    // Redis's HELP omits it, too.
    help: [],
    run({ reply, server }, args) {
      server.allowsAllToScripts = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'SET-SKIP-CHECKSUM-VALIDATION',
    least: 3,
    most: 3,
    help: [
      'SET-SKIP-CHECKSUM-VALIDATION <0|1>',
      "    Enables or disables checksum checks for RDB files and RESTORE's payload.",
    ],
    run({ reply, server }, args) {
      server.skipChecksums = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'DROP-CLUSTER-PACKET-FILTER',
    least: 3,
    most: 3,
    help: [
      'DROP-CLUSTER-PACKET-FILTER <packet-type>',
      '    Drop all packets that match the filtered type. Set to -1 allow all packets.',
    ],
    run({ reply, node }, args) {
      if (args.int64(2) === null) return reply.error(errors.notInteger)
      if (node.cluster !== null) node.cluster.bus.droppedType = args.integer(2)
      reply.ok()
    },
  },
  {
    name: 'CLOSE-CLUSTER-LINK-ON-PACKET-DROP',
    least: 3,
    most: 3,
    help: [
      'CLOSE-CLUSTER-LINK-ON-PACKET-DROP <0|1>',
      '    With 1, a packet that the filter drops closes its link.',
    ],
    run({ reply, node }, args) {
      if (node.cluster !== null) node.cluster.bus.closesOnDrop = args.integer(2) > 0
      reply.ok()
    },
  },
  {
    name: 'CLUSTERLINK',
    least: 5,
    most: 5,
    help: [
      'CLUSTERLINK KILL <to|from|all> <node-id>',
      '    Kills the link based on the direction to/from (both) with the provided node.',
    ],
    run({ reply, node: { cluster } }, args) {
      if (cluster === null)
        return reply.error('ERR Debug option only available for cluster mode enabled setup!')
      const [to, from] = ['TO', 'FROM'].map(way => args.is(3, way) || args.is(3, 'ALL'))
      if (!args.is(2, 'KILL') || !(to || from)) return reply.error(errors.syntax)
      const peer = cluster.node(args.text(4, 128))
      if (peer === null) return reply.error(`ERR Unknown node ${args.text(4, 128)}`)
      for (const link of [to && peer.outbound, from && peer.inbound]) if (link) cluster.bus.kill(link)
      reply.ok()
    },
  },
]
