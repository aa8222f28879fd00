/* What the tools make of the INFO of servers that tell different parts of it. */
import { expect, test } from 'vitest'
import { readInfo } from '../../../cli/core/connect/info.ts'

const infoOf = (...lines: string[]) => readInfo(lines.join('\r\n'))

test('a primary of Redis serves, and has none of our sections', () => {
  const info = infoOf(
    '# Server',
    'redis_version:8.8.0',
    'role:master',
    'slave0:ip=10.0.0.2,port=6379,state=online,offset=7,lag=1',
    'slave1:ip=10.0.0.3,port=0,state=wait_bgsave,offset=0,lag=0',
    'db0:keys=2,expires=1,subexpiry=0',
    'db3:keys=5,expires=0',
  )
  expect(info).toMatchObject({
    product: 'Redis 8.8.0',
    role: 'primary',
    authority: { state: 'primary' },
    replicas: [{ host: '10.0.0.2', port: 6379, isOnline: true }],
    isSaveAwaited: true,
    keys: 7,
    databases: [
      { db: 0, withExpiringFields: 0 },
      { db: 3, withExpiringFields: null },
    ],
    ...{ link: null, quorumMode: null, quorum: null, site: null, backup: null, record: null },
  })
})

test('a refusal tells nothing, which differs from zero and from no', () => {
  expect(readInfo("NOPERM User app has no permissions to run the 'info' command")).toMatchObject({
    role: null,
    isCluster: null,
    libraries: null,
    memory: { used: Number.NaN, max: Number.NaN },
  })
  expect(infoOf('cluster_enabled:0', 'number_of_libraries:0', 'maxmemory:0')).toMatchObject({
    isCluster: false,
    libraries: 0,
    memory: { max: 0 },
  })
})
