/** Later runs of `holdfast init` for a cluster. test/jobs carries their commands out. */
import { cpSync, globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { init } from '../../../cli/init/init.ts'
import { changeLayout, type Layout } from '../../../cli/jobs/cluster/layout.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { scratchDirectory } from '../../support/scratch.ts'

const output = scratchDirectory('holdfast-test-init-')
afterEach(() => rmSync(output, { recursive: true, force: true }))

function stepsTo(hosts: string, shards: number): string[] {
  const said = init({ hosts: [hosts], shards, output, force: true }).join('\n')
  expect(said).not.toMatch(/Changed:|They need/)
  return said.match(/(?<=^ {5}.*)(cluster|members|ssh -t \w) .*/gm)
}

test('a new host takes a node over, and a port is not used again when that returns', () => {
  stepsTo('a,b,c', 2)
  for (const _ of [1, 2])
    expect(stepsTo('a,b,c,d', 2)).toEqual([
      'cluster add-replica a:6379,b:6379,c:6379 d:6379 --of b:6380',
      'members remove c:6380 -u a:6379,b:6379,c:6379',
      'ssh -t c sudo systemctl disable --now holdfast-6380.service',
    ])
  expect(stepsTo('e,a,b,c', 2)).toEqual(['members replace d e -u a:6379,b:6379,c:6379'])
  expect(stepsTo('a,b,c', 2)).toEqual([
    'cluster add-replica a:6379,b:6379,c:6379 c:6381 --of b:6380',
    'members remove e:6379 -u a:6379,b:6379,c:6379',
  ])
})

test('a shard comes with its hosts, and another leaves with its own', () => {
  stepsTo('a,b,c', 1)
  expect(stepsTo('a,b,c,d,e,f', 2)).toEqual(['cluster add-shard a:6379,b:6379,c:6379 d:6379,e:6379,f:6379'])
  expect(stepsTo('d,e,f', 1)).toEqual(['cluster remove-node d:6379,e:6379,f:6379 a:6379,b:6379,c:6379'])
})

test('a change whose files were reverted is forgotten', () => {
  const first = stepsTo('a,b,c', 1)
  stepsTo('a,b,c', 2)
  cpSync(join(output, '.replaced/1'), output, { recursive: true })
  expect(stepsTo('a,b,c', 1)).toEqual(first)
})

test.each([
  [{}, { shards: 3 }, 'files of servers and sentinels. To move them to shards, add --grow-from'],
  [{ shards: 3 }, {}, 'files of a cluster. Repeat --shards'],
])('only --force changes the kind of deployment, and that is a new one: %j', (first, second, why) => {
  const run = (hosts: string, flags: object) => () => init({ hosts: [hosts], output, ...flags })
  run('a,b,c', first)()
  for (const hosts of ['d,e,f', 'a,b,c']) expect(run(hosts, second)).toThrow(why)
  for (const force of [true, false])
    expect(run('d,e,f', { ...second, force })().join()).toMatch(/members found d |cluster create d:/)
})

test('a cluster without proxies gets them on request, and keeps them', () => {
  const run = (flags = {}) => init({ hosts: ['a,b,c'], shards: 3, output, force: true, ...flags }).join('\n')
  run({ proxyPort: 0 })
  expect(run()).toContain('is up to date')
  expect(run({ proxyPort: 7000 }).match(/(?<=They need:\n).*?(?=\n\n)/s)[0]).toMatch(
    /^ +cluster-require-full-coverage: .* config set --each cluster-require-full-coverage no .*$/,
  )
  expect(run({ set: ['cross-shard-writes=yes'] })).toMatch(/cross-shard-writes: +sh .*redis:\/\/a:7000/s)
  expect(
    globSync('a/*', { cwd: output })
      .filter(file => /^cross/m.test(readFileSync(join(output, file), 'utf8')))
      .sort(),
  ).toEqual(['a/proxy.conf', 'a/proxy.conf.set'])
})

test('after any changes each shard has three hosts, and the hosts have even loads', () => {
  const random = new SeededRandom(1)
  let port = 0
  let layout: Layout = [['h0', 'h1', 'h2'].map(host => ({ host, port }))]
  for (let round = 0; round < 300; round++) {
    const [shards, first] = [random.between(1, 6), random.below(3)]
    const hosts = Array.from({ length: random.between(3, 3 * shards) }, (_, at) => `h${first + at}`)
    layout = changeLayout(layout, hosts, shards, host => ({ host, port: ++port })).to
    const used = layout.map(shard => hosts.filter(host => shard.some(node => node.host === host)))
    expect(used.map(({ length }) => length)).toEqual(Array(shards).fill(3))
    const loads = hosts.map(host => used.filter(shard => shard.includes(host)).length)
    expect(Math.max(...loads) - Math.min(...loads)).toBeLessThan(2)
  }
})
