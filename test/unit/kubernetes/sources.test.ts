/* How the manager reads and fills Secrets, and the certificate that it makes. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer } from 'node:tls'
import { describe, expect, onTestFinished, test } from 'vitest'
import { newCertificate } from '../../../cli/kubernetes/manager/certificate.ts'
import { lackOfNames, Sources } from '../../../cli/kubernetes/manager/sources.ts'
import type { Certificate } from '../../../cli/kubernetes/state/state.ts'
import { secretsIn, textsOf } from '../../support/kubernetes/manager.ts'
import { STATE, WISH, WITH_TLS } from '../../support/kubernetes/states.ts'

function sourcesOf(secrets: Record<string, Record<string, string>>) {
  const objects = Object.entries(secrets).map(([name, texts]) => {
    const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]))
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data }
  })
  return [new Sources(secretsIn(objects), 'r', 'shop'), (name: string) => textsOf(objects, name)] as const
}

const AUTH = { 'r-auth': { password: STATE.password, token: STATE.controlToken } }
const filesOf = ({ ca, cert, key }: Certificate) => ({ 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key })
const own = await newCertificate('r of shop', 'r', WISH.tls)
const foreign = await newCertificate('an issuer', 'r', WISH.tls)

describe('logins', () => {
  test('are made once for a new release, and differ', async () => {
    const [sources, texts] = sourcesOf({ 'r-auth': {}, 'r-bus': {} })
    const wish = { ...WISH, bus: { secret: 'r-bus', isOwn: true } }
    const wanted = await sources.read(wish, null)
    const { password, controlToken: token, busSecret: secret } = wanted
    expect(password).toMatch(/^[0-9a-f]{32}$/)
    expect(new Set([password, token, secret]).size).toBe(3)
    expect([texts('r-auth'), texts('r-bus')]).toEqual([{ password, token }, { secret }])
    expect(await sources.read(wish, { ...STATE, nodeSeed: wanted.nodeSeed })).toEqual(wanted)
    // A standby needs the seed of the active site.
    expect((await sources.read({ ...wish, isStandby: true }, null)).nodeSeed).toBeUndefined()
  })

  test('are put back into a wiped Secret', async () => {
    const [sources, texts] = sourcesOf({ 'r-auth': {} })
    expect(await sources.read(WISH, STATE)).toMatchObject({ password: STATE.password, problems: [] })
    expect(texts('r-auth')).toEqual(AUTH['r-auth'])
  })

  test('come back as the latest password during a rotation', async () => {
    const passwordAfter = async (had: Parameters<Sources['read']>[1]) =>
      (await sourcesOf({ 'r-auth': {} })[0].read(WISH, had)).password
    const rotating = { ...STATE, rotation: { passwords: [STATE.password, 'second'], since: null } }
    expect(await passwordAfter(rotating)).toBe('second')
  })

  test('that somebody has put in stay, and count without the final newline', async () => {
    const [sources, texts] = sourcesOf({ 'r-auth': { password: 'by hand\n' } })
    expect((await sources.read(WISH, STATE)).password).toBe('by hand')
    expect(texts('r-auth')).toEqual({ password: 'by hand\n', token: STATE.controlToken })
  })

  test.each([
    [{}, 'The Secret r-auth does not exist.'],
    [{ 'r-auth': { token: 'x' } }, 'The Secret r-auth has nothing under the key password.'],
  ])("are never written to the user's Secret: %j", async (secrets, problem) => {
    const [sources, texts] = sourcesOf(secrets)
    const wanted = await sources.read({ ...WISH, auth: { ...WISH.auth!, isOwn: false } }, null)
    expect(wanted).toMatchObject({ password: undefined, problems: [problem] })
    expect(texts('r-auth')).toEqual(secrets['r-auth'] ?? null)
  })

  test('of the bus are not taken if a node would refuse them', async () => {
    const [sources] = sourcesOf({ ...AUTH, bus: { secret: 'short' } })
    const wanted = await sources.read({ ...WISH, bus: { secret: 'bus', isOwn: false } }, STATE)
    expect(wanted).toMatchObject({
      busSecret: undefined,
      problems: [expect.stringContaining('16 characters')],
    })
  })
})

test('the digest of the inputs follows their content, and is empty while one is missing', async () => {
  const digest = async (more: object) =>
    (await sourcesOf({ ...AUTH, ...more })[0].read({ ...WISH, inputs: ['users'] }, STATE)).inputs
  const [a, again, b] = await Promise.all(
    ['a', 'a', 'b'].map(acl => digest({ users: { 'server.acl': acl } })),
  )
  expect([a === again, a === b, await digest({})]).toEqual([true, false, ''])
})

describe('a certificate', () => {
  const secure = (certificate: Certificate | null) => ({ ...STATE, hasTls: true, certificate })

  test('that lacks an added name stays with a warning, and is made anew once it is emptied', async () => {
    const tls = { ...WITH_TLS.tls, names: ['*.example.com'], extras: ['*.example.com', '127.0.0.1'] }
    const read = async (files: Record<string, string>) =>
      (await sourcesOf({ ...AUTH, 'r-tls': files })[0].read({ ...WITH_TLS, tls }, secure(own))).certificate!
    expect(await read(filesOf(own))).toEqual(own)
    const emptied = /lacks \*\.example\.com, and .* -p '(.*)'/.exec(lackOfNames(tls, own)!)![1]!
    expect(lackOfNames(tls, await read(JSON.parse(emptied).data))).toBeNull()
  })

  test("is put back into a wiped Secret if it is the release's own", async () => {
    const [sources, texts] = sourcesOf({ ...AUTH, 'r-tls': {} })
    expect((await sources.read(WITH_TLS, secure(own))).certificate).toEqual(own)
    expect(texts('r-tls')).toEqual(filesOf(own))
  })

  test('is made anew in place of one that nobody would renew', async () => {
    const { certificate } = await sourcesOf({ ...AUTH, 'r-tls': {} })[0].read(WITH_TLS, secure(foreign))
    expect(new X509Certificate(certificate!.cert).issuer).toBe('CN=r of shop')
  })

  test('is not made over volumes whose servers had one that only the Secret had', async () => {
    const [sources, texts] = sourcesOf({ ...AUTH, 'r-tls': {} })
    expect((await sources.read(WITH_TLS, secure(null))).certificate).toBeUndefined()
    expect(texts('r-tls')).toEqual({})
  })

  test.each([
    ['key', foreign.key, 'key values mismatch'],
    ['cert', own.cert.slice(0, 200), 'bad end line'],
    ['ca', foreign.ca, 'certificate'],
  ])('with a wrong %s is not taken', async (part, text, problem) => {
    const [sources] = sourcesOf({ ...AUTH, 'r-tls': filesOf({ ...own, [part]: text }) })
    expect(await sources.read(WITH_TLS, secure(own))).toMatchObject({
      certificate: undefined,
      problems: [expect.stringMatching(new RegExp(`r-tls cannot be used: .*${problem}`))],
    })
  })

  test('that is made serves both ends of a handshake, for its names and addresses only', async () => {
    const made = await newCertificate('ca', 'r', {
      names: ['r', '*.r-data.shop.svc'],
      addresses: ['127.0.0.1', '::1'],
    })
    const server = createServer({ ...made, requestCert: true }, socket =>
      socket.on('error', () => {}).end('in'),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const answer = (options: object): Promise<string> =>
      connect({ host: '127.0.0.1', port: server.address().port, ...made, ...options })
        .toArray()
        .then(String, error => error.code)
    for (const servername of [undefined, 'r', 'r-0.r-data.shop.svc'])
      expect(await answer({ servername })).toBe('in')
    expect(await answer({ servername: 'other' })).toBe('ERR_TLS_CERT_ALTNAME_INVALID')
    expect(await answer({ ca: foreign.ca })).toMatch(/SELF_SIGNED|UNABLE_TO_VERIFY/)
    expect(new X509Certificate(made.cert).checkIP('::1')).toBe('::1')
  })
})
