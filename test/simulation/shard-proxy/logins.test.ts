/* A connection outlasts its password, also at the shards that it has not used by then. */
import { expect, test } from 'vitest'
import { A, B, C, start } from './start.ts'

const it = start('masteruser gate\nmasterauth x', [
  'user gate on >x +@all',
  'shared-config yes',
  'cluster-allow-replica-migration no',
])
const { connect, scene, world } = it

/** It has used only the first shard. */
function loggedIn(user: string) {
  connect(`ACL SETUSER ${user} on >old ~* +@all`)
  const client = connect(`GET ${A}`, `AUTH ${user} old`)
  connect(`ACL SETUSER ${user} resetpass >new`)
  return client
}

test('a removed password holds at a further shard and after its failover, and for no new connection', () => {
  const client = loggedIn('shop')
  expect(client.ask(`INCR ${B}`)).toBe(':1')
  world.run(300)
  scene.elect(scene.b[1]!, '')
  expect(it.all(client, `INCR ${B}`, `INCR ${C}`, 'ACL WHOAMI')).toEqual([':2', ':1', '$4\r\nshop'])
  expect(connect(`GET ${A}`).ask('AUTH shop old')).toMatch(/^-WRONGPASS/)
  expect(client.ask('AUTH shop guess')).toMatch(/^-WRONGPASS/)
})

test('a proxy that may not change users cannot vouch for a login', () => {
  const client = loggedIn('job')
  const admin = connect('ACL SETUSER gate -acl|setuser')
  expect(client.ask(`GET ${B}`)).toBe(null)
  expect(it.reasons().at(-1)).toBe('state')
  admin.ask('ACL SETUSER gate +@all')
})

test('an idle connection stays logged in when its only shard gives up its slots', () => {
  const client = loggedIn('idle')
  const source = scene.owner(A)!
  scene.migrate(source, scene.owner(B)!, `0 ${scene.firstSlot(1) - 1}`)
  scene.until(() => scene.job(source)?.state === 'success')
  world.run(300)
  for (const server of scene.a) server.kill()
  world.run(300)
  expect(client.ask(`INCR ${A}`)).toBe(':1')
})

test.each([
  ['after a wrong login', 'AUTH boss guess AUTH\0 guest own AUTH\0 guest own'],
  ['alone', 'AUTH\0 guest own'],
])('a keyword of HELLO ends at a zero byte, as on a server: %s', (_, options) => {
  connect('ACL SETUSER boss on >secret ~* +@all', 'ACL SETUSER guest on >own ~* +get')
  const client = connect(`GET ${B}`)
  expect(client.ask(`HELLO 2 ${options}`)).toMatch(/^\*14/)
  expect(client.ask(`SET ${C} 1`)).toMatch(/^-NOPERM User guest/)
})

test('a password that only one shard takes opens no other', () => {
  const { connect, reasons, scene, world } = start('masteruser gate\nmasterauth x', ['user gate on >x +@all'])
  connect('ACL SETUSER shop on >old ~* +@all')
  scene.demand(scene.owner(B)!, 'ACL SETUSER shop resetpass >new')
  world.run(1000)
  const client = connect(`GET ${A}`, 'AUTH shop old')
  expect([client.ask(`INCR ${B}`), reasons().at(-1)]).toEqual([null, 'state'])
})
