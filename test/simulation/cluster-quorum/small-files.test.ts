/* The small files of a server, which have a checksum and a twin. */
import { describe, expect, test } from 'vitest'
import { examine, faultBeside } from '../../../shared/disk/checked-text.ts'
import { damagesOf, flipped, unstamped } from '../../support/small-files.ts'
import { idOf } from '../cluster/shards.ts'
import { KEY, ONE, Scene } from './scene.ts'

const CONFIG = ['quorum-writes receipt', 'shared-config yes', 'backup-to s3://bucket', 'scrub-interval 1']

function scene() {
  const it = new Scene(1, CONFIG)
  const server = it.a[2]
  it.demand(it.a[0], `SET ${KEY} 1`)
  it.demand(it.a[0], 'ACL SETUSER shop on')
  it.world.run(500)
  const put = (name: string, text: string | null) =>
    text === null ? server.disk.root.names.delete(name) : server.disk.install(`/${name}`, text)
  const damage = () => [server.node.server.damage.count, server.node.server.damage.unrepaired.size]
  /** Returns what the server knows before it has loaded its data or heard anyone. */
  const restart = (meanwhile: () => unknown) => {
    server.kill()
    meanwhile()
    server.boot()
    const { node } = server
    const known = [
      idOf(server),
      node.server.host.users.get('shop')?.enabled,
      node.backups.parts.folderChoice.origin,
    ]
    it.heal()
    it.demand(it.a[0], `SET ${KEY} 1`)
    it.world.run(300)
    return known
  }
  return { it, server, disk: server.disk, put, damage, restart }
}

describe.each(['nodes.conf', 'shared-config.state', 'backup.state'])('%s', name => {
  const twin = `${name}.twin`

  test('is restored at a start, and kept as evidence', () => {
    const { it, server, disk, put, damage, restart } = scene()
    const older = disk.text(name)
    const known = restart(() => {})
    expect(damage()).toEqual([0, 0])
    for (const [file, harm] of [
      [name, text => flipped(text, 3)],
      [name, text => '\0'.repeat(text.length)],
      [name, text => text.slice(0, 50)],
      [name, () => ''],
      [name, () => null],
      [name, () => older],
      [twin, text => flipped(text, 3)],
    ] as const) {
      const bad = harm(disk.text(file))
      put(`${file}.damaged`, null)
      expect(restart(() => put(file, bad))).toEqual(known)
      expect([damage(), disk.text(`${file}.damaged`)]).toEqual([[1, 0], bad])
    }
    it.elect(server, '')
    expect(it.ask(server, `GET ${KEY}`)).toBe(ONE)
  })

  test('is written anew by the scrub; no damage passes for an edit, nor an edit for damage', () => {
    const { it, disk, put, damage, restart } = scene()
    for (const file of [name, twin]) {
      const bad = flipped(disk.text(file), 3)
      put(file, bad)
      it.world.run(1500)
      expect([disk.text(`${file}.damaged`), examine(disk.text(file)).fault]).toEqual([bad, null])
    }
    expect(damage()).toEqual([2, 0])
    const text = disk.text(name)
    const sound = examine(text)
    const believed = [...damagesOf(text)].filter(bad => faultBeside(examine(bad), sound) === null)
    expect(believed).toEqual([text.trimEnd()])
    for (const edit of [
      text => `\xef\xbb\xbf${text.replaceAll('\n', '\r\n')}`,
      text => ` ${unstamped(text)}`,
    ]) {
      restart(() => put(name, edit(disk.text(name))))
      expect(damage()).toEqual([0, 0])
    }
  })
})

test('without a sound copy of nodes.conf, a start alone is refused', () => {
  const name = 'nodes.conf'
  const { it, server, disk, put } = scene()
  const bad = flipped(disk.text(name), 3)
  for (const each of it.servers) each.kill()
  for (const file of [name, `${name}.twin`]) put(file, bad)
  server.boot()
  it.until(() => !server.isRunning)
  expect([server.exitCode, disk.text(name)]).toEqual([1, bad])
  expect(server.log.at(-1)).toMatch(new RegExp(`/${name} is damaged: it does not match .* on purpose`))
})

test('without a sound copy of shared-config.state, the data brings the users back before any client', () => {
  const { it, server, disk, put, damage } = scene()
  it.demand(server, 'CONFIG SET key-load-delay 200000', 'CONFIG REWRITE')
  for (let n = 0; n < 5; n++) it.ask(it.servers[0], 'INCR b')
  it.demand(server, 'ACL SETUSER default -config')
  server.kill()
  for (const end of ['', '.twin']) put(`shared-config.state${end}`, '\0'.repeat(500))
  server.boot()
  it.world.run(10)
  expect(it.ask(server, 'CONFIG GET port')).toMatch(/^-NOPERM/)
  expect(damage()).toEqual([1, 0])
  expect(disk.text('shared-config.state.twin')).toContain('-config')
})

test('a node whose nodes.conf is removed with its data begins anew, as in Redis', () => {
  const { server, put, damage } = scene()
  const id = idOf(server)
  server.kill()
  for (const name of ['nodes.conf', 'dump.rdb', 'appendonlydir', 'quorum.state']) put(name, null)
  server.boot()
  expect([server.exitCode, idOf(server) === id, damage()]).toEqual([null, false, [0, 0]])
})

test('a nodes.conf that has lost its end beside a twin of an earlier save comes from the other nodes', () => {
  const { it, server, disk, put } = scene()
  const [id, older] = [idOf(server), disk.text('nodes.conf')]
  it.elect(it.a[1], '')
  it.world.run(1000)
  server.kill()
  const text = disk.text('nodes.conf')
  put('nodes.conf', text.slice(0, text.lastIndexOf('@')))
  put('nodes.conf.twin', older)
  server.boot()
  it.world.run(5000)
  expect([server.exitCode, idOf(server)]).toEqual([null, id])
})
