/** INFO: statistics and state of the server, in sections. */
import { infoCommand } from '../../../shared/commands/info.ts'
import { SECTIONS } from '../../info/sections.ts'
import { Subject } from '../../info/subject.ts'
import type { NodeContext } from '../../subsystems.ts'
import { visibleIndexes } from '../search/rights.ts'

export const info = infoCommand(SECTIONS, (ctx: NodeContext, args) => {
  const subject = new Subject(ctx)
  subject.showsIndex = visibleIndexes(ctx, args)
  subject.isRouted = ctx.client.link?.isRouted === true
  // For the next answer.
  if (args.argc === 2 && args.is(1, 'HEALTH')) subject.process.resources?.checkDisk()
  return subject
})
