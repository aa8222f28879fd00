/* Changes of values and Secrets that the release carries out by itself, or refuses, by each route. */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, describe, expect, test } from 'vitest'
import { Applications } from './applications.ts'
import { kill, until } from './kubernetes.ts'
import { useRelease } from './release.ts'

describe.each([
  ['sentinels', 'helm', {}],
  ['sentinels', 'manifests', {}],
  ['cluster', 'manifests', { 'cluster.enabled': true }],
] as const)('%s by %s', (kind, route, values) => {
  const release = useRelease(`changes-${kind}-${route}`, values, route)
  const applications = new Applications(release)
  const primary = async () => (await release.settled())[0]!
  const nodes = async () => [...(await release.pods('server')), ...(await release.pods('sentinel'))]
  const loginsWith = async (password: string) => {
    const replies = await Promise.all((await nodes()).map(pod => release.ask(pod, 'PING', ['', password])))
    return [...new Set(replies.map(reply => /PONG|WRONGPASS/.exec(reply)?.[0] ?? reply))]
  }
  /** The applications read the binding Secret all the time, as they would with a reloader. */
  let isOver = false
  const followBinding = async () => {
    for (; !isOver; await sleep(500)) await release.readBinding().catch(() => {})
  }
  afterAll(() => {
    isOver = true
  })

  test('it has quorum writes and proxies, and its tools need no arguments in any pod', async () => {
    await applications.install()
    void followBinding()
    expect(await release.modes()).toEqual({ quorumWrites: 'durable', proxies: 2 })
    for (const { name } of Map.groupBy(await release.pods(), pod => pod.labels['app.kubernetes.io/component'])
      .values()
      .map(([pod]) => pod!))
      expect(await release.kubectl(`exec ${name} -- holdfast status`).catch(String)).toContain(
        'what can fail now',
      )
    const { name } = await primary()
    await applications.through('drill', 'planned', async () =>
      console.log(await release.kubectl(`exec ${name} -- holdfast drill`)),
    )
  })

  test('a new password in the Secret is valid at once, and the old one outlasts a restart of all pods', async () => {
    const [old, password] = [release.password, 'of "the" vault']
    await applications.through('new password', 'planned', async () => {
      await release.patchSecret('holdfast-auth', { password })
      await release.untilEvent(/The new password is valid/)
      expect([await loginsWith(password), await loginsWith(old)]).toEqual([['PONG'], ['PONG']])
      await release.kubectl('rollout restart statefulset,deployment')
    })
    expect([await loginsWith(password), await loginsWith(old)]).toEqual([['PONG'], ['PONG']])
    expect(decodeURIComponent(new URL(release.url).password)).toBe(password)
    await applications.stop()
    await applications.start()
    await applications.through('old password ends', 'planned', async () => {
      await release.upgrade({ 'auth.oldPasswordSeconds': 0 })
      await release.untilEvent(/old password is no longer valid/)
      await release.kubectl(`delete pod ${(await primary()).name}`)
    })
    expect([await loginsWith(password), await loginsWith(old)]).toEqual([['PONG'], ['WRONGPASS']])
  })

  test('Secrets that a sync has wiped come back as they were', async () => {
    const names = ['auth', 'state', 'binding', ...(release.isCluster ? ['bus'] : [])].map(
      end => `holdfast-${end}`,
    )
    const read = () =>
      Promise.all(names.filter(name => !name.endsWith('state')).map(name => release.secret(name)))
    const before = JSON.stringify(await read())
    await applications.through('Secrets wiped', 'planned', async () => {
      const secrets = (await release.manifests()).split(/^---$/m).filter(text => /^kind: Secret$/m.test(text))
      await release.kubectl('replace -f -', secrets.join('---'))
      await until('they are filled', read, found => JSON.stringify(found) === before)
    })
  })

  if (kind === 'sentinels' && route === 'manifests')
    test('TLS without a usable certificate holds up no pod, and status says what is blocked', async () => {
      const { values } = release
      await release.createSecret('broken', { 'ca.crt': '-', 'tls.crt': '-', 'tls.key': '-' })
      const quick = { 'server.minReadySeconds': 0, 'sentinel.minReadySeconds': 0 }
      await applications.through('TLS with a broken certificate', 'nothing lost', async () => {
        release.values = { ...values, ...quick, tls: { enabled: true, existingSecret: 'broken' } }
        await release.apply('upgrade')
        await release.untilEvent(/The Secret broken cannot be used/)
        for (const set of ['holdfast', 'holdfast-sentinel'])
          await release.kubectl(`rollout status sts/${set}`)
        await applications.writeMore()
        const status = await release.kubectl([
          'exec',
          'holdfast-0',
          '--',
          'sh',
          '-c',
          'holdfast status 2>&1; true',
        ])
        expect(status).toMatch(/warning: The Secret broken/)
        release.values = { ...values, ...quick, 'tls.enabled': false }
        await release.apply('upgrade')
      })
      release.values = values
    })

  test('TLS is switched on, and off again', async () => {
    for (const isOn of [true, false]) {
      await applications.through(`TLS ${isOn ? 'on' : 'off'}`, 'nothing lost', async () => {
        release.values = { ...release.values, 'tls.enabled': isOn }
        await release.apply('upgrade')
        await release.settled()
        await release.untilEvent(isOn ? /TLS is switched on/ : /TLS is switched off/)
        await until('the binding follows', async () => release.url.startsWith('rediss:') === isOn)
      })
      if (route === 'helm') await release.helm('test')
    }
  })

  test('less memory than the data needs is refused, and the release goes on', async () => {
    const { name } = await primary()
    // This hash tag is in the first shard.
    for (let n = 0; n < 15; n++) await release.ask(await primary(), `SETRANGE {b}large-${n} 10000000 x`)
    const needs = async () => JSON.parse((await release.secret('holdfast-state')).state!).needs.maxmemory
    await until('the manager knows the size', needs, bytes => bytes > 150e6)
    const refusal = /the servers hold \d+ MiB, which do not fit into a maxmemory of 129 MiB/
    const { values } = release
    release.values = { ...values, 'server.resources.limits.memory': '300Mi' }
    await applications.through('too little memory', 'planned', async () => {
      if (route === 'helm') await expect(release.apply('upgrade')).rejects.toThrow(refusal)
      else {
        await release.apply('upgrade')
        await release.untilEvent(refusal)
        const logs = async () => [...(await release.logs(5))].filter(([pod]) => !/manager/.test(pod)).join()
        await until('a pod waits', logs, text => refusal.test(text))
        await applications.writeMore()
      }
      release.values = values
      await release.apply('upgrade')
    })
    const reply = await release.kubectl(`exec ${name} -- holdfast config set maxmemory 8gb`).catch(String)
    expect(reply).toContain('server.resources.limits.memory')
  })

  if (kind === 'sentinels' && route === 'manifests')
    test('a maxmemory that is too low holds up no pod, and comes into force when the data fits', async () => {
      const sizes = async () => {
        const servers = await release.pods('server')
        return String(await Promise.all(servers.map(pod => release.ask(pod, 'CONFIG GET maxmemory'))))
      }
      const before = await sizes()
      await applications.through('maxmemory too low', 'planned', async () => {
        release.values = { ...release.values, 'server.maxmemory': '100mb' }
        await release.apply('upgrade')
        await release.untilEvent(/do not fit into a maxmemory of 100 MiB. They keep a higher one/)
        await release.kubectl('rollout status sts/holdfast')
        expect(await sizes()).toBe(before)
        // The release does not settle while a value is refused, so each server is asked.
        const keys = Array.from({ length: 15 }, (_, n) => `{b}large-${n}`).join(' ')
        for (const pod of await release.pods('server')) await release.ask(pod, `DEL ${keys}`)
        await until('all have it', sizes, text => text.split(`,${100 * 2 ** 20}`).length === 4)
      })
    })

  if (route === 'manifests')
    test('a majority that was scaled away comes back until the sync set has shrunk', async () => {
      const { values } = release
      const servers = 'statefulset -l app.kubernetes.io/component=server'
      const sizes = () => release.kubectl(`get ${servers} -o jsonpath={..status.replicas}`)
      await applications.through('scaled to one server', 'nothing lost', async () => {
        await release.kubectl('scale deployment holdfast-manager --replicas=0')
        await release.kubectl('wait --for=delete pod -l app.kubernetes.io/component=manager')
        await release.kubectl(`scale ${servers} --replicas=1`)
        await until('the pods are gone', sizes, text => /^[1 ]+$/.test(text))
        release.values = { ...values, 'server.replicas': 1 }
        await release.apply('upgrade')
        await release.untilEvent(/is scaled to 2, because its sync set of 3/)
        await release.untilEvent(/is scaled to 1\./)
        await release.untilEvent(/durable needs 3 servers.*or set server.quorumWrites=no/)
        await applications.writeMore()
        release.values = values
        await release.apply('upgrade')
      })
    })

  test('without the manager, a killed primary is replaced and starts again; its alarm becomes an event', async () => {
    await applications.through('primary killed, no manager', 'nothing lost', async () => {
      const old = await primary()
      await release.kubectl('scale deployment holdfast-manager --replicas=0')
      await release.kubectl('wait --for=delete pod -l app.kubernetes.io/component=manager')
      await kill(old)
      await release.settled()
      await applications.writeMore()
      await release.kubectl('scale deployment holdfast-manager --replicas=1')
    })
    console.log(await release.untilEvent(/^Warning (?!ChangeBlocked)/m))
  })
})
