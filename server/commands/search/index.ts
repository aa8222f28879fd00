/** The commands of the query engine. */
import { ftAggregate } from './aggregate.ts'
import { ftAliasadd } from './aliasadd.ts'
import { ftAliasdel } from './aliasdel.ts'
import { ftAliasupdate } from './aliasupdate.ts'
import { ftAlter } from './alter.ts'
import { ftCreate } from './create.ts'
import { ftCursor } from './cursor.ts'
import { ftDrop } from './drop.ts'
import { ftDropindex } from './dropindex.ts'
import { ftHybrid } from './hybrid.ts'
import { inCluster } from './in-cluster.ts'
import { ftInfo } from './info.ts'
import { ftList } from './list.ts'
import { ftProfile } from './profile.ts'
import { replicatedForms } from './replicated.ts'
import { ftSearch } from './search.ts'
import { ftTagvals } from './tagvals.ts'

export const searchCommands = [
  ftAggregate,
  ftAliasadd,
  ftAliasdel,
  ftAliasupdate,
  ftAlter,
  ftCreate,
  ftCursor,
  ftDrop,
  ftDropindex,
  ftHybrid,
  ftInfo,
  ftList,
  ftProfile,
  ftSearch,
  ftTagvals,
  ...replicatedForms,
].map(inCluster)
