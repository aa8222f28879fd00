/* The operator's tools, as subcommands of `holdfast`. */
import type { Command } from 'commander'

export function addTools(_program: Command): void {}
