/* `holdfast init --renew`, and which CA counts for the expiry of a certificate. */
import { spawnSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { newKey, sign } from '../../../cli/core/io/certificates.ts'
import { init } from '../../../cli/init/init.ts'
import { renew } from '../../../cli/init/renew.ts'
import { certificateFindings } from '../../../shared/health/certificates.ts'
import { issuerOf, summaryOf } from '../../../shared/io/tls/tls-files.ts'

const AS_CA = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign']

function initialized() {
  const output = mkdtempSync(join(tmpdir(), 'holdfast-renew-'))
  onTestFinished(() => rmSync(output, { recursive: true }))
  const flags = { hosts: ['a,b,c'], output }
  init({ ...flags, tls: true })
  const read = (name: string) => readFileSync(join(output, name), 'utf8')
  const inEightDays = Date.now() + 8 * 86_400_000
  const codes = (...cas: string[]) =>
    certificateFindings({ issuer: issuerOf(read('a/tls/tls.crt'), cas) }, inEightDays).map(({ code }) => code)
  return { flags, output, read, codes }
}

test('only the keys and certificates of the hosts change', () => {
  const { flags, read } = initialized()
  const files = () => ['a/tls/tls.crt', 'a/tls/tls.key', 'a/tls/ca.crt', 'a/install.sh'].map(read)
  const before = files()
  renew(flags)
  expect(files().map((text, at) => text === before[at])).toEqual([false, false, true, true])
  expect(() => renew({ ...flags, hosts: ['a,b,d'] })).toThrow(
    /d\/tls\/tls.key is missing, so nothing was renewed/,
  )
})

test('a CA that expires soon is renewed, and old and new files fit each other', () => {
  const { flags, output, read, codes } = initialized()
  const oldCa = sign('Holdfast CA', read('secrets/ca.key'), AS_CA, 10)
  expect(certificateFindings({ issuer: summaryOf(oldCa) }, Date.now()), 'when it is new').toEqual([])
  const oldCert = read('a/tls/tls.crt')
  writeFileSync(join(output, 'ca.crt'), oldCa)
  expect(codes(oldCa)).toEqual(['certificate-expiring'])
  expect(renew(flags).join()).toContain('The CA is renewed too')
  const newCa = read('a/tls/ca.crt')
  const stranger = sign('Another CA', newKey(), AS_CA, 1)
  expect(codes(stranger, oldCa, newCa)).toEqual([])
  for (const [cert, ca] of [
    [oldCert, newCa],
    [read('a/tls/tls.crt'), oldCa],
  ].map(pair => pair.map(pem => new X509Certificate(pem))))
    expect(cert.checkIssued(ca) && cert.verify(ca.publicKey)).toBe(true)
})

test('with a new CA the files of each round fit those of the last, in both sites, and the old CA ends', () => {
  const { flags, output, read } = initialized()
  const standby = { hosts: ['x,y,z'], output: join(output, '.west'), standbyOf: output }
  init({ ...standby, tls: true })
  expect(() => renew({ ...flags, finish: true })).toThrow('what --new-ca has begun')
  const rounds = [{}, { newCa: true }, { finish: true }].map((more, at) => {
    renew({ ...flags, ...more })
    renew(standby)
    cpSync(join(output, 'a/tls'), join(output, `.${at}`), { recursive: true })
    expect(read('.west/x/tls/ca.crt')).toBe(read('a/tls/ca.crt'))
    return `.${at}`
  })
  const trusts = (ca: string, host: string) => {
    const words = `verify -x509_strict -CAfile ${ca}/ca.crt -untrusted ${host}/tls.crt ${host}/tls.crt`
    return spawnSync('openssl', words.split(' '), { cwd: output }).status === 0
  }
  expect(rounds.map(ca => rounds.filter(host => trusts(ca, host)).join(''))).toEqual([
    '.0.1',
    '.0.1.2',
    '.1.2',
  ])
  expect(init({ ...flags, tls: true })[0]).toContain('is up to date')
})

test('a repeated --new-ca makes a CA only if the first run has not written it', () => {
  const { flags, output, read } = initialized()
  const leaked = read('secrets/ca.key')
  writeFileSync(join(output, 'secrets/ca-bridge.crt'), sign('Holdfast CA 1', newKey(), AS_CA, 10))
  const [first, second] = [1, 2].map(() => renew({ ...flags, newCa: true }) && read('secrets/ca.key'))
  expect([first === leaked, second === first]).toEqual([false, true])
})
