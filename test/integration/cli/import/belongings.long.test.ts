/* What `holdfast import` does not do to the users and settings of a Holdfast. to-shards.release.test.ts has the rest. */
import { expect, test } from 'vitest'
import { startServer } from '../../../support/servers.ts'
import { ask, at, holdfast } from '../tool.ts'
import { follow } from './sides.ts'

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
  const merged = await run(at(target), '--merge')
  expect(merged.err).toContain('Users do not come with --merge: shop.')
  expect(merged.err).toMatch(/and keep them: op\.\n.*allkeys-lru, timeout 600, and the target keeps its own/)
  expect(await state()).toEqual(before)
  await ask(source, 'ACL SETUSER open on nopass ~* +@all')
  await ask(target, 'CONFIG SET masterauth secret', 'ACL SETUSER default resetpass >secret')
  expect(await run(`redis://op:b@${at(target)}`, '--replace')).toMatchObject({
    code: 2,
    out: expect.stringContaining('The target refused the user shop: NOPERM'),
    err: expect.stringContaining('Users do not come without a password: open.'),
  })
  const { err } = await holdfast('import', `redis://op:b@${at(target)}`, at(source), '--replace', '--dry-run')
  expect(err).toContain("They would come with 'shared-config yes' at the target")
})

test('a user comes that is created while it follows, and both sides close idle connections', async () => {
  const args = ['--shared-config', 'yes', '--repl-diskless-sync-delay', '0']
  const [source, target] = await Promise.all([
    startServer('holdfast', { args }),
    startServer('holdfast', { args }),
  ])
  const run = await follow(at(source), at(target))
  await ask(source, 'ACL SETUSER late on >a ~* +get', 'SET k v')
  for (const server of [source, target]) await ask(server, 'CONFIG SET timeout 1')
  expect(await run.cutOver()).toMatchObject({
    code: 0,
    err: expect.stringContaining('Brought 1 user (late).'),
  })
  expect(await ask(target, 'CONFIG SET timeout 0', 'AUTH late a', 'GET k')).toBe('v')
})

test('a login that sees only its own keys at the source is told that others are left out', async () => {
  const [source, target] = await Promise.all([startServer('holdfast'), startServer('holdfast')])
  await ask(
    source,
    'SET shop:1 v',
    'SET billing:1 v EX 900',
    'ACL SETUSER shop on >a ~shop:* +@all -@dangerous +info',
  )
  const warning = 'may read only some keys'
  expect((await holdfast('import', at(source), at(target), '--dry-run')).err).not.toContain(warning)
  expect(await holdfast('import', `redis://shop:a@${at(source)}`, at(target))).toMatchObject({
    code: 2,
    err: expect.stringContaining(warning),
    out: expect.stringContaining('The source counts at least 1 key more than its SCAN names.'),
  })
  expect(await ask(target, 'KEYS *')).toEqual(['shop:1'])
})
