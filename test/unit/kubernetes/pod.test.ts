/* What a pod reads from its environment, and the configuration that it writes. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { hashRule } from '../../../cli/core/local/access.ts'
import { samePeer } from '../../../cli/kubernetes/find-primary.ts'
import { readPod } from '../../../cli/kubernetes/pod.ts'
import { renderSentinel, renderServer } from '../../../cli/kubernetes/render.ts'

const directory = mkdtempSync(join(tmpdir(), 'holdfast-pod-'))
const configPath = join(directory, 'mounted.conf')
const passwordPath = join(directory, 'password')
writeFileSync(configPath, 'port 6379\nmaxmemory 1gb\n')
writeFileSync(passwordPath, 'a "pass\\word" é\n')
const tokenPath = join(directory, 'token')
writeFileSync(tokenPath, 'a-token')
const usersPath = join(directory, 'server.acl')
writeFileSync(usersPath, '# of the shop\nuser shop on >sécret ~shop:* +@all\n')

const env = {
  POD_NAME: 'holdfast-1',
  POD_NAMESPACE: 'shop',
  HOLDFAST_DOMAIN: 'holdfast-data.shop.svc.cluster.local',
  HOLDFAST_PORT: '6379',
  HOLDFAST_BIND: '* -::*',
  HOLDFAST_CONFIG: configPath,
  HOLDFAST_DATA: directory,
  HOLDFAST_PASSWORD_FILE: passwordPath,
  HOLDFAST_CONTROL_TOKEN_FILE: tokenPath,
  HOLDFAST_USERS_FILE: usersPath,
  HOLDFAST_PRIMARY_NAME: 'mymaster',
  HOLDFAST_SENTINELS: 's-0.x:26379,s-1.x:26379',
}

afterAll(() => rmSync(directory, { recursive: true }))

test('the environment is read', () => {
  expect(readPod(env)).toMatchObject({
    host: 'holdfast-1.holdfast-data.shop.svc.cluster.local',
    password: 'a "pass\\word" é',
    sentinels: [
      { host: 's-0.x', port: 26379 },
      { host: 's-1.x', port: 26379 },
    ],
  })
  expect(readPod({ ...env, HOLDFAST_PASSWORD_FILE: undefined }).password).toBe('')
})

test.each([
  ['POD_NAME', ''],
  ['HOLDFAST_PORT', '0'],
  ['HOLDFAST_PORT', '65536'],
  ['HOLDFAST_PORT', 'redis'],
  ['HOLDFAST_SENTINELS', 's-0.x'],
  ['HOLDFAST_SENTINELS', 's-0.x:26379,'],
])('%s=%j is refused by name', (name, value) => {
  expect(() => readPod({ ...env, [name]: value })).toThrow(name)
})

test("the nodes' user in the ConfigMap gets the Secret's password", () => {
  const pod = readPod({ ...env, HOLDFAST_CONFIG: join(directory, 'prepare.conf') })
  writeFileSync(pod.configPath, 'port 6379\nuser holdfast-node on ~* &* +@all\n')
  expect(readFileSync(renderServer(pod, null), 'utf8')).toContain(
    `\nuser holdfast-node on ${hashRule(pod.password)} ~* &* +@all\n`,
  )
})

test('an empty Secret is refused', () => {
  const path = join(directory, 'empty')
  writeFileSync(path, '\n')
  expect(() => readPod({ ...env, HOLDFAST_PASSWORD_FILE: path })).toThrow(`${path} is empty`)
})

test('a Secret for TLS that lacks a key is refused with the keys that it needs', () => {
  const path = join(directory, 'ca.crt')
  expect(() => readPod({ ...env, HOLDFAST_TLS_FOLDER: directory })).toThrow(
    `${path} is missing: the Secret needs the keys ca.crt, tls.crt, tls.key`,
  )
})

test('users who are none are refused, with file and line', () => {
  const read = (text: string) => {
    writeFileSync(usersPath, text)
    return readPod(env).users
  }
  expect(() => read('\nusr shop on')).toThrow(`${usersPath}, line 2: it does not begin with 'user <name>'`)
  expect(() => read('user default on nopass')).toThrow('line 1: the user default is')
  expect(read("\ufeff  # it's ours\r\nuser shop on >it's\r\n")).toEqual([`user shop on ">it's"`])
  const elsewhere = join(directory, 'none', 'server.acl')
  expect(() => readPod({ ...env, HOLDFAST_USERS_FILE: elsewhere })).toThrow(
    'neither server.acl nor sentinel.acl',
  )
  const sentinels = join(directory, 'sentinel.acl')
  expect(readPod({ ...env, HOLDFAST_USERS_FILE: sentinels }).users).toEqual([])
  read('# of the shop\nuser shop on >sécret ~shop:* +@all\n')
})

test('a server has what is mounted, and then what is its own', () => {
  const pod = readPod(env)
  const path = renderServer(pod, { host: 'holdfast-0.y', port: 6379 })
  const text = readFileSync(path, 'utf8')
  expect(text).toContain('maxmemory 1gb\nbind * -::*\n')
  expect(text).toContain('replica-announce-ip "holdfast-1.holdfast-data.shop.svc.cluster.local"\n')
  expect(text).toContain('replicaof "holdfast-0.y" "6379"\n')
  for (const directive of ['requirepass', 'masterauth']) {
    expect(text).toMatch(new RegExp(`^${directive} "a \\\\"pass`, 'm'))
  }
  expect(text).toContain('control-token "a-token"\n')
  expect(readFileSync(path).includes('\nuser shop on >sécret ~shop:* +@all\n')).toBe(true)
  expect(statSync(path).mode & 0o777).toBe(0o600)
  expect(readFileSync(renderServer(pod, null), 'utf8')).not.toContain('replicaof')
})

test("a sentinel's file cannot be written to, so its state goes beside it", () => {
  const path = renderSentinel(readPod(env))
  expect(statSync(path).mode & 0o777).toBe(0o400)
  const text = readFileSync(path, 'utf8')
  expect(text).toMatch(/sentinel "auth-pass" "mymaster" "a /)
  // Written again at each start, although the file exists and is read-only.
  expect(renderSentinel(readPod(env))).toBe(path)
})

test('names are the same without regard to case and to the last dot', () => {
  expect(samePeer({ host: 'A.b.', port: 1 }, { host: 'a.B', port: 1 })).toBe(true)
  expect(samePeer({ host: 'a.b', port: 1 }, { host: 'a.b', port: 2 })).toBe(false)
})
