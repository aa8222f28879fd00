/** The commands of the query engine. */

import { ftAggregate } from './aggregate.ts'
import { ftAliasadd } from './aliasadd.ts'
import { ftAliasdel } from './aliasdel.ts'
import { ftAliaslist } from './aliaslist.ts'
import { ftAliasupdate } from './aliasupdate.ts'
import { ftAlter } from './alter.ts'
import { ftConfig } from './config.ts'
import { ftCreate } from './create.ts'
import { ftCursor } from './cursor.ts'
import { ftDictadd } from './dictadd.ts'
import { ftDictdel } from './dictdel.ts'
import { ftDictdump } from './dictdump.ts'
import { documentCommands } from './documents.ts'
import { ftDrop } from './drop.ts'
import { ftDropindex } from './dropindex.ts'
import { ftExplain } from './explain.ts'
import { ftExplaincli } from './explaincli.ts'
import { ftHybrid } from './hybrid.ts'
import { inCluster } from './in-cluster.ts'
import { ftInfo } from './info.ts'
import { ftList } from './list.ts'
import { ftProfile } from './profile.ts'
import { replicatedForms } from './replicated.ts'
import { withRights } from './rights.ts'
import { ftSearch } from './search.ts'
import { ftSpellcheck } from './spellcheck.ts'
import { ftSugadd } from './sugadd.ts'
import { ftSugdel } from './sugdel.ts'
import { ftSugget } from './sugget.ts'
import { ftSuglen } from './suglen.ts'
import { ftSyndump } from './syndump.ts'
import { ftSynupdate } from './synupdate.ts'
import { ftTagvals } from './tagvals.ts'

export const searchCommands = [
  ftAggregate,
  ftAliasadd,
  ftAliasdel,
  ftAliasupdate,
  ftAlter,
  ftConfig,
  ftCreate,
  ftCursor,
  ftDictadd,
  ftDictdel,
  ftDictdump,
  ftDrop,
  ftDropindex,
  ftExplain,
  ftExplaincli,
  ftHybrid,
  ftInfo,
  ftList,
  ftProfile,
  ftSearch,
  ftSpellcheck,
  ftSugadd,
  ftSugdel,
  ftSugget,
  ftSuglen,
  ftSyndump,
  ftAliaslist,
  ftSynupdate,
  ftTagvals,
  ...documentCommands,
  ...replicatedForms,
].map(command => withRights(inCluster(command)))
