/* What a pod makes of EndpointSlices: the addresses of pods, and whether a successor is in the Service. */
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, expect, test } from 'vitest'
import { Api } from '../../../cli/kubernetes/api.ts'
import { StatefulSets } from '../../../cli/kubernetes/cluster/stateful-sets.ts'
import { Endpoints } from '../../../cli/kubernetes/endpoints.ts'
import { addressesOfPod, resolvePodNames } from '../../../cli/kubernetes/pod-names.ts'
import { awaitSuccessor } from '../../../cli/kubernetes/succession.ts'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { addressOf } from '../../../shared/io/net/look-up.ts'

const [DATA, PRIMARY] = ['data.shop.svc.invalid', 'primary.shop.svc.invalid']
const pem = (name: string) => join(import.meta.dirname, '../../support/kubernetes', name)
const account = mkdtempSync(join(tmpdir(), 'holdfast-account-'))
copyFileSync(pem('api-cert.pem'), join(account, 'ca.crt'))
writeFileSync(join(account, 'token'), 'token\n')
afterAll(() => rmSync(account, { recursive: true }))

const slice = (service: string, ...pods: [string, string, object?][]) => ({
  metadata: { name: `${service}-x`, labels: { 'kubernetes.io/service-name': service } },
  endpoints: pods.map(([name, address, conditions]) => ({
    addresses: [address],
    targetRef: { name },
    conditions,
  })),
})

/** An API server with one list. */
async function scene(...items: object[]) {
  const state = { items, status: 200, watch: null as ServerResponse | null, requests: [] as string[] }
  const [cert, key] = ['api-cert.pem', 'api-key.pem'].map(name => readFileSync(pem(name)))
  const server = createServer({ cert, key }, async (request, response) => {
    state.requests.push(`${request.method} ${decodeURIComponent(request.url!)} ${await text(request)}`)
    response.writeHead(state.status).flushHeaders()
    if (request.url!.includes('watch=true')) state.watch = response
    else response.end(JSON.stringify({ metadata: { resourceVersion: '7' }, items: state.items }))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const api = new Api({
    HOLDFAST_SERVICE_ACCOUNT: account,
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String(server.address().port),
  })
  const watch = async () => {
    await expect.poll(() => state.watch).not.toBeNull()
    return state.watch!
  }
  const send = async (type: string, object: object) =>
    void (await watch()).write(`${JSON.stringify({ type, object })}\n`)
  return { api, state, watch, send, port: server.address().port }
}

test('names of pods follow the API, and one that it does not list is not asked for in DNS', async () => {
  const { api, state, send, port } = await scene(slice('data', ['a', '10.0.0.1']), {
    ...slice('primary'),
    endpoints: null,
  })
  resolvePodNames(new Endpoints(api, [DATA, PRIMARY], () => {}))
  const find = (name: string) => addressOf(name).catch(error => error.code)
  expect([await find(`A.${DATA}.`), await find(`b.${DATA}`)]).toEqual(['10.0.0.1', 'ENOTFOUND'])
  await send('MODIFIED', slice('data', ['a', '10.0.0.1', { terminating: true }], ['a', '127.0.0.1']))
  await expect.poll(() => find(`a.${DATA}`)).toBe('127.0.0.1')
  const talk = await Conversation.open({ host: `a.${DATA}`, port }, 60_000)
  talk.close()
  await send('DELETED', slice('data'))
  await expect.poll(() => find(`a.${DATA}`)).toBe('ENOTFOUND')
  expect(await find('localhost')).toMatch(/^(127\.0\.0\.1|::1)$/)
  expect(state.requests[1]).toMatch(
    /shop\/endpointslices.* in \(data,primary\)&watch=true&resourceVersion=7&/,
  )
})

test('while the API fails, names are left to DNS; that is logged once, and the list is read again', async () => {
  const { api, state, watch } = await scene(slice('data', ['a', '10.0.0.1']))
  const log: string[] = []
  const endpoints = new Endpoints(api, [DATA], line => log.push(line))
  const find = () => addressesOfPod(endpoints, `a.${DATA}`)
  const broken = await watch()
  expect(addressesOfPod(endpoints, 'a.data.other-site.svc.invalid')).toBeNull()
  state.status = 403
  broken.destroy()
  await expect.poll(() => state.requests.length).toBeGreaterThan(2)
  expect(find()).toBeNull()
  Object.assign(state, { status: 200, items: [slice('data', ['a', '10.0.0.2'])] })
  await expect.poll(find).toEqual(['10.0.0.2'])
  expect(log).toEqual([expect.stringContaining('Pods are looked up in DNS')])
})

const b = { pod: 'b', address: '10.0.0.2', isReady: true, isTerminating: false }

test.each([
  ['is in the Service', { [PRIMARY]: [b] }],
  ['is being deleted too', { [DATA]: [{ ...b, isTerminating: true }] }],
  ['is gone', { [DATA]: [] }],
  ['cannot be seen', { [DATA]: null, [PRIMARY]: null }],
])('a former primary waits until its successor %s', async (_, change) => {
  const seen = {
    [DATA]: [b],
    [PRIMARY]: [
      { ...b, pod: 'a' },
      { ...b, isReady: false },
    ],
  }
  let looks = 0
  await awaitSuccessor({ of: service => seen[service] }, PRIMARY, () => {
    if (++looks === 3) Object.assign(seen, change)
    return { host: `b.${DATA}`, port: 6379 }
  })
  expect(looks).toBe(3)
})

test('the manager deletes only the StatefulSet that it has read', async () => {
  const { api, state } = await scene({ metadata: { name: 'x-shard-3', uid: 'first' }, spec: { replicas: 1 } })
  const sets = new StatefulSets(api, 'shop', 'x')
  await sets.delete((await sets.read()).sets[0]!)
  expect(state.requests[1]).toMatch(/^DELETE .*\/x-shard-3 \{"preconditions":\{"uid":"first"\}\}$/)
})
