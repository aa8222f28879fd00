// Distances against plain arithmetic, and the indexes against a search of all vectors.
import { describe, expect, it } from 'vitest'
import { Arena } from '../../../server/memory/arena.ts'
import { Blocks } from '../../../server/values/paged/blocks.ts'
import { levelFor } from '../../../server/values/vectors/graph.ts'
import { VectorIndex } from '../../../server/values/vectors/vector-index.ts'
import { SeededRandom } from '../../simulation/world/random.ts'

const random = new SeededRandom(Number(process.env.HOLDFAST_SEED ?? 1))
const GRAPH = { m: 8, efConstruction: 40 }
const bytesOf = array => new Uint8Array(array.buffer)
const floats = numbers => bytesOf(Float32Array.from(numbers))
const numbers = (length, of) => Array.from({ length }, of)

/** For 0, and for integers below 2048. */
function half(n) {
  const exponent = Math.floor(Math.log2(Math.abs(n)))
  return n === 0 ? 0 : (n < 0 ? 0x8000 : 0) | ((exponent + 14) * 1024 + Math.abs(n) * 2 ** (10 - exponent))
}

const encoders = {
  FLOAT32: floats,
  FLOAT64: list => bytesOf(Float64Array.from(list)),
  FLOAT16: list => bytesOf(Uint16Array.from(list, half)),
  BFLOAT16: list => bytesOf(Uint16Array.from(new Uint32Array(floats(list).buffer), bits => bits >>> 16)),
  INT8: list => bytesOf(Int8Array.from(list)),
  UINT8: list => Uint8Array.from(list),
}

const dot = (a, b) => a.reduce((sum, x, i) => sum + x * b[i], 0)
const metrics = {
  L2: (a, b) => dot(a, a) + dot(b, b) - 2 * dot(a, b),
  IP: (a, b) => 1 - dot(a, b),
  COSINE: (a, b) => 1 - (dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)) || 0),
}

function create(shape, graph) {
  const blocks = new Blocks(new Arena()).create(0)
  return { blocks, index: new VectorIndex(blocks, { component: 'FLOAT32', metric: 'L2', ...shape }, graph) }
}

function finish(steps, inPause = () => {}) {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value
    inPause()
  }
}

const query = (vector, more) => ({ vector, count: 10, radius: Infinity, ef: 40, filter: null, ...more })
const idsOf = found => found.map(({ id }) => id)

describe('distances', () => {
  it.each(Object.keys(encoders))('of %s are those of plain arithmetic', component => {
    const least = component === 'UINT8' ? 0 : -128
    for (const dimensions of [131, 64, 33, 7, 1]) {
      for (const [metric, expected] of Object.entries(metrics)) {
        const [a, b] = numbers(2, () => numbers(dimensions, () => least + random.below(256)))
        const { index } = create({ component, dimensions, metric }, null)
        index.set(0, encoders[component](a), 0)
        expect(index.accepts(encoders[component](b))).toBe(true)
        expect(index.distance(0, encoders[component](b))).toBeCloseTo(expected(a, b), 6)
        if (metric !== 'IP') expect(index.distance(0, encoders[component](a))).toBeCloseTo(0, 12)
      }
    }
  })

  it('are not taken of vectors that have another size or are not finite', () => {
    const { index } = create({ dimensions: 2 }, null)
    const vectors = [[1, 2], [1], [1, Number.NaN], [Infinity, 0], [1e30, 0]]
    expect(vectors.map(list => index.accepts(floats(list)))).toEqual([true, false, false, false, true])
    const halves = create({ component: 'FLOAT16', dimensions: 1 }, null).index
    expect([0x7bff, 0x7c00].map(bits => halves.accepts(bytesOf(Uint16Array.of(bits))))).toEqual([true, false])
  })
})

describe('a scan', () => {
  it('finds each vector that stays once, whatever is removed in its pauses', () => {
    const { index, blocks } = create({ dimensions: 200 }, null)
    const at = n => floats(numbers(200, (_, i) => (i === 0 ? n : 0)))
    for (let id = 0; id < 2000; id++) index.set(id, at(id), 0)
    let pauses = 0
    const found = finish(index.search(query(at(0), { count: Infinity, radius: 1500 ** 2 })), () => {
      for (let n = 0; n < 100; n++) index.remove(1 + 2 * random.below(1000))
      index.distance(0, at(++pauses))
    })
    expect(pauses).toBeGreaterThan(3)
    expect(idsOf(found).filter(id => id % 2 === 0)).toEqual(numbers(751, (_, i) => 2 * i))
    expect(idsOf(finish(index.scan(query(at(9), { count: 2 }), [2, 4, 12, 5000])))).toEqual([12, 4])
    blocks.dismantle(Infinity)
    expect(blocks.arena.used).toBe(0)
  })
})

describe('a graph', () => {
  const centers = numbers(12, () => numbers(16, () => random.below(300)))
  const some = () => floats(centers[random.below(centers.length)].map(x => x + random.below(100)))
  const put = (index, id, vector = some()) => index.set(id, vector, levelFor(random.below(2 ** 32), GRAPH.m))

  function recall(index, more = {}) {
    let [hits, all] = [0, 0]
    for (let n = 0; n < 30; n++) {
      const asked = query(some(), more)
      const exact = new Set(idsOf(finish(index.scan(asked, null))))
      hits += finish(index.search(asked)).filter(({ id }) => exact.has(id)).length
      all += exact.size
    }
    return hits / all
  }

  it('keeps its recall with filters and ranges, and through replacements and removals', () => {
    const { index, blocks } = create({ dimensions: 16 }, GRAPH)
    const empty = blocks.footprint
    for (let id = 0; id < 2000; id++) put(index, id)
    expect(recall(index)).toBeGreaterThan(0.95)
    expect(recall(index, { filter: id => id % 7 === 0 })).toBeGreaterThan(0.95)
    expect(recall(index, { filter: id => id % 500 === 0 })).toBe(1)
    expect(recall(index, { count: Infinity, radius: 20_000 })).toBeGreaterThan(0.95)
    for (let n = 0; n < 1500; n++) put(index, random.below(2000))
    expect(recall(index)).toBeGreaterThan(0.95)
    for (let id = 0; id < 2000; id++) if (id % 5 !== 0) index.remove(id)
    expect(index.size).toBe(400)
    expect(recall(index, { ef: 20 })).toBeGreaterThan(0.95)
    for (let id = 0; id < 2000; id += 5) index.remove(id)
    expect(finish(index.search(query(some())))).toEqual([])
    expect(blocks.footprint).toBeLessThan(empty + 16_000)
  })

  it('finds its way among many equal vectors', () => {
    const { index } = create({ dimensions: 16 }, GRAPH)
    const vectors = numbers(10, some)
    for (let id = 0; id < 600; id++) put(index, id, vectors[Math.floor(id / 60)])
    for (const vector of vectors) expect(finish(index.search(query(vector, { ef: 100 })))[9].distance).toBe(0)
  })
})
