/** The commands on Bloom filters. */
import { bfAdd } from './add.ts'
import { bfCard } from './card.ts'
import { bfDebug } from './debug.ts'
import { bfExists } from './exists.ts'
import { bfInfo } from './info.ts'
import { bfInsert } from './insert.ts'
import { bfLoadchunk } from './loadchunk.ts'
import { bfMadd } from './madd.ts'
import { bfMexists } from './mexists.ts'
import { bfReserve } from './reserve.ts'
import { bfScandump } from './scandump.ts'

export const bloomCommands = [
  bfAdd,
  bfCard,
  bfDebug,
  bfExists,
  bfInfo,
  bfInsert,
  bfLoadchunk,
  bfMadd,
  bfMexists,
  bfReserve,
  bfScandump,
]
