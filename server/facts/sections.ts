/** All facts of the server, in the sections and the order of INFO. */
import { type Fact, fact } from '../../shared/facts/fact.ts'
import type { Section } from '../../shared/facts/info.ts'
import { COMMANDS, ERRORS, KEYSPACE, LATENCIES } from './calls.ts'
import { CERTIFICATES } from './certificates.ts'
import { CLIENTS } from './clients.ts'
import { MEMORY } from './memory.ts'
import { PERSISTENCE } from './persistence.ts'
import { CPU, SERVER } from './process.ts'
import { READINESS } from './readiness.ts'
import { REPLICATION } from './replication.ts'
import { DEBUG, STATS } from './stats.ts'
import type { Subject } from './subject.ts'

const CLUSTER: readonly Fact<Subject>[] = [
  fact('cluster_enabled', s => s.server.store.bool('cluster-enabled')),
]

export const SECTIONS: readonly Section<Subject>[] = [
  { title: 'Server', usual: true, facts: [...SERVER, ...READINESS] },
  { title: 'TLS', usual: false, facts: CERTIFICATES },
  { title: 'Clients', usual: true, facts: CLIENTS },
  { title: 'Memory', usual: true, facts: MEMORY },
  { title: 'Persistence', usual: true, facts: PERSISTENCE },
  { title: 'Stats', usual: true, facts: STATS },
  { title: 'Replication', usual: true, facts: REPLICATION },
  { title: 'CPU', usual: true, facts: CPU },
  { title: 'Modules', usual: true, facts: [] },
  { title: 'Commandstats', usual: false, facts: COMMANDS },
  { title: 'Errorstats', usual: true, facts: ERRORS },
  { title: 'Latencystats', usual: false, facts: LATENCIES },
  { title: 'Cluster', usual: true, facts: CLUSTER },
  { title: 'Keyspace', usual: true, facts: KEYSPACE },
  { title: 'Debug', usual: 'byName', facts: DEBUG },
]
