import { expect, test } from 'vitest'
import { readInfo } from '../../../cli/core/connect/info.ts'
import { assembleCluster } from '../../../cli/core/deployment/cluster.ts'
import { unheard } from '../../../cli/core/deployment/model.ts'
import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'

test('a dead node has its name, although the seed has joined after its death', () => {
  const hear = contact => {
    const silent = unheard(contact, new Mistake('No answer.'))
    if (!['new', 'old'].includes(contact.host)) return silent
    const lines = ['new', 'dead', 'old'].map(id => ({
      ...{ id, ip: id, tcpPort: 6379, slots: [], configEpoch: 0n },
      flags: NodeFlag.primary | (id === contact.host ? NodeFlag.myself : 0),
      hostname: id === 'dead' && contact.host === 'old' ? 'db-1' : '',
    }))
    const fields = { cluster_enabled: '1' }
    return { ...silent, answer: fields, info: readInfo(fields), table: { lines } }
  }
  const { nodes } = assembleCluster(hear, [{ host: 'new', port: 6379 }], [])
  expect(nodes.find(({ id }) => id === 'dead').aliases).toEqual(['dead:6379', 'db-1:6379'])
})
