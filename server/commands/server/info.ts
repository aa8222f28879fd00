/** INFO: statistics and state of the server, in sections. */
import { infoCommand } from '../../../shared/commands/info.ts'
import { SECTIONS } from '../../info/sections.ts'
import { Subject } from '../../info/subject.ts'
import type { NodeContext } from '../../subsystems.ts'

export const info = infoCommand(SECTIONS, (ctx: NodeContext) => new Subject(ctx))
