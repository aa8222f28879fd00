/* Times, locations, files of secrets, and the envelope of an object. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readTime } from '../../../cli/core/flags/times.ts'
import { checkEndpoint, checkLocation } from '../../../server/config/directives/backup.ts'
import { DirectoryStore } from '../../../server/io/backup/directory-store.ts'
import { unwrap, wrap } from '../../../server/io/backup/envelope.ts'
import { readCredentials, readKeys } from '../../../server/io/backup/secret-files.ts'

const NOW = Date.UTC(2026, 2, 1, 23, 30)

test.each([
  ['2026-03-01T14:30:00.250Z', Date.UTC(2026, 2, 1, 14, 30, 0, 250)],
  [' 2026-03-01 14:30 utc', Date.UTC(2026, 2, 1, 14, 30)],
  ['2026-03-01 14:30', new Date(2026, 2, 1, 14, 30).getTime()],
  ['00:15+02:00', Date.UTC(2026, 2, 1, 22, 15)],
  ['10 minutes ago', NOW - 600_000],
  ['1772375400.5', 1_772_375_400_500],
])('the time %s', (text, ms) => expect(readTime(text, NOW)).toBe(ms))

test.each(['', '12', 'yesterday', '2026-02-30T10:00Z', '25:00', '10:00+99:99', '999999999d ago'])(
  '"%s" is no time',
  text => {
    expect(() => readTime(text, NOW)).toThrow('is not a time; give one as')
  },
)

test('a location or an endpoint cannot hold a secret, and a mistyped URL is no directory', () => {
  for (const wrong of [
    's3://id:secret@bucket',
    's3://bucket?key=1',
    's3:/bucket',
    'gs://bucket',
    's3://bucket/../x',
  ])
    expect(checkLocation(wrong), wrong).not.toBe(null)
  expect(checkEndpoint('https://id:secret@host')).not.toBe(null)
})

test('a directory is made with its parents, and one that cannot be made is an error', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-store-'))
  const put = (root: string) => new DirectoryStore(root).put('main/log/a', Buffer.from('abc'))
  const root = join(directory.path, 'new/deeper')
  await put(root)
  expect(await new DirectoryStore(root).list('main/log')).toEqual([{ name: 'a', bytes: 3 }])
  await expect(put(join(root, 'main/log/a/below'))).rejects.toThrow('below: Not a directory')
  if (process.platform === 'linux')
    await expect(put('/proc/none/backups')).rejects.toThrow('Cannot write to /proc/none/backups: ')
})

function saved<T>(content: string | Buffer, read: (path: string) => T): T {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-secret-'))
  writeFileSync(join(directory.path, 'file'), content)
  return read(join(directory.path, 'file'))
}

test.each([
  '\ufeff[other]\r\naws_access_key_id=no\r\n[default]\r\naws_access_key_id = id \r\naws_secret_access_key = s/=',
  '# ours\nexport AWS_ACCESS_KEY_ID="id"\nAWS_SECRET_ACCESS_KEY=\'s/=\'\n',
  '[only]\r\naws_access_key_id=id\r\naws_secret_access_key=s/=\r\n',
  '; ours\n[default]\naws_access_key_id=id # new\naws_secret_access_key="s/="\n[old]\naws_access_key_id=no',
  '[profile default]\naws_access_key_id=id\naws_secret_access_key=s/=\n[profile old]\naws_access_key_id=no',
])('credentials as people save them, %#', content => {
  expect(saved(content, readCredentials)).toEqual({ accessKey: 'id', secretKey: 's/=', sessionToken: '' })
})

test.each([
  ['[default]\n[old\naws_access_key_id=no', /^Line 2 of .* does not end with ]$/],
  ['[default]\n[old] # note\naws_access_key_id=no', /^Line 2 of .* does not end with ]$/],
  [Buffer.from('\ufeff[default]\r\n', 'utf16le'), /UTF-16.*save the file as UTF-8$/],
])('credentials that would be misread are refused, %#', (content, message) => {
  expect(() => saved(content, readCredentials)).toThrow(message)
})

test('a key is the same however its file was saved, and a short one is refused without being shown', () => {
  const key = 'k'.repeat(32)
  expect(saved(`\ufeff${key} \r\n\r\n`, readKeys)).toEqual([key])
  expect(() => saved('hunter2', readKeys)).toThrow(/^(?!.*hunter2).*at least 32/)
})

test('an envelope notices any changed byte, another name, and a lack of encryption', () => {
  const wrapped = wrap('a', Buffer.from('content'), 'key')
  expect(wrapped.includes('content')).toBe(false)
  expect(String(unwrap('here', 'a', wrapped, ['other', 'key']))).toBe('content')
  for (const at of wrapped.keys()) {
    expect(() => unwrap('here', 'a', wrapped.with(at, wrapped[at] ^ 1), ['key'])).toThrow('here/a is damaged')
    expect(() => unwrap('here', 'a', wrapped.subarray(0, at), ['key'])).toThrow('here/a is damaged')
  }
  expect(() => unwrap('here', 'b', wrapped, ['key'])).toThrow('here/b is damaged')
  expect(() => unwrap('here', 'a', wrapped, [])).toThrow('is encrypted, and no key file')
  expect(() => unwrap('here', 'a', wrap('a', wrapped, undefined), ['key'])).toThrow('is not encrypted')
})
