/**
 * DEBUG RELOAD: saves the data set and loads it again; options leave out the save, or merge the file into the
 * existing data. A file that cannot be loaded changes nothing, while Redis has emptied the server by then.
 */
import type { Args } from '../../../../shared/resp/args.ts'
import { errors } from '../../../../shared/resp/errors.ts'
import type { NodeContext } from '../../../subsystems.ts'
import type { DebugSubcommand } from './subcommand.ts'

function run({ reply, server, node }: NodeContext, args: Args): void {
  const { persistence } = node
  let save = true
  let flush = true
  for (let i = 2; i < args.argc; i++) {
    if (args.is(i, 'NOSAVE')) save = false
    else if (args.is(i, 'NOFLUSH') || args.is(i, 'MERGE')) flush = false
    else return reply.error('ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.')
  }
  if (save && persistence.busy) return reply.error(errors.saveInProgress)
  if (save && !persistence.saver.saveNow()) return reply.error('ERR')
  if (!persistence.loadNow(flush)) {
    return reply.error('ERR Error trying to load the RDB dump, check server logs')
  }
  server.logger.warning('DB reloaded by DEBUG RELOAD')
  reply.ok()
}

export const debugReload: DebugSubcommand = {
  name: 'RELOAD',
  least: 2,
  most: 5,
  usage: '[MERGE] [NOFLUSH] [NOSAVE]',
  summary: 'Saves a snapshot and loads it again.',
  details: [
    'MERGE, NOFLUSH: the present keys stay, unless the file has them too.',
    'NOSAVE: loads the file as it is.',
  ],
  run,
}
