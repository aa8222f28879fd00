/**
 * Reads a large file ahead of the main thread and computes its checksums (started by `summed-pieces.ts`): for
 * each buffer that it receives, it returns the next bytes of the file.
 */
import { readSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import type { FilledPiece, ReadingOrder } from './summed-pieces.ts'

const port = parentPort!
const { fd, step } = workerData as ReadingOrder
const sum = new Crc64()
let position = 0

port.on('message', (memory: ArrayBuffer) => {
  const bytes = new Uint8Array(memory)
  const length = readSync(fd, bytes, 0, bytes.length, position)
  const sums = new Int32Array(2 * Math.ceil(length / step))
  for (let from = 0, i = 0; from < length; from += step) {
    sum.update(bytes, from, Math.min(step, length - from))
    sums[i++] = sum.low
    sums[i++] = sum.high
  }
  position += length
  port.postMessage({ memory, length, sums } satisfies FilledPiece, [memory])
})
