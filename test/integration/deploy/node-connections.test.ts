/* How the supervisor of `holdfast up` finds a login, and keeps it. */
import { expect, onTestFinished, test } from 'vitest'
import { NodeConnections } from '../../../cli/appliance/node-connections.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'
import { startServer } from '../../support/servers.ts'

test('it passes over a user that may not ask, and tries the others when its own loses that right', async () => {
  const { port, directory } = await startServer('holdfast')
  const plan = layout({ ...USUAL, port }, directory)
  const [node] = plan.nodes
  const ending = new AbortController()
  onTestFinished(() => ending.abort())
  const logins = ['replica', 'admin'].map(user => ({ user, password: 'p' }))
  const connections = new NodeConnections(plan, () => logins, ending.signal)
  const ask = (...lines: string[]) => connections.ask(node, ...lines.map(line => line.split(' ')))

  await ask('ACL SETUSER replica on >p +ping', 'ACL SETUSER admin on >p +@all', 'ACL SETUSER default -@all')
  expect(await ask('PING', 'ACL WHOAMI')).toEqual(['PONG', 'admin'])
  expect(connections.pool.target.loginAt({ host: '127.0.0.1', port })).toBe(logins[1])
  await ask('ACL SETUSER admin resetpass')
  expect(await ask('ACL WHOAMI')).toEqual(['admin'])
  expect(connections.locked.has(node)).toBe(false)
  await ask('ACL SETUSER admin -@all')
  await ask('PING')
  expect(connections.locked.has(node)).toBe(true)
})
