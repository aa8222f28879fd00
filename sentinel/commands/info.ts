/** INFO of a sentinel: Redis's five sections in Redis's order. */
import { infoCommand } from '../../shared/commands/info.ts'
import type { SentinelContext } from '../engine/context.ts'
import { SECTIONS } from '../info/sections.ts'
import { Subject } from '../info/subject.ts'

export const info = infoCommand(SECTIONS, ({ sentinel }: SentinelContext) => new Subject(sentinel))
