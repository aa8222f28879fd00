/* `holdfast status`, `user` and `config` on servers that share nothing. */
import { expect, test } from 'vitest'
import { startHoldfast } from '../../support/servers.ts'
import { ask, at, holdfast, launch, mistake, startDeployment } from './tool.ts'

test('differences are named without their hashes, and the tools end them', async () => {
  const { servers, sentinels } = await startDeployment('holdfast', 1, 1)
  const [primary, replica] = servers.map(at)
  const target = ['-u', at(sentinels[0]!)]
  await ask(servers[0]!, 'ACL SETUSER shop on >sesame', 'CONFIG SET maxmemory 1gb')
  const { code, out } = await holdfast('status', ...target)
  expect(code).toBe(2)
  expect(out).toContain(`The user shop exists on ${primary}, but not on ${replica}`)
  expect(out).toContain(`maxmemory is 1073741824 on ${primary}, but 0 on ${replica}`)
  expect(await mistake('user', 'set', ...target, 'default', '>x')).toContain('might be locked out')
  const set = launch(['user', 'set', ...target, '--password-stdin', 'shop', 'on'], { input: 'sesame\r\n' })
  expect(await set.ended).toMatchObject({ code: 0, err: '' })
  expect(await holdfast('config', 'set', 'maxmemory', '2gb', ...target)).toMatchObject({ code: 0, err: '' })
  expect(await ask(servers[1]!, 'CONFIG GET maxmemory')).toEqual(['maxmemory', '2147483648'])
  expect(await mistake('config', 'set', 'maxmemory', '4', ...target)).toContain('Add --force')
  expect(await mistake('user', 'set', ...target, 'default', '-@all')).toContain('lock out default')
  for (const words of ['backup-max-size 5gb', '--each backup-retention 2h', '--each --force databases 32'])
    expect(await mistake('config', 'set', ...words.split(' '), ...target)).toContain('needs a restart. Write')
  expect(await mistake('config', 'set', 'loglevel', 'verbose', ...target)).toContain('add --each')
  const forced = await holdfast('config', 'set', 'maxmemory', '4', 'KiB', '--force', ...target)
  const revert = /To revert it: holdfast (.*)/.exec(forced.out)![1]!
  expect(await ask(servers[1]!, 'CONFIG GET maxmemory')).toEqual(['maxmemory', '4096'])
  await holdfast(...revert.split(' '))
  expect(await ask(servers[1]!, 'CONFIG GET maxmemory')).toEqual(['maxmemory', '2147483648'])
  const listed = await holdfast('user', 'list', '-u', replica!)
  expect(listed).toMatchObject({ code: 0, out: expect.stringMatching(/\nshop +1 +all +on /) })
  expect(out + listed.out).not.toMatch(/[0-9a-f]{64}/)
})

test('a size beyond HOLDFAST_MEMORY_LIMIT is refused, unless a file or the primary has it', async () => {
  const start = (gib: number, ...more: string[]) =>
    startHoldfast({
      env: { HOLDFAST_MEMORY_LIMIT: `${gib * 2 ** 30}` },
      args: ['--shared-config', 'yes', '--repl-diskless-sync-delay', '0', ...more],
    })
  const primary = await start(4, '--maxmemory', '500mb')
  const following = ['--replicaof', '127.0.0.1', `${primary.port}`]
  const [small, large] = await Promise.all([
    start(1, '--maxmemory', '8gb', ...following),
    start(16, ...following),
  ])
  for (const each of [small, large]) await expect.poll(() => ask(each, 'ROLE')).toContain('connected')
  await ask(primary, 'CONFIG SET maxmemory 896mb')
  for (const server of [primary, large]) {
    for (const size of ['8gb', '0'])
      await expect(ask(server, `CONFIG SET MAXMEMORY ${size}`)).rejects.toThrow(/not fit.*limits.memory/)
  }
  const refusal = await mistake('config', 'set', 'maxmemory', '2gb', '--force', '-u', at(primary))
  expect(refusal).toMatch(/2gb would not fit into a memory limit of 1.0 GiB.*limits.memory/)
  await ask(primary, 'CONFIG SET maxmemory 2gb')
  await expect.poll(() => ask(small, 'CONFIG GET maxmemory')).toEqual(['maxmemory', `${2 ** 31}`])
})
