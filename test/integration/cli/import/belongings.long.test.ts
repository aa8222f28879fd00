/* What `holdfast import` does not do to the users and settings of a Holdfast. to-shards.long.test.ts has the rest. */
import { expect, test } from 'vitest'
import { startServer } from '../../../support/servers.ts'
import { ask, at, holdfast } from '../tool.ts'

test('nobody loses a login, and whatever does not come is named', async () => {
  const [source, target] = await Promise.all([
    startServer('holdfast', { args: ['--timeout', '600', '--maxmemory-policy', 'allkeys-lru'] }),
    startServer('holdfast', { args: ['--shared-config', 'yes'] }),
  ])
  await ask(
    source,
    'SET k v',
    'ACL SETUSER shop on >a ~* +get',
    'ACL SETUSER op off',
    'ACL SETUSER holdfast-node off',
  )
  await ask(target, 'ACL SETUSER op on >b ~* &* +@all -acl|setuser')
  const state = async () => [await ask(target, 'ACL LIST'), await ask(target, 'CONFIG GET maxmemory-policy')]
  const before = await state()
  const run = (to: string, ...flags: string[]) =>
    holdfast('import', at(source), to, '--method=dump', ...flags)

  expect((await run(at(target), '--dry-run')).out).toContain(
    'Would bring 1 user (shop) and 2 settings (maxmemory-policy allkeys-lru, timeout 600).',
  )
  expect(await run(at(target), '--no-users')).toMatchObject({
    code: 0,
    err: expect.stringContaining('(shop)'),
  })
  expect(await run(`redis://op:b@${at(target)}`, '--merge')).toMatchObject({
    code: 2,
    out: expect.stringContaining('The target refused the user shop: NOPERM'),
    err: expect.stringMatching(
      /and keep them: op\.\n.*allkeys-lru, timeout 600, and the target keeps its own/,
    ),
  })
  expect(await state()).toEqual(before)
  const { err } = await holdfast('import', at(target), at(source), '--replace', '--dry-run')
  expect(err).toContain("They would come with 'shared-config yes' at the target")
})
