/* A cluster's proxy and its `helm test`, as processes with the rendered arguments and environment. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { endTogether } from '../../support/end-together.ts'
import { freePorts } from '../../support/free-port.ts'
import { find, knownSecrets } from '../../support/kubernetes/manifest.ts'
import { PASSWORD, Pods, SHARING } from '../../support/kubernetes/pods.ts'
import { node, program } from '../../support/programs.ts'
import { ApiServer } from './api-server.ts'

const SHARDS = [0, 1, 2]
const [PROXY, CHECK] = [3, 4]

test('with TLS and a password it serves all shards, and the others while one is down', async () => {
  const pods = new Pods()
  const { files } = pods
  const children: ReturnType<Pods['launch']>[] = []
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(pods.logs.join('\n'))
    await endTogether(children, 'SIGKILL')
    await pods.remove()
  })
  pods.base = await freePorts(12)
  const manifest = await new ApiServer().render({
    ...knownSecrets,
    listen: '127.0.0.1',
    cluster: { enabled: true, shards: 3 },
    server: { replicas: 1, config: { 'warm-up': 'no' } },
    proxy: { enabled: true, port: pods.portOf(PROXY), controlPort: pods.portOf(PROXY) + 1 },
    tls: { enabled: true, clientCertificates: true },
  })
  files.make('tls', 'ca', { more: ['-addext', 'subjectAltName=IP:127.0.0.1'] })
  for (const name of ['password', 'control-token']) files.write(name, PASSWORD)
  files.write('secret', 'the-secret-of-the-bus')
  const local = (word: string): string =>
    word
      .replace(/^\/etc\/holdfast\/\w+/, files.directory)
      .replaceAll(/holdfast-shard-(\d)-0\.[\w.-]+:(\d+)/g, (_, shard, port) => {
        return `127.0.0.1:${pods.portOf(Number(shard)) + Number(port === '9379')}`
      })
      .replace(/holdfast-cluster\.[\w.-]+:6379/, pods.addresses([0])[0]!)
      .replace(/holdfast-proxy\.[\w.-]+:6379/, pods.addresses([PROXY])[0]!)
  const launch = (pod: number, { command, args = [], env }, more = {}) => {
    const given = env.flatMap(({ name, value }) => (value === undefined ? [] : [[name, local(value)]]))
    // The pods run without the Kubernetes API, and so without a state.
    const unset = { HOLDFAST_STATE: undefined, HOLDFAST_RUN: undefined, HOLDFAST_SERVICES: undefined }
    pods.env = { ...Object.fromEntries(given), ...unset, ...more }
    children[pod] = pods.launch(pod, command.at(-1), ...args.map(local))
    return children[pod]
  }
  const containerOf = (kind: string, name: string) =>
    find(manifest, kind, name).spec.template.spec.containers[0]

  launch(PROXY, containerOf('Deployment', 'holdfast-proxy'))
  for (const shard of SHARDS) {
    const port = pods.portOf(shard)
    const config = find(manifest, 'ConfigMap', 'holdfast-node').data['server.conf']
    files.write(
      `${shard}.conf`,
      `${config}${SHARING}tls-port ${port}\ncontrol-port ${port + 1}\ncluster-port ${port + 2}`,
    )
    launch(shard, containerOf('StatefulSet', `holdfast-shard-${shard}`), {
      ...{ POD_IP: '127.0.0.1', HOLDFAST_DOMAIN: '0.0.1', HOLDFAST_PORT: `${port}` },
      ...{ HOLDFAST_CONFIG: files.path(`${shard}.conf`), HOLDFAST_DATA: files.path(`data-${shard}`) },
    })
  }
  const ask = (pod: number, line: string) =>
    Conversation.open(
      { host: '127.0.0.1', port: pods.portOf(pod) },
      60_000,
      ['', PASSWORD],
      files.shown('client'),
    )
      .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
      .then(String, String)
  const readiness = async () => (await fetch(`http://127.0.0.1:${pods.portOf(PROXY) + 1}/readyz`)).status
  for (const shard of SHARDS) await expect.poll(() => ask(shard, 'PING')).toBe('PONG')
  await expect.poll(readiness).toBe(503)

  const tls = [
    '--cacert',
    files.path('ca.crt'),
    '--cert',
    files.path('tls.crt'),
    '--key',
    files.path('tls.key'),
  ]
  await promisify(execFile)(
    node,
    [program('cli'), 'cluster', 'create', '--replicas=0', ...pods.addresses(SHARDS), ...tls],
    {
      env: { HOLDFAST_PASSWORD: PASSWORD },
    },
  )
  const check = launch(CHECK, find(manifest, 'Pod', 'holdfast-check').spec.containers[0], {
    HOLDFAST_PROXY_SERVICE: pods.addresses([PROXY])[0],
  })
  const [said, [code]] = await Promise.all([text(check.stdout!), once(check, 'exit')])
  expect([code, said]).toEqual([
    0,
    expect.stringContaining('ok: the proxy Service takes a write for every shard'),
  ])
  expect([await ask(PROXY, 'DBSIZE'), await readiness()]).toEqual(['0', 200])

  children[2]!.kill('SIGKILL')
  await expect.poll(() => ask(0, 'CLUSTER NODES')).toContain('master,fail ')
  expect(await ask(PROXY, 'SET b 1')).toBe('OK')
})
