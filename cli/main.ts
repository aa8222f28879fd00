/*
 * The entry point of `holdfast`. A server or a sentinel starts before the argument library is loaded: its
 * arguments follow Redis's rules, and it should not pay for the other subcommands.
 */
import { become } from './become.ts'

const [subcommand, ...args] = process.argv.slice(2)
if (subcommand === 'server' || subcommand === 'sentinel') void become(subcommand, args)
else {
  void import('../shared/io/typescript-modules.ts')
    .then(() => import('./program.ts'))
    .then(({ run }) => run(process.argv.slice(2)))
}
