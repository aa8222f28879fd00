// Configuration and ACL files as editors save them, and bytes above 0x7F in what they contain.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { plain } from '../../support/reply.ts'
import { removeDirectory, startHoldfast, startSentinel } from '../../support/servers.ts'

const directory = mkdtempSync(join(tmpdir(), 'holdfast-édité-'))
afterAll(() => removeDirectory(directory))

const bytes = (text: string) => Buffer.from(text).toString('latin1')
const notepad = (text: string) => bytes(`\ufeff${text}`)

test('a server reads a file with a byte order mark, and CONFIG REWRITE keeps all of the file', async () => {
  const config = notepad('# für später\r\nrequirepass voilà\r\nrename-command KEYS ""\r\nhz 20')
  const server = await startHoldfast({ config, directory })
  let client = await server.connect()
  expect(plain(await client.send('AUTH', bytes('voilà')))).toBe('OK')
  expect(plain(await client.send('INFO', 'server'))).toContain(bytes(`config_file:${server.configPath}`))
  expect(plain(await client.send('CONFIG', 'REWRITE'))).toBe('OK')
  expect(readFileSync(server.configPath, 'utf8')).toMatch(
    /^# für später\n.*\nrename-command KEYS ""\nhz 20\n/,
  )
  await server.kill9()
  client = await (await server.start()).connect()
  expect(plain(await client.send('AUTH', bytes('voilà')))).toBe('OK')
})

test('a sentinel reads and rewrites a file with a byte order mark', async () => {
  const sentinel = await startSentinel({
    config: notepad('sentinel monitor città 127.0.0.1 1 2\r\n# mine\r\n'),
  })
  const client = await sentinel.connect()
  expect(plain(await client.send('SENTINEL', 'SET', bytes('città'), 'quorum', '3'))).toBe('OK')
  await sentinel.kill9()
  await sentinel.start()
  const master = plain(
    await (await sentinel.connect()).send('SENTINEL', 'MASTER', bytes('città')),
  ) as string[]
  expect(master[master.indexOf('quorum') + 1]).toBe('3')
  expect(readFileSync(sentinel.configPath, 'utf8')).toMatch(/^sentinel monitor .*\n# mine\n/)
  expect(sentinel.output).toContain('+monitor master città')
})

test('an ACL file keeps every byte of passwords and patterns, and a lookalike is named', async () => {
  const path = join(directory, 'users.acl')
  writeFileSync(path, '\ufeffuser app on ~città:* &città +@all >voilà\r\nuser Àà on nopass +ping\r\n')
  const server = await startHoldfast({ args: ['--aclfile', path] })
  const [admin, client] = [await server.connect(), await server.connect()]
  const send = async (...words: string[]) => JSON.stringify(await client.send(...words.map(bytes)))
  expect(JSON.stringify(await client.send('AUTH', 'app', bytes('voilà').slice(0, -1)))).toContain('WRONGPASS')
  expect(await send('AUTH', 'app', 'voilà')).toContain('OK')
  expect(await send('SET', 'città:1', 'x')).toContain('OK')
  expect(await send('SET', 'citta:1', 'x')).toContain('NOPERM')
  expect(await send('ACL', 'SETUSER', 'là', '~à*', '&à')).toContain('OK')
  expect(await send('AUTH', 'Àà', 'x')).toContain('OK')

  writeFileSync(path, 'user a on\nuser b on\u00a0nopass\n')
  expect(JSON.stringify(await admin.send('ACL', 'LOAD'))).toContain(
    'users.acl:2: Column 10 has a non-breaking space (U+00A0)',
  )
  writeFileSync(path, '# “a note”\nuser a on >secret\u00a0+@all\n')
  expect(plain(await admin.send('ACL', 'LOAD'))).toBe('OK')
  await expect.poll(() => server.output).toContain('users.acl:2: Column 18 has a non-breaking space')
  expect(server.output).not.toMatch(/secret|typographic/)
})

test.each([
  ['server', startHoldfast],
  ['sentinel', startSentinel],
])('a %s names a lookalike, in an error or in the log', async (_, start) => {
  await expect(start({ config: bytes('\nloglevel\u00a0notice\n') })).rejects.toThrow(
    /at line 2\n>>> 'loglevel\u00a0notice'\n.*\nColumn 9 has a non-breaking space \(U\+00A0\)/,
  )
  const started = await start({ config: bytes('requirepass “secret”\n') })
  await expect.poll(() => started.output).toMatch(/Line 1 of .*conf: Column 13 has a typographic quote/)
})
