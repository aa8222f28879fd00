/** The commands for scripts and functions. */
import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { evaluations } from './eval.ts'
import { functionCalls } from './fcall.ts'
import { functionCommand } from './function.ts'
import { script } from './script.ts'

export const scriptingCommands: Command<NodeContext>[] = [
  ...evaluations,
  script,
  ...functionCalls,
  functionCommand,
]
