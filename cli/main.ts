/*
 * The entry point of `holdfast`. A server or a sentinel starts before the argument library is loaded, so it
 * does not pay for the other subcommands.
 */
import '../shared/io/check-node.ts'
import { hideSecretArguments } from '../shared/io/process/secret-arguments.ts'
import { runNode } from './run-node.ts'

async function main(args: string[]): Promise<void> {
  const [subcommand, ...rest] = args
  if (subcommand === 'server' || subcommand === 'sentinel' || subcommand === 'proxy')
    return runNode(subcommand, rest)
  hideSecretArguments('holdfast')
  // By default Node opens its debugger to every local user at this signal.
  process.on('SIGUSR1', () => {})
  await import('../shared/io/typescript-modules.ts')
  await (await import('./program.ts')).run(args)
}

void main(process.argv.slice(2))
