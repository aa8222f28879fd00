/* Backups in a real S3 store. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readAhead } from '../../../cli/jobs/backups/read-ahead.ts'
import { openForTool } from '../../../cli/jobs/backups/store-access.ts'
import { S3Store } from '../../../server/io/backup/s3/s3-store.ts'
import { hasSeaweedFs, SeaweedFs } from '../../support/seaweedfs.ts'
import { startHoldfast } from '../../support/servers.ts'
import { ask, at, directory, holdfast, launch, mistake } from '../cli/tool.ts'

const KEY = 'the-key-that-encrypts-0123456789abcdef'
const credentialsFile = join(directory, 'credentials')
const keyFile = join(directory, 'key')
const weed = new SeaweedFs(join(directory, 'weed'))

function useCredentials(id: string, secret: string) {
  writeFileSync(credentialsFile, `[default]\naws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`)
}

function optionsOf(location: string, endpoint = weed.endpoint, addressing = 'auto') {
  return { location, endpoint, addressing, auth: 'file', region: 'us-east-1', credentialsFile, keyFile: '' }
}

const storeAt = (...place: Parameters<typeof optionsOf>) => openForTool(optionsOf(...place))

describe.skipIf(!hasSeaweedFs)('with SeaweedFS', () => {
  beforeAll(() => {
    useCredentials('admin', 'admin-secret')
    writeFileSync(keyFile, `${KEY}\n`)
    return weed.start('shop', 'admin', 'admin-secret')
  })
  afterAll(() => weed[Symbol.asyncDispose]())

  test('a listing has more than one page', async () => {
    const store = new S3Store(optionsOf('s3://shop/pages'))
    const names = Array.from({ length: 1010 }, (_, n) => String(10_000 + n))
    await Array.fromAsync(readAhead(names, name => store.put(`folder/${name}`, Buffer.alloc(0))))
    await store.remove(`folder/${names.shift()}`)
    expect((await store.list('folder/')).map(({ name }) => name)).toEqual(names)
    expect(await store.list('')).toEqual([{ name: 'folder', bytes: 0 }])
    await expect(store.get('folder/10000')).rejects.toThrow('s3://shop/pages/folder/10000 is missing')
  })

  test('a large object with an odd name is signed for either style of address', async () => {
    const [name, content] = ["a b+c&d'(é)=%", randomBytes(9 * 2 ** 20)]
    const virtual = storeAt('s3://shop/a=b', weed.endpoint, 'virtual')
    await virtual.put(`${name}/${name}`, content)
    expect(await virtual.list(`${name}/`)).toMatchObject([{ name }])
    expect(content.equals(await storeAt('s3://shop/a=b').get(`${name}/${name}`))).toBe(true)
  })

  test('a request is repeated after a broken connection and after status 503', async () => {
    const answers = ['', 'HTTP/1.1 503 Slow Down\r\nContent-Length: 0\r\nConnection: close\r\n\r\n']
    const relay = createServer(socket => {
      socket.on('error', () => {}).unref()
      const answer = answers.shift()
      if (answer !== undefined) socket.once('data', () => socket.end(answer))
      else
        socket
          .pipe(connect(Number(new URL(weed.endpoint).port), '127.0.0.1').on('error', () => {}))
          .pipe(socket)
    })
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    await storeAt('s3://shop', `http://${at(relay.address())}`).put('repeated', Buffer.from('yes'))
    relay.close()
    expect(String(await storeAt('s3://shop').get('repeated'))).toBe('yes')
  })

  test('a server archives through a silent store and the end of its credentials, and another gets its data', async () => {
    const options = { 's3-endpoint': weed.endpoint, 'credentials-file': credentialsFile, 'key-file': keyFile }
    const flags = (prefix: string) =>
      Object.entries(options).flatMap(([name, value]) => [`--${prefix}${name}`, value])
    weed.configure('the-id', 'first-secret')
    useCredentials('the-id', 'first-secret')
    const server = await startHoldfast({ args: ['--backup-to', 's3://shop/one', ...flags('backup-')] })
    const info = () => ask(server, 'INFO persistence')
    await expect.poll(info).toMatch(/backup_last_snapshot_time:1/)

    weed.signal('SIGSTOP')
    await expect
      .poll(() => ask(server, 'INCR served', 'INFO persistence'))
      .toMatch(/backup_age_seconds:[2-9]/)
    weed.signal('SIGCONT')
    weed.configure('the-id', 'first-secret', '-delete')
    await expect
      .poll(() => ask(server, 'INCR served', 'INFO persistence'))
      .toContain(`backup_problem:${weed.endpoint} refuses the credentials in ${credentialsFile}`)
    const shown = [await ask(server, 'INFO everything'), await ask(server, 'CONFIG GET *'), server.output]
    expect(shown.join()).not.toMatch(/the-id|first-secret|the-key-that/)
    useCredentials('admin', 'admin-secret')
    await expect.poll(info).toContain('backup_status:ok')
    expect((await holdfast('backups', 'verify', at(server))).out).toMatch(
      /^The backup is sound: loaded 1 key as of/,
    )
    // In a pod, the release's word on its store counts. This identity lacks its variables, and asks nobody.
    const pod = { HOLDFAST_FULLNAME: 'db', HOLDFAST_SENTINELS: 'unused:1' }
    const list = (env: Record<string, string>) => launch(['backups', at(server)], { env }).ended
    const identity = { HOLDFAST_BACKUP_S3_AUTH: 'web-identity' }
    expect((await list(identity)).err).toContain('Your token goes only to a store that you name')
    expect((await list({ ...pod, ...identity })).err).toContain('needs the environment variable AWS_')
    expect(await list({ ...pod, HOLDFAST_BACKUP_CREDENTIALS_FILE: credentialsFile })).toMatchObject({
      code: 0,
    })
    const served = await ask(server, 'GET served')
    await server.kill9()

    const fresh = await startHoldfast()
    const restore = (from: string) => ['restore', at(fresh), '-q', '--from', from, ...flags('')]
    expect(await mistake(...restore('s3://shoq/one'))).toBe(`${weed.endpoint} has no bucket shoq.\n`)
    writeFileSync(keyFile, `other-${KEY}\n`)
    expect(await mistake(...restore('s3://shop/one'))).toBe(
      'The backup in s3://shop/one is encrypted with another key.\n',
    )
    writeFileSync(keyFile, `other-${KEY}\n${KEY}\n`)
    expect(await holdfast(...restore('s3://shop/one'))).toEqual({ code: 0, out: '', err: '' })
    expect(await ask(fresh, 'GET served')).toBe(served)
    await weed[Symbol.asyncDispose]()
    await expect(new S3Store(optionsOf('s3://shop')).list('')).rejects.toThrow(
      `Cannot reach ${weed.endpoint}: ECONNREFUSED`,
    )
  })
})
