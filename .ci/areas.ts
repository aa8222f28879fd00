/*
 * Which tests are about which files. Imports cannot tell: a test that starts dist/ imports no source, and one
 * that makes a node imports all of it.
 *
 * Both columns are globs for the beginning of a path, the tests below test/. Every row that matches counts.
 * `$` is the name of the file's third folder, such as `hash` for server/values/hash/hash.ts.
 */
export const AREAS: readonly (readonly [files: string, ...tests: string[]])[] = [
  [
    'server/{commands,values}/',
    '{unit/commands,property/values,differential}/$',
    'differential/{command-table,every-write,later-commands}',
  ],
  ['server/commands/*.ts', 'unit/commands/*.ts'],
  ['server/values/{*.ts,packed,paged,table}', '{unit,property}/values/', 'property/memory/'],
  ['server/*/{hash,list,set,sorted-set}/', 'differential/{collection-commands,encodings,large-collections}'],
  ['server/*/{bloom,count-min,cuckoo,sketch,t-digest,top-k}/', '{unit/commands,property/values}/sketches'],
  [
    'server/*/{bitmap,hyperloglog,string}/',
    'differential/{string-commands,incrbyfloat}',
    'property/values/bits',
  ],
  ['server/values/vectors/', '{unit/commands,property/values}/vector', 'unit/node/saved-graphs'],
  ['server/commands/keys/', 'differential/{across-types,dump-restore,key-commands,scan}'],
  ['server/commands/{connection,transactions}/', 'differential/conversations', 'unit/engine/transaction'],
  ['server/commands/server/', 'differential/{config,debug,info,saving}', 'unit/commands/observing'],
  ['{server/backup,cli/backups}/', '*/backup'],
  [
    'server/{catalog,shared-config}/',
    'simulation/sharing/',
    'unit/node/metadata',
    'integration/cli/settings',
  ],
  ['{server,server/commands}/{cluster,migration}/', '*/{cluster,migrat}'],
  [
    '{server,shared}/config/',
    '*/config',
    'integration/server/{edited-files,live-changes}',
    'released/surface',
  ],
  ['{server,sentinel,shared}/control/', '*/control/'],
  ['server/{engine,scheduler}/', 'unit/{engine,node/turns}', 'differential/{conversations,push}', '*/busy'],
  ['*/{health,info,observability}/', 'unit/{health,control}/', 'differential/info', 'simulation/readiness'],
  ['{server,shared}/{io,net,ports}/', 'unit/io/', 'integration/{server,security}/'],
  ['server/{keyspace,memory}/', '*/{keyspace,memory}/', 'integration/server/{eviction,memory,reserve}'],
  ['server/log/', 'unit/{log,persistence/aof}/', 'simulation/quorum/replies'],
  ['server/{node/,*.ts,package.json}', 'unit/node/', 'integration/server/server', 'simulation/seeds'],
  [
    '{server/persistence,server/node/startup,shared/disk}/',
    '*/{persistence,disks}/',
    'differential/{damaged-files,file-exchange,saving}',
    'released/files',
  ],
  ['server/quorum/', 'simulation/{quorum,cluster-quorum,seeds}', 'integration/*/quorum'],
  ['server/rdb/', '**/rdb', 'differential/{dialects,dump-restore,hostile}', 'released/files'],
  [
    '{server,server/commands,shared}/{log,peers,replication}/',
    '*/{replica,full-sync,sync}',
    'simulation/seeds',
  ],
  ['{server,server/commands}/scripting/', '**/*script'],
  ['{server,server/commands}/search/', '**/search', 'simulation/documents/', 'unit/node/saved-graphs'],
  ['server/warm-up/', '**/warm-up'],
  ['sentinel/', '*/sentinel'],
  ['sentinel/core/', 'simulation/seeds'],
  ['{proxy,server/engine/proxied}/', '*/proxy/'],
  ['shared/acl/', 'unit/acl/', 'differential/{conversations,peers/}', 'integration/security/commands'],
  ['shared/bytes/', '*/bytes/'],
  ['shared/resp/', 'unit/resp/', 'differential/protocol'],
  [
    'shared/{client,command,commands,pubsub,tracking}/',
    'unit/{command/,commands/client,commands/command,commands/connection,commands/pubsub}',
    'differential/{command-table,conversations,push}',
  ],
  ['cli/{*.ts,init,tools}', '*/cli/', 'simulation/restore/', 'released/surface'],
  ['{cli/appliance/,examples/deploy/,Makefile}', 'unit/appliance/', 'integration/deploy/'],
  ['cli/cluster/', '*/cluster/{plan,tool}'],
  ['{cli/kubernetes/,helm/,Dockerfile}', 'unit/kubernetes/', 'integration/helm/'],
  ['{bundle/,cli/launch/,cli/library/,install.sh,package}', 'unit/bundle/', 'integration/package/'],
  ['grafana/', '**/grafana'],
  ['{examples/,docs/applications.md}', 'integration/clients/examples'],
  ['{.ci/,vitest.config.ts}', 'unit/support/'],
]
