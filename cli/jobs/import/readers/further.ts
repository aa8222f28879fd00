/** The readers of JSON, arrays, filters, time series and vector sets. */
import { listIn, pairsIn } from '../../../core/connect/values.ts'
import { ask, type Context, doubleText, pages, type Reader, type Reading, Unreadable } from './reader.ts'

const LAST_INDEX = 2n ** 64n - 2n
const QUANTIZATIONS: Record<string, string> = { f32: 'NOQUANT', int8: 'Q8', bin: 'BIN' }
const VECTORS_AT_ONCE = 64

export function* readJson({ key, out }: Context): Reading {
  const text = yield* ask<string | null>('JSON.GET', key)
  if (text !== null) out.command('JSON.SET', ['$', text])
}

export function* readArray({ key, out, portion }: Context): Reading {
  yield* pages<[index: string, value: string]>(
    portion,
    (last, count) => {
      const start = last === undefined ? 0n : BigInt(last[0]) + 1n
      return start > LAST_INDEX ? null : ['ARSCAN', key, String(start), String(LAST_INDEX), 'LIMIT', count]
    },
    items => out.elements('ARMSET', items.flat()),
  )
  out.command('ARSEEK', [(yield* ask<string | null>('ARNEXT', key)) ?? String(LAST_INDEX + 1n)])
}

export function filterReader(family: 'BF' | 'CF'): Reader {
  return function* ({ key, out }) {
    for (let cursor = '0'; ;) {
      const [next, chunk] = yield* ask<[string, string]>(`${family}.SCANDUMP`, key, cursor)
      if (next === '0' && cursor === '0') throw new Unreadable('only DUMP reads an empty filter')
      if (next === '0') return
      out.command(`${family}.LOADCHUNK`, [next, chunk])
      cursor = next
    }
  }
}

export function* readSeries({ key, out, portion }: Context): Reading {
  const info = pairsIn(yield* ask('TS.INFO', key))
  const retention = ['RETENTION', String(info.retentionTime)]
  const form = ['ENCODING', String(info.chunkType), 'CHUNK_SIZE', String(info.chunkSize)]
  const policy = ['DUPLICATE_POLICY', String(info.duplicatePolicy ?? 'block')]
  const labels = listIn<string[]>(info.labels).flat()
  out.command('TS.CREATE', [
    ...retention,
    ...form,
    ...policy,
    ...(labels.length > 0 ? ['LABELS', ...labels] : []),
  ])
  yield* pages<[time: string, value: string]>(
    portion,
    (last, count) => ['TS.RANGE', key, last ? String(BigInt(last[0]) + 1n) : '-', '+', 'COUNT', count],
    samples => {
      for (const [time, value] of samples) out.command('TS.ADD', [time, doubleText(value)])
    },
  )
  // Earlier, this would drop samples that the source has.
  const ignored = [info.ignoreMaxTimeDiff, info.ignoreMaxValDiff].map(each => doubleText(String(each ?? 0)))
  if (ignored.some(each => each !== '0')) out.command('TS.ALTER', ['IGNORE', ...ignored])
  if (listIn(info.rules).length > 0) out.lacks('the rules of TS.CREATERULE')
}

export function* readVectors({ key, out }: Context): Reading {
  const info = pairsIn(yield* ask('VINFO', key))
  const quantization = QUANTIZATIONS[String(info['quant-type'])]
  if (Number(info['projection-input-dim']) > 0 || quantization === undefined)
    throw new Unreadable('only DUMP reads a vector set with REDUCE')
  for (let start = '-'; ;) {
    const names = yield* ask<string[]>('VRANGE', key, start, '+', String(VECTORS_AT_ONCE))
    if (names.length === 0) return
    const vectors = yield names.map(name => ['VEMB', key, name])
    const attributes = yield names.map(name => ['VGETATTR', key, name])
    for (const [at, name] of names.entries()) {
      const vector = listIn(vectors[at])
      if (vector.length === 0) continue
      const rest = [name, quantization, 'M', String(info['hnsw-m'])]
      if (attributes[at] !== null) rest.push('SETATTR', String(attributes[at]))
      out.command('VADD', ['VALUES', String(vector.length), ...vector, ...rest], rest)
      out.vector(vector)
    }
    start = `(${names.at(-1)}`
  }
}
