/**
 * Every directive of the server: those of Redis 7.2 with their defaults and limits, those that Redis 8.12 and
 * Valkey 9.2 add, and Holdfast's own.
 */

import type { Directive } from '../../shared/config/directive.ts'
import { tlsDirectives } from '../../shared/config/tls.ts'
import { advanced, holdfast } from './directives/advanced.ts'
import { backup } from './directives/backup.ts'
import { cluster } from './directives/cluster.ts'
import { dataStructures } from './directives/data-structures.ts'
import { general } from './directives/general.ts'
import { limits } from './directives/limits.ts'
import { memoryLimits } from './directives/memory.ts'
import { network } from './directives/network.ts'
import { observability } from './directives/observability.ts'
import { persistence } from './directives/persistence.ts'
import { replication } from './directives/replication.ts'
import { search } from './directives/search.ts'
import { security } from './directives/security.ts'

export const directives: readonly Directive[] = [
  ...network,
  ...tlsDirectives,
  ...general,
  ...limits,
  ...memoryLimits,
  ...replication,
  ...persistence,
  ...backup,
  ...security,
  ...dataStructures,
  ...search,
  ...observability,
  ...cluster,
  ...advanced,
  ...holdfast,
]
