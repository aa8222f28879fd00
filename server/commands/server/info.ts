/** INFO: statistics and state of the server, in sections. */
import { infoCommand } from '../../../shared/commands/info.ts'
import { SECTIONS } from '../../facts/sections.ts'
import { Subject } from '../../facts/subject.ts'
import type { NodeContext } from '../../subsystems.ts'

export const info = infoCommand(SECTIONS, (ctx: NodeContext) => new Subject(ctx))
