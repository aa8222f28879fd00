/** The commands on count-min sketches. */
import { cmsIncrby } from './incrby.ts'
import { cmsInfo } from './info.ts'
import { cmsInitbydim } from './initbydim.ts'
import { cmsInitbyprob } from './initbyprob.ts'
import { cmsMerge } from './merge.ts'
import { cmsQuery } from './query.ts'

export const countMinCommands = [cmsIncrby, cmsInfo, cmsInitbydim, cmsInitbyprob, cmsMerge, cmsQuery]
