/* What the subcommands of the tools have in common. */
import type { Command } from 'commander'
import { printable } from '../../../shared/bytes/printable.ts'
import { LAG_LIMITS } from '../../../shared/health/observation.ts'
import { Mistake } from '../errors/mistake.ts'
import { shell } from '../io/ports.ts'
import { bytes, seconds } from './flags.ts'

/** The exit code of a process that SIGPIPE has ended. */
const CLOSED_PIPE = 141

export function tool(program: Command, name: string, summary: string, exitCodes: string): Command {
  return program.command(name).description(summary).addHelpText('afterAll', `\nExit code: ${exitCodes}.`)
}

/** Runs a tool, which may return an exit code. */
export async function run(work: () => Promise<number | undefined> | Promise<void>): Promise<void> {
  shell().stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(CLOSED_PIPE)
    console.error(`Cannot write the output: ${error.message}.`)
    process.exit(1)
  })
  // Progress that nobody reads is no reason to stop half way.
  shell().stderr.on('error', () => {})
  try {
    shell().exitCode = (await work()) ?? shell().exitCode ?? 0
  } catch (error) {
    throw error instanceof Mistake ? new Mistake(printable(error.message), error.exitCode) : error
  }
}

export function addStatusFlags(command: Command): Command {
  return command
    .option('--json', 'print JSON; with --watch one line each time')
    .option('-w, --watch', 'repeat until interrupted')
    .option('-i, --interval <seconds>', 'the pause of --watch', seconds, 1)
    .option(
      '--max-lag <seconds>',
      'the longest silence of a replica that is no problem',
      seconds,
      LAG_LIMITS.maxLag,
    )
    .option('--max-lag-bytes <bytes>', 'the largest lag that is no problem', bytes, LAG_LIMITS.maxLagBytes)
}
