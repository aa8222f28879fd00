/** SENTINEL: queries and controls the sentinel; has Valkey's names next to Redis's. */
import { command } from '../../../shared/command/command.ts'
import { helpCommand } from '../../../shared/command/help.ts'
import type { SentinelContext } from '../../engine/context.ts'
import { sentinelCkquorum } from './ckquorum.ts'
import { sentinelConfig } from './config.ts'
import { sentinelDebug } from './debug.ts'
import { sentinelDeployment } from './deployment.ts'
import { sentinelFailover } from './failover.ts'
import { sentinelFlushconfig } from './flushconfig.ts'
import { sentinelGetMasterAddrByName } from './get-master-addr-by-name.ts'
import { sentinelGetPrimaryAddrByName } from './get-primary-addr-by-name.ts'
import { sentinelInfoCache } from './info-cache.ts'
import { sentinelIsMasterDownByAddr } from './is-master-down-by-addr.ts'
import { sentinelIsPrimaryDownByAddr } from './is-primary-down-by-addr.ts'
import { sentinelEvents, sentinelJournal } from './journal.ts'
import { sentinelMaster } from './master.ts'
import { sentinelMasters } from './masters.ts'
import { sentinelMonitor } from './monitor.ts'
import { sentinelMyid } from './myid.ts'
import { sentinelPendingScripts } from './pending-scripts.ts'
import { sentinelPrimaries } from './primaries.ts'
import { sentinelPrimary } from './primary.ts'
import { sentinelProxies } from './proxies.ts'
import { sentinelProxy } from './proxy.ts'
import { sentinelRelocate } from './relocate.ts'
import { sentinelRemove } from './remove.ts'
import { sentinelReplicas } from './replicas.ts'
import { sentinelReset } from './reset.ts'
import { sentinelSentinels } from './sentinels.ts'
import { sentinelSet } from './set.ts'
import { sentinelSimulateFailure } from './simulate-failure.ts'
import { sentinelSlaves } from './slaves.ts'

export const sentinel = command<SentinelContext>({
  name: 'SENTINEL',
  group: 'sentinel',
  since: '2.8.4',
  arity: -2,
  summary: 'Shows and controls what this sentinel watches.',
  complexity: 'That of the subcommand.',
  flags: ['admin', 'only_sentinel'],
  subcommands: [
    sentinelCkquorum,
    sentinelConfig,
    sentinelDebug,
    sentinelDeployment,
    sentinelEvents,
    sentinelJournal,
    sentinelFailover,
    sentinelFlushconfig,
    sentinelGetMasterAddrByName,
    sentinelGetPrimaryAddrByName,
    helpCommand({ group: 'sentinel', since: '6.2.0', flags: ['only_sentinel'] }),
    sentinelInfoCache,
    sentinelIsMasterDownByAddr,
    sentinelIsPrimaryDownByAddr,
    sentinelMaster,
    sentinelMasters,
    sentinelMonitor,
    sentinelMyid,
    sentinelPendingScripts,
    sentinelPrimaries,
    sentinelPrimary,
    sentinelProxies,
    sentinelProxy,
    sentinelRelocate,
    sentinelRemove,
    sentinelReplicas,
    sentinelReset,
    sentinelSentinels,
    sentinelSet,
    sentinelSimulateFailure,
    sentinelSlaves,
  ],
})
