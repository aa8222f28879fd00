/*
 * `-h` asks most programs for help, and names the host to redis-cli. Here it is help when it stands alone,
 * and else a host or a mistake: help would end with exit code 0, as if the command had run.
 */
import type { Command } from 'commander'
import { Mistake } from '../core/errors/mistake.ts'

/** @returns the arguments, with `--help` where `-h` means that */
export function settleHelpFlag(command: Command, args: readonly string[]): readonly string[] {
  const named = (word: string | undefined) => command.commands.find(each => each.name() === word)
  const subcommand = named(args[0])
  if (subcommand !== undefined) return [args[0]!, ...settleHelpFlag(subcommand, args.slice(1))]
  const at = args.indexOf('-h')
  if (at < 0) return args
  const next = args[at + 1]
  const { options } = command.name() === 'members' ? named('list')! : command
  if (options.some(({ short }) => short === '-h')) {
    // The words of `cli` are the server's.
    const isAlone = args.slice(0, at).every(word => !word.startsWith('-') && command.name() !== 'cli')
    return next === undefined && isAlone ? args.with(at, '--help') : args
  }
  if (next === undefined || next.startsWith('-') || named(next) !== undefined) return args
  throw new Mistake(`-h names no host here; ${insteadOfHost(command)}.`)
}

function insteadOfHost(command: Command): string {
  if (command.parent === null) return 'put it after the subcommand, as in: cli -h <host>'
  if ([command, command.parent].some(each => each.name() === 'cluster')) return 'name a node as host:port'
  return `${command.name()} works on this machine`
}
