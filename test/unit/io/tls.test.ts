// Certificates that are renewed in their files are used within a minute; an invalid one changes nothing.
import { appendFileSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createServerConfig } from '../../../server/config/server-config.ts'
import { Tls } from '../../../shared/io/tls/tls.ts'

const made = join(import.meta.dirname, '../../support/kubernetes')
const directory = mkdtempSync(join(tmpdir(), 'holdfast-tls-'))
const [cert, key] = [join(directory, 'tls.crt'), join(directory, 'tls.key')]

afterAll(() => rmSync(directory, { recursive: true }))
beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test('files are read again when they change', () => {
  copyFileSync(join(made, 'api-cert.pem'), cert)
  copyFileSync(join(made, 'api-key.pem'), key)
  const { store } = createServerConfig()
  const given = {
    'tls-replication': 'yes',
    'tls-cert-file': cert,
    'tls-key-file': key,
    'tls-ca-cert-file': cert,
  }
  for (const [name, value] of Object.entries(given)) store.put(name, [value])
  const said: string[] = []
  const say = (text: string) => void said.push(text)
  const tls = new Tls(store, { debug: say, verbose: say, notice: say, warning: say })
  expect(tls.renew()).toBe(true)
  const peers = tls.peers()!
  const first = peers.secureContext
  vi.advanceTimersByTime(120_000)
  expect(peers.secureContext).toBe(first)
  writeFileSync(cert, 'half of it')
  vi.advanceTimersByTime(180_000)
  expect(peers.secureContext).toBe(first)
  expect(said).toEqual([expect.stringContaining('Failed to load certificate: ')])
  copyFileSync(join(made, 'api-cert.pem'), cert)
  vi.advanceTimersByTime(60_000)
  expect(peers.secureContext).not.toBe(first)
  expect(said.at(-1)).toBe('TLS certificates were read anew')
  store.onPrepare(['tls-auto-reload-interval'], changed => tls.prepare(changed))
  const second = peers.secureContext
  appendFileSync(cert, '\n')
  store.set([['tls-auto-reload-interval', '0']])
  vi.advanceTimersByTime(120_000)
  expect(peers.secureContext).toBe(second)
  store.set([['tls-auto-reload-interval', '1']])
  vi.advanceTimersByTime(1000)
  expect(peers.secureContext).not.toBe(second)
})
