/* A secret of the nodes that has been replaced does not come back from a file or a command line. */
import { expect, test } from 'vitest'
import { readConfig } from '../../../shared/config/parse.ts'
import { configFiles } from '../../../shared/io/disk/config-files.ts'
import { Trio } from '../quorum/trio.ts'
import { admin, restart, SHARED } from './shared.ts'

function scene() {
  const trio = new Trio(SHARED, 1)
  const { world } = trio
  const [server] = trio.servers
  const valid = () =>
    ['inner', 'fresh', 'third'].filter(secret => trio.ask(server, `AUTH holdfast-node ${secret}`) === '+OK')
  return { world, server, valid }
}

test('the line that a rewrite has left does not outlast an edit of masterauth', () => {
  const { world, server, valid } = scene()
  admin(world, server, 'CONFIG REWRITE')
  restart(world, server, config => config.replace('inner', 'fresh'))
  expect(valid()).toEqual(['fresh'])
})

test('both secrets stay valid through a restart in the middle of a rotation', () => {
  const { world, server, valid } = scene()
  admin(world, server, 'ACL SETUSER holdfast-node >fresh', 'CONFIG SET masterauth fresh', 'CONFIG REWRITE')
  restart(world, server)
  expect(valid()).toEqual(['inner', 'fresh'])
})

test('a command line brings no rotated secret back, but can set another', () => {
  const { world, server, valid } = scene()
  const { configLines } = server
  const startWith = (secret: string) => {
    const options = [...readConfig({ file: null, stdin: null, options: `masterauth ${secret}` }, configFiles)]
    const inFile = text => [...configLines.call(server, text)].map(line => ({ ...line, isElsewhere: false }))
    server.configLines = text => [...inFile(text), ...options]
    restart(world, server)
    return [server.node.server.store.text('masterauth'), valid()]
  }
  startWith('inner')
  admin(
    world,
    server,
    'ACL SETUSER holdfast-node >fresh',
    'CONFIG SET masterauth fresh',
    'ACL SETUSER holdfast-node resetpass >fresh',
    'CONFIG REWRITE',
  )
  world.run(200)
  for (let n = 0; n < 2; n++) expect(startWith('inner')).toEqual(['fresh', ['fresh']])
  for (let n = 0; n < 2; n++) expect(startWith('third')).toEqual(['third', ['third']])
})
