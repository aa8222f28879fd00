/**
 * DEBUG LOADAOF: empties the server and loads the append only file, including everything logged so far. Waits
 * for the end of a rewrite, and for the files to be complete if appending was switched off.
 */
import type { Persistence } from '../../../persistence/persistence.ts'
import type { NodeContext } from '../../../subsystems.ts'
import type { DebugSubcommand } from './subcommand.ts'

function run(ctx: NodeContext): void {
  const { client, db, engine, reply, node } = ctx
  const { persistence } = node
  // Redis ends the process in this case.
  if (persistence.aof.atStart) return reply.error('ERR The append only file is not complete yet')
  if (!persistence.aof.isSettled && ctx.mayWait()) {
    const outcome = ctx.waitForOutcome()
    persistence.onSettled.push(() => {
      const error = reload(persistence)
      if (error === null) engine.waiting.finish(outcome, '+OK\r\n')
      else engine.waiting.fail(outcome, error)
    })
    return
  }
  const error = reload(persistence)
  // The commands of the file ran in this context: their changes must not be logged as this command's.
  ctx.client = client
  ctx.db = db
  ctx.dirty = 0
  ctx.logged = null
  if (error === null) reply.ok()
  else reply.error(error)
}

/** Reloads the file; returns null, or the error. */
function reload(persistence: Persistence): string | null {
  const { server } = persistence
  const failure = persistence.reloadAof()
  if (failure !== null) return `ERR Error loading the append only file: ${failure}, check server logs`
  server.dirty = 0
  server.logger.warning('Append Only File loaded by DEBUG LOADAOF')
  return null
}

export const debugLoadAof: DebugSubcommand = {
  name: 'LOADAOF',
  least: 2,
  most: 2,
  summary: 'Empties the server and loads the append only file, with all writes so far.',
  run,
}
