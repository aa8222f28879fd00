// Reading a file in pieces: those of a large file come with checksums, from a thread that may fail.
import { randomFillSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Worker } from 'node:worker_threads'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemThreads } from '../../../server/io/threads/system-threads.ts'
import {
  type FilePieces,
  type Piece,
  PlainPieces,
  STEP,
} from '../../../server/persistence/files/file-pieces.ts'
import { runTask, type Task } from '../../../server/scheduler/task.ts'
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { SystemFiles } from '../../../shared/io/disk/files.ts'
import type { OpenFile } from '../../../shared/ports/files.ts'

const content = randomFillSync(Buffer.alloc(33 * 1024 * 1024 + 12_345))
let directory: string
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'pieces-'))
  writeFileSync(join(directory, 'file'), content)
})
afterAll(() => rmSync(directory, { recursive: true }))

function piecesOf(file: OpenFile, size: number): FilePieces {
  return systemThreads.readAhead(file, size) ?? new PlainPieces(file, size)
}

function next(pieces: FilePieces): Promise<Piece | null> {
  function* read(resolve: (piece: Piece | null) => void): Task {
    resolve(yield* pieces.next())
  }
  return new Promise(resolve => runTask(read(resolve)))
}

/** The bytes in order, and how many pieces had checksums, all of which must be right. */
async function taken(pieces: FilePieces, between: (piece: number) => unknown): Promise<[Buffer, number]> {
  const parts: Buffer[] = []
  const sum = new Crc64()
  let summed = 0
  for (let piece = await next(pieces); piece !== null; piece = await next(pieces)) {
    const { bytes, length, sums } = piece
    for (let from = 0, i = 0; from < length; from += STEP, i += 2) {
      sum.update(bytes, from, Math.min(STEP, length - from))
      if (sums === null) continue
      expect([sums[i], sums[i + 1]]).toEqual([sum.low, sum.high])
      summed++
    }
    parts.push(Buffer.from(bytes.subarray(0, length)))
    await between(parts.length)
  }
  pieces.close()
  return [Buffer.concat(parts), summed]
}

test.each([
  ['a large file is summed by a thread', content.length, () => {}, Math.ceil(content.length / STEP)],
  ['a small one is not', 1000, () => {}, 0],
])('%s', async (_, size, between, steps) => {
  const file = new SystemFiles().openNow(join(directory, 'file'), 'read')
  const [bytes, summed] = await taken(piecesOf(file, size), between)
  expect(bytes.equals(content)).toBe(true)
  expect(summed).toBe(steps)
})

test('where the thread ends the rest is read without it', async () => {
  const file = new SystemFiles().openNow(join(directory, 'file'), 'read')
  const pieces = piecesOf(file, content.length)
  const { thread } = pieces as unknown as { thread: Worker }
  const [bytes, summed] = await taken(pieces, count => (count === 5 ? thread.terminate() : null))
  expect(bytes.equals(content)).toBe(true)
  expect(summed).toBeGreaterThan(0)
  expect(summed).toBeLessThan(Math.ceil(content.length / STEP))
})
