/* When a member says that its leader lacks confirmed writes. */
import { expect, test } from 'vitest'
import { LostWrites } from '../../../server/quorum/lost-writes.ts'

const [FIRST, OURS, OTHER] = ['a', 'b', 'c'].map(digit => digit.repeat(40))

/** The member has a stream that is committed up to 900, and then reaches epoch 2, which began at 600. */
function warningsAfter(replid: string): string[] {
  const warnings: string[] = []
  const server = {
    confirmation: { commit: { offset: 900 } },
    replicationLog: { committed: 900 },
    damage: { count: 0 },
    logger: { warning: text => warnings.push(text) },
  }
  const sumFile = { commit: undefined, noteCommit: commit => (sumFile.commit = commit) }
  const lost = new LostWrites(server, sumFile)
  const state = {
    set: { id: FIRST, mode: 'fsync', founding: false, epoch: 2, version: 2 },
    intact: true,
    dataOffset: 600,
  }
  lost.review({ ...state, dataEpoch: 1, replid: OURS })
  lost.hear({ replid, milestones: [{ epoch: 1, offset: 600, replid: FIRST }] })
  lost.review({ ...state, dataEpoch: 2, replid })
  return warnings
}

test('another stream that begins before the commit offset is a loss', () => {
  expect(warningsAfter(OTHER)).toEqual([expect.stringContaining('Confirmed writes are lost')])
})

test("the same stream is none, as on a server that has entered a site's bid with the winner's data", () => {
  expect(warningsAfter(OURS)).toEqual([])
})
