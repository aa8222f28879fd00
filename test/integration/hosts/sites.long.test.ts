/* A second site from the files of `holdfast init --standby-of`, and a change of its hosts. */
import { expect, test } from 'vitest'
import { address, LoopbackHosts } from './loopback-hosts.ts'

/** A primary must keep its lease on a busy machine. */
const FLAGS = '--proxy-port 0 --set quorum-lease=5000'

test('the printed steps pair two sites, and a standby that has replaced a host takes over', async () => {
  const east = await LoopbackHosts.create(FLAGS)
  const founding = await east.init(1, 2, 3)
  east.launch(1, 2, 3)
  await east.shell(founding)
  await east.insist('cli', 'set k v')

  const west = await LoopbackHosts.create(`${FLAGS} --standby-of ${east.path('out')}`)
  const [found, follow] = (await west.init(4, 5, 6)).split('\n')
  west.launch(4, 5, 6)
  await west.shell(found)
  const ofWest = `${address(4)}:${west.port + 1}`
  await expect(east.holdfast(`site follow ${ofWest}`)).rejects.toThrow('must be empty')
  await expect(west.holdfast(`site follow ${ofWest}`)).rejects.toThrow('each site needs its own')
  expect(await west.shell(follow)).toContain('is now the standby')
  expect(await west.shell(follow)).toContain('is already the standby')

  await west.stop([4])
  const change = await west.init(7, 5, 6)
  west.launch(7)
  expect(await west.shell(change)).toContain('has 3 voters, 3 sentinels')
  await west.stop([5])
  expect(await west.holdfast('site switch')).toContain('is now the active one')
  expect(await west.insist('cli', 'get k')).toBe('v')
})
