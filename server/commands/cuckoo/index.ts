/** The commands on Cuckoo filters. */
import { cfAdd } from './add.ts'
import { cfAddnx } from './addnx.ts'
import { cfCompact } from './compact.ts'
import { cfCount } from './count.ts'
import { cfDebug } from './debug.ts'
import { cfDel } from './del.ts'
import { cfExists } from './exists.ts'
import { cfInfo } from './info.ts'
import { cfInsert } from './insert.ts'
import { cfInsertnx } from './insertnx.ts'
import { cfLoadchunk } from './loadchunk.ts'
import { cfMexists } from './mexists.ts'
import { cfReserve } from './reserve.ts'
import { cfScandump } from './scandump.ts'

export const cuckooCommands = [
  cfAdd,
  cfAddnx,
  cfCompact,
  cfCount,
  cfDebug,
  cfDel,
  cfExists,
  cfInfo,
  cfInsert,
  cfInsertnx,
  cfLoadchunk,
  cfMexists,
  cfReserve,
  cfScandump,
]
