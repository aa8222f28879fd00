/* The graphs of search indexes through files and full syncs, also when they are stale or damaged. */
import { expect, test } from 'vitest'
import { documentsIn, headOf, pieceOf } from '../../../server/search/graphs/format.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { flipped } from '../../support/small-files.ts'
import { floats, parsed } from '../commands/search/search-room.ts'
import { NodeGroup } from './group.ts'

const COUNT = 300
const FILE = 'appendonlydir.graphs'
const FIELD = 'VECTOR HNSW 10 TYPE FLOAT32 DIM 3 DISTANCE_METRIC L2 M 6 EF_CONSTRUCTION 40'

const indexAt = ({ node }: Machine) => node.search.indexes.get('i')

/** All links by key. A graph that is built anew has others, since the scan has another order. */
function linksAt(machine: Machine): string[] {
  const { store } = indexAt(machine)
  const name = (id: number) => store.documents.nameOf(id)
  const links: string[] = []
  for (const field of store.graphFields)
    for (let id = 0; id < store.documents.blocks.count; id++)
      for (const [level, { earlier }] of store.vectorsOf(field).saved(id)?.lists.entries() ?? [])
        for (const to of earlier)
          links.push(`${field.name} ${level} ${[name(id), name(to.id)].sort()} ${to.distance}`)
  return links.sort()
}

class Group extends NodeGroup {
  readonly vectors = new Map<string, string>()

  constructor(config = 'appendonly yes') {
    super(config)
    this.say(`FT.CREATE i SCHEMA v ${FIELD} t TAG w ${FIELD}`)
    for (let n = 0; n < COUNT; n++) this.put(`k${n}`)
    this.say('HSET plain t x')
    this.world.run(1500)
  }

  say(line: string) {
    return this.ask(this.a, ...line.split(' '))
  }

  put(key: string): void {
    const draw = () => floats(...[0, 0, 0].map(() => this.world.random.below(10_000)))
    this.vectors.set(key, draw())
    this.ask(this.a, 'HSET', key, 'v', this.vectors.get(key)!, ...(key.endsWith('0') ? ['w', draw()] : []))
  }

  /** Deletes, changes or adds a key. */
  churn(): void {
    const key = `k${this.world.random.below(COUNT + 50)}`
    if (this.world.random.below(2) === 0) return this.put(key)
    this.vectors.delete(key)
    this.say(`DEL ${key}`)
  }

  restartWith(graphs: string | null): void {
    this.a.kill()
    if (graphs !== null) this.a.disk.install(`/${FILE}`, graphs)
    this.a.boot()
    this.world.run(500)
  }

  /** The graph leads to each vector, and the index has nothing else. */
  expectRight(machine = this.a): void {
    const client = new VirtualClient(this.world, machine.host)
    expect(client.ask('FT.SEARCH i * LIMIT 0 0')).toBe(`*1\r\n:${this.vectors.size + 1}`)
    client.replies.length = 0
    const query = ['FT.SEARCH', 'i', '*=>[KNN 1 @v $q EF_RUNTIME 30]', 'NOCONTENT', 'DIALECT', '2']
    for (const vector of this.vectors.values())
      client.write(Buffer.from(encodeRequest([...query, 'PARAMS', '2', 'q', vector])).toString('latin1'))
    this.world.runUntil(() => client.replies.length === this.vectors.size)
    expect(client.replies.map(reply => parsed(`${reply}\r\n`)[1])).toEqual([...this.vectors.keys()])
  }
}

test.each([
  ['an RDB file', 'appendonly no', 'SAVE', null],
  ['the base of an append only file', 'appendonly yes', 'BGREWRITEAOF', ''],
  ['the file beside an incremental one', 'appendonly yes', 'PING', null],
])('a killed server has the same graphs from %s, twice', (_, config, command, file) => {
  const group = new Group(config)
  const before = linksAt(group.a)
  for (let round = 0; round < 2; round++) {
    group.say(command)
    group.world.run(500)
    group.restartWith(file)
    expect(linksAt(group.a)).toEqual(before)
  }
  group.expectRight()
})

test('a full sync brings the graphs, also from a server that has not restored them yet', () => {
  const group = new Group()
  const before = linksAt(group.a)
  const b = group.replica('b')
  group.expectRight(b)
  expect(linksAt(b)).toEqual(before)
  group.a.onCreate = ({ search }) => (search.indexes.slice = () => false)
  group.restartWith(null)
  const c = group.replica('c')
  group.expectRight(c)
  expect([indexAt(group.a).isRestoring, linksAt(c)]).toEqual([true, before])
})

test.each([10, 300, 1000])('graphs that are %i changes old', changes => {
  const group = new Group()
  const old = group.a.disk.text(FILE)
  for (let n = 0; n < changes; n++) group.churn()
  group.restartWith(old)
  group.expectRight()
})

function fileOf(pieces: Uint8Array[]): string {
  const framed = pieces.flatMap(piece => [new Uint8Array(Uint32Array.of(piece.length).buffer), piece])
  return Buffer.concat(framed).toString('latin1')
}

test('keys change during the save and during the restoration', () => {
  const group = new Group()
  const pieces: Uint8Array[] = []
  for (const piece of group.a.node.search.saveGraphs()) {
    if (piece) pieces.push(piece)
    for (let n = 0; n < 20; n++) group.churn()
  }
  group.a.onCreate = ({ search }) => (search.indexes.slice = () => false)
  group.restartWith(fileOf(pieces))
  expect(indexAt(group.a).isRestoring).toBe(true)
  for (let step = 0; indexAt(group.a).isBuilding; step++) {
    indexAt(group.a).build()
    if (step % 4 === 0) group.churn()
  }
  group.expectRight()
})

test('a save has the vectors that are added while it runs', () => {
  const group = new Group()
  const steps = group.a.node.search.saveGraphs()
  steps.next()
  for (let n = 0; n < 100; n++) group.put(`late${n}`)
  const pieces = [...steps].filter(Boolean) as Buffer[]
  expect(pieces.flatMap(piece => documentsIn(piece, indexAt(group.a).store.graphFields)).length).toBe(
    COUNT + 100,
  )
  group.restartWith(fileOf(pieces))
  group.expectRight()
})

test('a damaged file', () => {
  const group = new Group()
  const text = group.a.disk.text(FILE)!
  const spoilt = (at: number) => `${text.slice(0, at)}\xff\xfe\xfd${text.slice(at + 3)}`
  for (const damaged of [text.slice(0, -9), '\0'.repeat(999), ...[0, 4, 12, 25, 5000].map(spoilt)]) {
    group.restartWith(damaged)
    group.expectRight()
  }
})

test('damage is reported, by the scrub and at a start, and the file is written anew', () => {
  const group = new Group('appendonly yes\nscrub-interval 1')
  const { a, world } = group
  const bad = flipped(a.disk.text(FILE)!, 5000)
  for (const harm of [() => a.disk.install(`/${FILE}`, bad), () => group.restartWith(bad)]) {
    harm()
    world.run(3000)
    expect(a.node.server.damage).toMatchObject({ count: 1, unrepaired: { size: 0 } })
    expect(a.disk.text(`${FILE}.damaged`)).toBe(bad)
    const before = linksAt(a)
    group.restartWith(null)
    world.run(1500)
    expect([a.node.server.damage.count, linksAt(a)]).toEqual([0, before])
  }
})

test('impossible links under a right checksum', () => {
  const group = new Group()
  const pieces = [...group.a.node.search.saveGraphs()].filter(Boolean) as Buffer[]
  const documents = pieces.flatMap(piece => documentsIn(piece, indexAt(group.a).store.graphFields))
  const forged = documents.map(({ id, key, nodes }) => {
    const earlier = [id, 0, 0, -1, 2 ** 30].map(to => ({ id: to, distance: id % 2 ? Number.NaN : 1e9 }))
    return {
      id,
      key,
      nodes: nodes.map(node => node && { ...node, lists: node.lists.map(() => ({ degree: 5, earlier })) }),
    }
  })
  group.restartWith(fileOf([pieceOf(headOf(pieces[0])!, [...forged, ...forged])]))
  group.expectRight()
})

test('the file is written again after a failure, and goes with the last graph', () => {
  const group = new Group()
  const { disk } = group.a
  const old = disk.text(FILE)
  group.restart(group.a)
  disk.room = 0
  group.world.run(2000)
  expect(group.a.log.join()).toContain(`Cannot save the vector graphs in ${FILE}`)
  disk.room = Number.POSITIVE_INFINITY
  expect(disk.text(FILE)).toBe(old)
  group.world.run(61_000)
  expect(disk.text(FILE)).not.toBe(old)
  group.say('FT.DROPINDEX i')
  group.world.run(1500)
  expect(disk.text(FILE)).toBeNull()
})

test('the graph of documents with several vectors is restored, also if one of them has changed', () => {
  const group = new NodeGroup('appendonly yes')
  const say = (line: string, ...more: string[]) => group.ask(group.a, ...line.split(' '), ...more)
  const graph = () => indexAt(group.a).store.vectorsOf(indexAt(group.a).definition.fields[0])
  const nodes = () =>
    Array.from({ length: 120 }, (_, n) =>
      graph()
        .saved(n >> 2, n & 3)
        ?.lists.map(({ earlier }) => earlier.map(({ distance }) => distance).sort()),
    )
  const restart = () => {
    group.world.run(1500)
    group.a.kill()
    group.a.boot()
    group.world.run(500)
  }
  say(`FT.CREATE i ON JSON SCHEMA $[*] AS v ${FIELD}`)
  const draw = () => [0, 0, 0].map(() => group.world.random.below(1000))
  for (let n = 0; n < 30; n++)
    say(`JSON.SET k${n} $`, JSON.stringify(Array.from({ length: 1 + (n % 4) }, draw)))
  const before = nodes()
  restart()
  expect([nodes(), graph().size]).toEqual([before, 73])
  say('JSON.SET k3 $[1] [-9,-9,-9]')
  restart()
  expect([graph().distance(3, Buffer.from(floats(-9, -9, -9), 'latin1')), graph().size]).toEqual([0, 73])
})
