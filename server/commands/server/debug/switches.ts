/** DEBUG subcommands that turn a function of the server off and on for a test. */
import { errors } from '../../../../shared/resp/errors.ts'
import { type DebugSubcommand, isOn } from './subcommand.ts'

export const switches: DebugSubcommand[] = [
  {
    name: 'PAUSE-CRON',
    least: 3,
    most: 3,
    usage: '<0|1>',
    summary: "With 1, the server's periodic work is suspended.",
    run({ reply, server }, args) {
      server.debug.cronPaused = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'SET-ACTIVE-EXPIRE',
    least: 3,
    most: 3,
    usage: '<0|1>',
    summary: 'With 0, an expired key stays until a request comes across it.',
    run({ reply, server }, args) {
      server.debug.activeExpire = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'SET-DISABLE-DENY-SCRIPTS',
    least: 3,
    most: 3,
    usage: '<0|1>',
    summary: 'With 1, scripts may call the commands that are closed to them.',
    run({ reply, server }, args) {
      server.debug.allowsAllToScripts = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'SET-SKIP-CHECKSUM-VALIDATION',
    least: 3,
    most: 3,
    usage: '<0|1>',
    summary: 'With 1, snapshots and payloads of DUMP are loaded whatever their checksum.',
    run({ reply, server }, args) {
      server.debug.skipChecksums = isOn(args, 2)
      reply.ok()
    },
  },
  {
    name: 'DROP-CLUSTER-PACKET-FILTER',
    least: 3,
    most: 3,
    usage: '<packet-type>',
    summary: 'Ignores the packets of one type that come over the cluster bus; -1 for none.',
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
    usage: '<0|1>',
    summary: 'With 1, a packet that the filter drops closes its link.',
    run({ reply, node }, args) {
      if (node.cluster !== null) node.cluster.bus.closesOnDrop = args.integer(2) > 0
      reply.ok()
    },
  },
  {
    name: 'CLUSTERLINK',
    least: 5,
    most: 5,
    usage: 'KILL (TO|FROM|ALL) <node-id>',
    summary: 'Closes the outgoing bus connection with a node, the incoming one, or both.',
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
