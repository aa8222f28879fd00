/* `holdfast failover` when the sentinel gives up on a promotion that succeeds. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { encodeRequest } from '../../support/raw-client.ts'
import { ask, at, holdfast, startDeployment } from './tool.ts'

test('it names the new primary, and promises nothing about writes', async () => {
  const { servers, sentinels } = await startDeployment('holdfast', 1, 1)
  let isOrdered = false
  // It answers the first question after the order as a sentinel that has given up.
  const relay = createServer(tool => {
    const sentinel = connect(sentinels[0].port, '127.0.0.1').on('error', () => {})
    sentinel.pipe(tool).on('error', () => {})
    tool.on('close', () => sentinel.destroy())
    tool.on('data', async request => {
      isOrdered ||= request.includes('COORDINATED')
      if (!isOrdered || !request.includes('MASTER')) return void sentinel.write(request)
      isOrdered = false
      await expect.poll(() => ask(servers[0], 'ROLE')).toContain('slave')
      tool.write(encodeRequest(['ip', '127.0.0.1', 'port', `${servers[0].port}`, 'flags', 'master']))
    })
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void relay.close())
  expect(await holdfast('failover', at(relay.address() as AddressInfo))).toEqual({
    code: 0,
    out: `The primary of shop is now ${at(servers[1])} (it was ${at(servers[0])}).\n`,
    err: '',
  })
})
