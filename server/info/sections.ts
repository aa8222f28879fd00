/** All INFO fields of the server, in the sections and the order of INFO. */

import type { InfoField } from '../../shared/info/field.ts'
import type { Section } from '../../shared/info/info.ts'
import { BACKUP } from './backup.ts'
import { COMMANDS, ERRORS, KEYSPACE, LATENCIES } from './calls.ts'
import { CERTIFICATES } from './certificates.ts'
import { CLIENTS } from './clients.ts'
import { CLUSTER } from './cluster.ts'
import { DEPLOYMENT } from './deployment.ts'
import { HEALTH } from './health.ts'
import { MEMORY } from './memory.ts'
import { MODULES } from './modules.ts'
import { PERSISTENCE } from './persistence.ts'
import { CPU, SERVER } from './process.ts'
import { QUORUM } from './quorum.ts'
import { REPLICATION } from './replication.ts'
import { SEARCH } from './search.ts'
import { SHARING } from './sharing.ts'
import { SITE } from './site.ts'
import { DEBUG, STATS } from './stats.ts'
import type { Subject } from './subject.ts'
import { THREAD_TIMES, THREADS } from './threads.ts'

const FAILOVERS: InfoField<Subject> = {
  tell: ({ context }, lines) => context.node.lazyCode.rare().tellFailovers(context, lines),
  families: [],
}

export const SECTIONS: readonly Section<Subject>[] = [
  { title: 'Server', usual: true, fields: [...SERVER, ...SHARING] },
  { title: 'TLS', usual: false, fields: CERTIFICATES },
  { title: 'Clients', usual: true, fields: CLIENTS },
  { title: 'Memory', usual: true, fields: MEMORY },
  { title: 'Persistence', usual: true, fields: [...PERSISTENCE, ...BACKUP] },
  { title: 'Threads', usual: false, fields: THREADS },
  { title: 'Stats', usual: true, fields: STATS },
  { title: 'Replication', usual: true, fields: [...REPLICATION, ...DEPLOYMENT, SITE] },
  { title: 'Quorum', usual: true, fields: QUORUM },
  { title: 'Health', usual: true, fields: HEALTH },
  { title: 'CPU', usual: true, fields: [...CPU, THREAD_TIMES] },
  { title: 'Modules', usual: true, fields: MODULES },
  { title: 'Search', usual: false, partOf: 'modules', fields: SEARCH },
  { title: 'Commandstats', usual: false, fields: COMMANDS },
  { title: 'Errorstats', usual: true, fields: ERRORS },
  { title: 'Latencystats', usual: false, fields: LATENCIES },
  { title: 'Cluster', usual: true, fields: CLUSTER },
  { title: 'Keyspace', usual: true, fields: KEYSPACE },
  { title: 'Failovers', usual: 'byName', fields: [FAILOVERS] },
  { title: 'Debug', usual: 'byName', fields: DEBUG },
]
