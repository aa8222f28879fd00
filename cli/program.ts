/* The subcommands of `holdfast`, and what they have in common: --help, --version and the form of errors. */

import { Command, CommanderError } from 'commander'
import { trim, upperCase } from '../shared/bytes/ascii.ts'
import { printable } from '../shared/bytes/printable.ts'
import { readBuild } from '../shared/io/build.ts'
import { addAppliance } from './appliance/index.ts'
import { addCluster } from './commands/cluster.ts'
import { settleHelpFlag } from './commands/help-flag.ts'
import { addMembers } from './commands/members.ts'
import { addTools } from './commands/tools.ts'
import { asMistake, type Mistake } from './core/errors/mistake.ts'
import { ports, shell, type ToolPorts, withPorts } from './core/io/ports.ts'
import { aimHintsAt, spelled } from './core/output/hints.ts'
import { ownRelease } from './core/pod/release.ts'
import { addInit } from './init/index.ts'
import { addSite } from './jobs/site/index.ts'
import { runNode } from './run-node.ts'

/** @param args the arguments after the program's name */
export function run(args: readonly string[], given: ToolPorts = ports()): Promise<void> {
  return withPorts(given, () => parse(args))
}

async function parse(args: readonly string[]): Promise<void> {
  aimHintsAt({ flags: [] })
  try {
    const program = holdfast()
    if (ownRelease() !== null) (await import('./commands/pod.ts')).settleInPod(program, args)
    await program.parseAsync(settleHelpFlag(program, args), { from: 'user' })
  } catch (error) {
    const failure: Mistake | CommanderError = error instanceof CommanderError ? error : asMistake(error)
    // Commander has already printed its own.
    if (!(failure instanceof CommanderError)) shell().stderr.write(`${spelled(failure.message)}\n`)
    shell().exitCode = failure.exitCode
  }
}

function holdfast(): Command {
  const program = new Command('holdfast')
    .description('A Redis-compatible, sentinel-managed high-availability data appliance.')
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({
      writeOut: text => shell().stdout.write(text),
      writeErr: text => shell().stderr.write(text),
      outputError: (text, write) => write(`${sentence(withoutSecrets(text))}\n`),
    })
  addAppliance(program)
  addInit(program)
  addNodes(program)
  addTools(program)
  addMembers(program)
  addSite(program)
  addCluster(program)
  addVersion(program)
  return program
}

/** main.ts starts these without coming here; they are declared for the help. */
function addNodes(program: Command): void {
  for (const kind of ['server', 'sentinel', 'proxy'] as const) {
    program
      .command(kind)
      .description(
        kind === 'proxy'
          ? 'run a proxy: one address that follows the primary'
          : `run a ${kind}; takes the arguments of redis-${kind}`,
      )
      .argument('[arguments...]', 'a configuration file, then --directive value ..., then - to read stdin')
      .allowUnknownOption()
      .action(args => runNode(kind, args))
  }
}

/** `-v` is Redis's letter; a subcommand may have another use for it. */
function addVersion(command: Command, build = readBuild()): void {
  const { version, commit, redisVersion } = build
  const flags = command.options.some(({ short }) => short === '-v') ? '--version' : '-v, --version'
  command.version(`holdfast ${version} (${commit}), compatible with Redis ${redisVersion}`, flags)
  for (const each of command.commands) addVersion(each, build)
}

/** Commander's "error: unknown option '--x'\n(Did you mean --y?)" as one line that is a sentence. */
function sentence(text: string): string {
  const line = trim(text)
    .replace(/^error: /, '')
    .replace(/\.?\n\(Did you mean (.*)\)$/, '; did you mean $1')
    .replace(' is invalid. ', ' is invalid: ')
  return `${upperCase(line.slice(0, 1))}${line.slice(1)}${/[.?]$/.test(line) ? '' : '.'}`
}

/** An error does not repeat a password that was typed in the wrong place. */
function withoutSecrets(text: string): string {
  const censored = text
    .replace(/(unknown option '(?:--[^=']*(?==)|-[^-]))[^\n]*'/, "$1'")
    .replace(/(too many arguments.* but got \d+).*/s, '$1')
    .replace(/:\/\/.*@/, '://')
  return printable(censored, '\n')
}
