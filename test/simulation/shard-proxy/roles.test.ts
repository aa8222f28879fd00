/* Roles are shared like users. */
import { expect, test } from 'vitest'
import { A, B, C, start } from './start.ts'

test('a role reaches every node, outlasts a failover, and closes a subscriber that loses its channel', () => {
  const { all, connect, scene, world } = start('', ['shared-config yes'])
  const admin = connect()
  const made = all(admin, 'ACL SETROLE app ~* &news +get +subscribe', 'ACL SETUSER u on >p role=app')
  expect(made).toEqual(['+OK', '+OK'])
  const [reader, subscriber] = [connect('AUTH u p'), connect('AUTH u p', 'SUBSCRIBE news')]
  scene.owner(B)!.losePower()
  expect(all(reader, ...[A, B, C].map(key => `GET ${key}`))).toEqual(['$-1', '$-1', '$-1'])
  expect(admin.ask('ACL SETROLE app -get resetchannels')).toBe('+OK')
  world.run(500)
  expect([reader.ask(`GET ${C}`), subscriber.isClosed]).toEqual([expect.stringMatching(/^-NOPERM/), true])
  const lists = scene.servers.filter(each => each.isReady).map(node => scene.ask(node, 'ACL LIST'))
  expect([...new Set(lists)]).toEqual([expect.stringContaining('role app ~* resetchannels -@all +subscribe')])
})

test('the change of a role must not lock the servers out', () => {
  const { all, connect } = start('', ['shared-config yes'])
  const admin = connect()
  all(admin, 'ACL SETROLE everything ~* &* +@all', 'ACL SETUSER default role=everything -@all')
  expect(admin.ask('ACL SETROLE everything -psync')).toMatch(/would lock them out/)
})
