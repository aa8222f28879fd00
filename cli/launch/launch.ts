/*
 * Runs a program on a Node that is new enough. launcher.sh has usually chosen one already; this is for
 * `node holdfast ...`, which is how some package and process managers start a program.
 */
import { isSuitable } from './runtime.ts'

/** In the environment of a process for which an older Node stands in (relaunch.ts). */
const STAND_IN = 'HOLDFAST_STAND_IN'

/** @param program receives the arguments after the program's name */
export async function launch(program: (args: string[]) => Promise<void>): Promise<void> {
  if (!isSuitable()) return (await import('./relaunch.ts')).relaunch(STAND_IN)
  if (process.env[STAND_IN] !== undefined) {
    delete process.env[STAND_IN]
    ;(await import('./relaunch.ts')).endWithStandIn()
  }
  await program(process.argv.slice(2))
}
