/* The manager and the pods as real processes: they found a release, rotate its password, and switch TLS. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { freePorts } from '../../support/free-port.ts'
import { LocalRelease } from '../../support/kubernetes/local-release.ts'
import { stateIn, textsOf } from '../../support/kubernetes/manager.ts'
import { binding, find, type Values } from '../../support/kubernetes/manifest.ts'

const release = new LocalRelease()
const SERVERS = ['holdfast-0', 'holdfast-1', 'holdfast-2']
const [SENTINEL, PROXY, MANAGER] = ['sentinel', 'proxy', 'manager'].map(part => `holdfast-${part}-0`)
const ALL = [...SERVERS, SENTINEL, PROXY]
const written: string[] = []
let port: number

function apply(values: Values = {}): void {
  const ports = { port, controlPort: port + 1 }
  release.apply({
    server: { ...ports, primaryPort: port + 2, config: { 'warm-up': 'no' } },
    sentinel: { ...ports, replicas: 1 },
    proxy: { ...ports, replicas: 1 },
    ...values,
  })
}

/** As an application does, with what the binding Secret has now. */
function ask(pod: string, line: string, password = binding(release.objects).password!): Promise<string> {
  const { caData: ca, host: servername } = binding(release.objects)
  return Conversation.open(
    { host: release.addressOf(pod), port },
    60_000,
    ['', password],
    ca ? { ca, servername } : null,
  )
    .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
    .then(String, String)
}

const pings = (password?: string) => Promise.all(ALL.map(pod => ask(pod, 'PING', password)))
const PONGS = ALL.map(() => 'PONG')

/** What the manager waits for; empty if nothing is left to do. */
const pending = () =>
  fetch(`http://${release.addressOf(MANAGER)}:${port + 1}/readyz`).then(reply => reply.text(), String)

/** A write at the URL reaches all servers, which still have the earlier ones. */
async function expectService(): Promise<void> {
  written.push(`key-${written.length}`)
  await expect.poll(() => ask(PROXY, `SET ${written.at(-1)} 1`)).toBe('OK')
  for (const pod of SERVERS)
    await expect.poll(() => ask(pod, `EXISTS ${written.join(' ')}`)).toBe(`${written.length}`)
  await expect.poll(() => pings()).toEqual(PONGS)
}

beforeAll(async () => {
  port = await freePorts(3)
  apply()
  for (const pod of [...ALL, MANAGER]) await release.start(pod)
})

afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return
  for (const [pod, log] of Object.entries(release.logs)) console.log(pod, log.slice(-3000))
})

afterAll(() => release.remove())

test('manifests without values become a release with a password, quorum writes and a proxy', async () => {
  await expect.poll(() => stateIn(release.objects)?.stage).toBe('serving')
  expect(textsOf(release.objects, 'holdfast-binding')).toBeNull()
  release.isReady = true
  await expect.poll(() => binding(release.objects).uri).toMatch(/^redis:\/\/default:\w{32}@holdfast-proxy\./)
  await expectService()
  expect(await ask(SERVERS[0], 'INFO quorum')).toContain('quorum_mode:durable')
  await expect.poll(pending).toBe('')
})

test('a terminated server stays while the majority needs it, and ends when another one is back', async () => {
  await release.end(SERVERS[1], 'SIGKILL')
  await expect.poll(() => ask(SERVERS[0], 'INFO quorum')).toContain('quorum_members_online:2')
  const ended = release.end(SERVERS[2], 'SIGTERM')
  await expect.poll(() => release.logs[SERVERS[2]]).toMatch(/Writes would stop without this server|bye bye/)
  expect(await ask(SERVERS[0], 'SET while-one-is-missing 1')).toBe('OK')
  await release.replace(SERVERS[1])
  await ended
  expect(release.logs[SERVERS[2]]).not.toContain('waits no longer')
  await release.replace(SERVERS[2])
  await expectService()
})

test('its links are encrypted, and applications have another password than the nodes', async () => {
  expect(await ask(SERVERS[0], 'CONFIG GET encrypt-links')).toBe('encrypt-links,yes')
  expect(await ask(SERVERS[0], 'CONFIG GET masterauth')).toMatch(/^masterauth,\w{64}$/)
})

test('a sync that wipes the Secrets changes nothing', async () => {
  const texts = () => [textsOf(release.objects, 'holdfast-auth'), stateIn(release.objects)?.password]
  const before = texts()
  for (const name of ['holdfast-auth', 'holdfast-state']) {
    const secret = find(release.objects, 'Secret', name)
    release.patch(secret, { data: Object.fromEntries(Object.keys(secret.data).map(key => [key, null])) })
  }
  await expect.poll(texts).toEqual(before)
})

test('deleted Secrets are made again, and a deleted Service is named in the status and the metrics', async () => {
  const secrets = ['holdfast-auth', 'holdfast-binding']
  const texts = () => [
    ...secrets.map(name => textsOf(release.objects, name)),
    stateIn(release.objects)?.password,
  ]
  const before = texts()
  const deleted = [...secrets, 'holdfast-state'].map(name => find(release.objects, 'Secret', name))
  deleted.push(find(release.objects, 'Service', 'holdfast-proxy'))
  release.objects = release.objects.filter(each => !deleted.includes(each))
  const status = () => find(release.objects, 'ConfigMap', 'holdfast-status').data
  await expect
    .poll(status)
    .toMatchObject({ health: 'critical', findings: expect.stringContaining('lacks services/holdfast-proxy') })
  const metrics = await fetch(`http://${release.addressOf(MANAGER)}:${port + 1}/metrics`)
  expect(await metrics.text()).toMatch(
    /^holdfast_release_findings \d$.*^holdfast_release_finding\{.*level="critical",text=/ms,
  )
  await expect.poll(texts).toEqual(before)
  apply()
})

test('a state of a later release stops the manager, and stays', async () => {
  const secret = find(release.objects, 'Secret', 'holdfast-state')
  const { password } = stateIn(release.objects)!
  const state = btoa(JSON.stringify({ ...stateIn(release.objects), format: 2 }))
  release.patch(secret, { data: { state } })
  await expect.poll(pending).toContain('The Secret holdfast-state has a state of format 2')
  await expect.poll(() => release.logs[SERVERS[0]]).toContain('has a state of format 2')
  await expectService()
  expect(secret.data).toEqual({ state })
  release.patch(secret, { data: { state: '' } })
  await expect.poll(() => stateIn(release.objects)?.password).toBe(password)
})

test('a new password in the Secret is rotated in, although a server and the manager are killed', async () => {
  const { password: old } = binding(release.objects)
  const [, oldOfNodes] = (await ask(SERVERS[0], 'CONFIG GET masterauth')).split(',')
  const takesOldOfNodes = () =>
    Promise.all(
      [...SERVERS, SENTINEL].map(async pod => (await ask(pod, `AUTH holdfast-node ${oldOfNodes}`)) === 'OK'),
    )
  release.patch(find(release.objects, 'Secret', 'holdfast-auth'), { data: { password: btoa('second') } })
  await expect.poll(() => stateIn(release.objects)!.rotation).not.toBeNull()
  for (const pod of [SERVERS[2], MANAGER]) await release.replace(pod)
  await expect.poll(() => binding(release.objects).password).toBe('second')
  await expectService()
  expect(await pings(old)).toEqual(PONGS)
  expect(await takesOldOfNodes()).toEqual([true, true, true, true])

  apply({ 'auth.oldPasswordSeconds': 0 })
  await expect.poll(() => stateIn(release.objects)!.rotation).toBeNull()
  await expect.poll(() => pings(old)).toEqual(ALL.map(() => expect.stringContaining('WRONGPASS')))
  expect(await takesOldOfNodes()).toEqual([false, false, false, false])
  await expectService()
})

test.each([true, false])('tls.enabled=%s takes effect when the rollout has ended', async enabled => {
  release.isReady = false
  apply({ 'tls.enabled': enabled })
  await release.replace(SERVERS[2])
  await expect.poll(pending).toContain('not all ready')
  await expectService()
  expect(stateIn(release.objects)!.hasTls).toBe(!enabled)

  release.isReady = true
  await expect.poll(() => binding(release.objects).uri).toMatch(enabled ? /^rediss:/ : /^redis:/)
  await expectService()
  await expect.poll(pending).toBe('')
})
