/** The commands on time series. */
import { tsAdd } from './add.ts'
import { tsAlter } from './alter.ts'
import { tsCreate } from './create.ts'
import { tsCreaterule } from './createrule.ts'
import { tsDecrby } from './decrby.ts'
import { tsDel } from './del.ts'
import { tsDeleterule } from './deleterule.ts'
import { tsGet } from './get.ts'
import { tsIncrby } from './incrby.ts'
import { tsInfo } from './info.ts'
import { tsMadd } from './madd.ts'
import { tsMget } from './mget.ts'
import { tsMrange } from './mrange.ts'
import { tsMrevrange } from './mrevrange.ts'
import { tsNrange } from './nrange.ts'
import { tsNrevrange } from './nrevrange.ts'
import { tsQueryindex } from './queryindex.ts'
import { tsQuerylabels } from './querylabels.ts'
import { tsRange } from './range.ts'
import { tsRead } from './read.ts'
import { tsRevrange } from './revrange.ts'

export const timeSeriesCommands = [
  tsAdd,
  tsAlter,
  tsCreate,
  tsCreaterule,
  tsDecrby,
  tsDel,
  tsDeleterule,
  tsGet,
  tsIncrby,
  tsInfo,
  tsMadd,
  tsMget,
  tsMrange,
  tsMrevrange,
  tsNrange,
  tsNrevrange,
  tsQueryindex,
  tsQuerylabels,
  tsRange,
  tsRead,
  tsRevrange,
]
