/* The webhook's request, as a server on loopback gets it. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, onTestFinished, test, vi } from 'vitest'
import { post } from '../../../shared/io/journal/post.ts'

async function listen(status: number, headers = {}) {
  const requests = []
  const server = createServer((request, response) => {
    requests.push(request)
    response.writeHead(status, headers).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  vi.stubEnv('no_proxy', '127.0.0.1')
  onTestFinished(() => {
    vi.unstubAllEnvs()
    server.close()
  })
  return { requests, url: `http://127.0.0.1:${server.address().port}/` }
}

function send(url: string, request = { id: 'a', body: '{}', secrets: [] }): Promise<unknown[]> {
  return new Promise(resolve => post(new URL(url), request, (...result) => resolve(result)))
}

test('signs the published example of Standard Webhooks', async () => {
  const { url, requests } = await listen(204)
  using _now = vi.spyOn(Date, 'now').mockReturnValue(1_614_265_330_000)
  const id = 'msg_p5jXN8AQM9LWM0D4loKWxJek'
  await send(url, { id, body: '{"test": 2432232314}', secrets: ['whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'] })
  expect(requests[0].headers).toMatchObject({
    'webhook-id': id,
    'webhook-timestamp': '1614265330',
    'webhook-signature': 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
  })
})

test.each([
  [429, '7', 7000],
  [503, 'soon', 0],
  [410, '7', Infinity],
])('status %i with Retry-After %s asks for %d ms', async (status, value, ms) => {
  const { url } = await listen(status, { 'retry-after': value })
  expect(await send(url)).toEqual([`status ${status}`, ms])
})

test('goes through http_proxy, unless no_proxy names the host', async () => {
  const [receiver, proxy] = [await listen(200), await listen(200)]
  vi.stubEnv('http_proxy', proxy.url)
  await send(receiver.url)
  vi.stubEnv('no_proxy', 'other.invalid')
  await send(receiver.url)
  expect([receiver, proxy].map(({ requests }) => requests.map(({ url }) => url))).toEqual([
    ['/'],
    [receiver.url],
  ])
})
