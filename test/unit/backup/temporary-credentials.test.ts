/* Temporary credentials. Every request goes to a mock on loopback. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest'
import { openForTool, storeOptions } from '../../../cli/jobs/backups/store-access.ts'
import { S3Store } from '../../../server/io/backup/s3/s3-store.ts'
import { stsEndpoint } from '../../../server/io/backup/s3/temporary-credentials.ts'
import { mockHttp, refuse } from './mock-http.ts'

const directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-identity-'))
const file = join(directory.path, 'secret')
const MINUTE_MS = 60_000
afterAll(() => directory.remove())
afterEach(() => void vi.unstubAllEnvs().useRealTimers())

async function issuerThat(answer: Parameters<typeof mockHttp>[0]) {
  const issuer = await mockHttp(answer)
  vi.useFakeTimers({ toFake: ['Date', 'setInterval', 'clearInterval'] })
  writeFileSync(file, 'first-token\n')
  vi.stubEnv('AWS_ENDPOINT_URL_STS', issuer.endpoint)
  vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${issuer.endpoint}/v1/credentials`)
  vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::1:role/shop')
  vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', file)
  vi.stubEnv('AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE', file)
  return issuer
}

describe.each(['web-identity', 'pod-identity'])('%s', auth => {
  function issued(count: number) {
    const Expiration = new Date(Date.now() + 60 * MINUTE_MS).toISOString()
    const fields = { AccessKeyId: 'id', SecretAccessKey: 'the-secret', Expiration }
    if (auth === 'pod-identity') return JSON.stringify({ ...fields, Token: `session-${count}` })
    const elements = Object.entries({ ...fields, SessionToken: `session-${count}` })
    const element = (name: string, text: string) => `<${name}>${text}</${name}>`
    const credentials = element('Credentials', elements.map(([name, text]) => element(name, text)).join(''))
    return element(
      'AssumeRoleWithWebIdentityResponse',
      element('AssumeRoleWithWebIdentityResult', credentials),
    )
  }

  test('the store and Amazon are reached through http_proxy, and the agent of the pod is not', async () => {
    const issuer = await issuerThat((response, count) => response.end(issued(count)))
    const store = await mockHttp(response => response.end('direct'))
    const proxy = await mockHttp(response =>
      response.end(response.req.method === 'POST' ? issued(1) : 'proxied'),
    )
    vi.stubEnv('http_proxy', proxy.endpoint)
    vi.stubEnv('no_proxy', 'other.invalid')
    const get = async () => String(await new S3Store({ ...store.options, auth }).get('a'))
    expect([await get(), issuer.seen.length]).toEqual(['proxied', auth === 'pod-identity' ? 1 : 0])
    expect(proxy.seen.at(-1).url).toBe(`${store.endpoint}/shop/one/a`)
    vi.stubEnv('no_proxy', '127.0.0.1')
    expect(await get()).toBe('direct')
  })

  test('is used only if asked for, is renewed early with the new token, and outlasts its issuer', async () => {
    const issuer = await issuerThat((response, count) =>
      count < 3 ? response.end(issued(count)) : refuse(response, 503, 'Down'),
    )
    const { options } = await mockHttp(response => response.end(response.req.headers['x-amz-security-token']))
    expect(String(await new S3Store(options).get('a'))).toBe('')
    expect(issuer.seen).toHaveLength(0)

    const store = new S3Store({ ...options, auth })
    const session = async () => String(await store.get('a'))
    expect(await Promise.all([session(), session()])).toEqual(['session-1', 'session-1'])
    writeFileSync(file, 'second-token')
    vi.setSystemTime(Date.now() + 31 * MINUTE_MS)
    for (let tries = 0; (await session()) !== 'session-2'; tries++) expect(tries).toBeLessThan(1000)
    const tokens = issuer.seen.map(
      ({ headers, body }) =>
        headers.authorization ?? new URLSearchParams(String(body)).get('WebIdentityToken'),
    )
    expect(tokens).toEqual(['first-token', 'second-token'])

    vi.setSystemTime(Date.now() + 59 * MINUTE_MS)
    expect(await session()).toBe('session-2')
    vi.setSystemTime(Date.now() + MINUTE_MS)
    await expect(session()).rejects.toThrow(/gives no credentials for .*: status 503 \(Down\)$/)
  })

  test('is renewed when the store calls it expired', async () => {
    await issuerThat((response, count) => response.end(issued(count)))
    const { options, seen } = await mockHttp((response, count) =>
      count === 1 ? refuse(response, 400, 'ExpiredToken') : response.end(),
    )
    await openForTool({ ...options, auth }).remove('a')
    expect(seen.map(({ headers }) => headers['x-amz-security-token'])).toEqual(['session-1', 'session-2'])
  })

  test('errors name the cause and no secret', async () => {
    const { options } = await issuerThat(response => response.end('the-secret'))
    const get = () => openForTool({ ...options, auth }).get('a')
    await expect(get()).rejects.toThrow(/identity: its answer has none$/)
    writeFileSync(file, 'the\nsecret')
    await expect(get()).rejects.toThrow(/must have a token, as one line of ASCII$/)
    vi.stubEnv('AWS_ROLE_ARN', '').stubEnv('AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE', '')
    await expect(get()).rejects.toThrow('needs the environment variable AWS_')
  })
})

test('only the name of a region becomes part of the name of STS', () => {
  vi.stubEnv('AWS_ENDPOINT_URL_STS', '')
  expect(stsEndpoint('us-gov-west-1').host).toBe('sts.us-gov-west-1.amazonaws.com')
  for (const region of ['s3', 's3-eu-west-1']) expect(() => stsEndpoint(region)).toThrow('is no region')
})

test("a server's word sends no token of the tool anywhere", () => {
  const [s3Endpoint, s3Auth] = ['https://store.test', 'web-identity']
  const told = { location: 's3://shop', endpoint: s3Endpoint, auth: s3Auth }
  expect(() => storeOptions({}, told, false)).toThrow('add --s3-auth web-identity --s3-endpoint ')
  expect(() => storeOptions({ s3Auth }, told, false)).toThrow('add --s3-endpoint ')
  expect(storeOptions({ s3Auth, s3Endpoint }, told, false)).toMatchObject(told)
  expect(storeOptions({}, told, true)).toMatchObject(told)
  writeFileSync(file, 'aws_access_key_id=a\naws_secret_access_key=b\n')
  expect(storeOptions({ credentialsFile: file }, told, false).auth).toBe('file')
  writeFileSync(file, 'aws_session_token=c\n', { flag: 'a' })
  expect(() => storeOptions({ credentialsFile: file }, told, false)).toThrow('add --s3-endpoint ')
})
