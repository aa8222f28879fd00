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
  expect(server.log.join()).toMatch(/passwords of the user holdfast-node are ignored/)
})

test('CONFIG SET masterauth ends the old secret at once', () => {
  const { world, server, valid } = scene()
  admin(world, server, 'CONFIG SET masterauth fresh')
  expect(valid()).toEqual(['fresh'])
})

test('both secrets stay valid through a restart in the middle of a rotation', () => {
  const { world, server, valid } = scene()
  admin(world, server, 'ACL SETUSER holdfast-node >fresh', 'CONFIG SET masterauth fresh', 'CONFIG REWRITE')
  expect(valid()).toEqual(['inner', 'fresh'])
  restart(world, server)
  expect(valid()).toEqual(['inner', 'fresh'])
  expect(server.log.join()).not.toContain('are ignored')
})

/** The main file has `inner`. Each start has `masterauth` on its command line too. */
function commandLine() {
  const { world, server, valid } = scene()
  const { configLines } = server
  const startWith = (secret: string, edit?: (config: string) => string) => {
    const options = [...readConfig({ file: null, stdin: null, options: `masterauth ${secret}` }, configFiles)]
    const inFile = text => [...configLines.call(server, text)].map(line => ({ ...line, isElsewhere: false }))
    server.configLines = text => [...inFile(text), ...options]
    world.run(200)
    restart(world, server, edit)
    return [server.node.server.store.text('masterauth'), valid()]
  }
  const rotate = (secret: string, ...more: string[]) => {
    const user = 'ACL SETUSER holdfast-node'
    const steps = [`${user} >${secret}`, `CONFIG SET masterauth ${secret}`, `${user} resetpass >${secret}`]
    admin(world, server, ...steps, ...more)
  }
  return { startWith, rotate }
}

test('a command line brings no rotated secret back, but can set another', () => {
  const { startWith, rotate } = commandLine()
  startWith('inner')
  rotate('fresh', 'CONFIG REWRITE')
  for (let n = 0; n < 2; n++) expect(startWith('inner')).toEqual(['fresh', ['fresh']])
  for (let n = 0; n < 2; n++) expect(startWith('third')).toEqual(['third', ['third']])
})

test('nor does it after an edit of the main file', () => {
  const { startWith, rotate } = commandLine()
  startWith('inner')
  rotate('fresh', 'CONFIG REWRITE')
  expect(startWith('inner', config => config.replace('fresh', 'third'))).toEqual(['third', ['third']])
})

test('nor does it after a second rotation that was not rewritten', () => {
  const { startWith, rotate } = commandLine()
  startWith('inner')
  rotate('fresh', 'CONFIG REWRITE')
  startWith('inner')
  rotate('third')
  expect(startWith('inner')).toEqual(['fresh', ['fresh']])
})

test('a secret that the command line has always overridden does not come into force', () => {
  const { startWith, rotate } = commandLine()
  startWith('third')
  rotate('fresh')
  expect(startWith('third')).toEqual(['third', ['third']])
})
