/** The commands on Top-K sketches. */
import { topkAdd } from './add.ts'
import { topkCount } from './count.ts'
import { topkIncrby } from './incrby.ts'
import { topkInfo } from './info.ts'
import { topkList } from './list.ts'
import { topkQuery } from './query.ts'
import { topkReserve } from './reserve.ts'

export const topKCommands = [topkAdd, topkCount, topkIncrby, topkInfo, topkList, topkQuery, topkReserve]
