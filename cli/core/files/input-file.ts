/**
 * Opens the data that the user names: a file, a pipe, or `-` for stdin, each plain or in gzip. The tools read
 * their input more than once, so all but a plain file is first copied to a temporary file. That has no name,
 * and disappears however the process ends.
 */
import { randomUUID } from 'node:crypto'
import {
  closeSync,
  createReadStream,
  ftruncateSync,
  openSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import type { RdbSink } from '../../../server/rdb/write/rdb-writer.ts'
import { orCannot, sentence } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { shell } from '../io/ports.ts'
import { OpenFile } from './rdb-file.ts'

const GZIP = Buffer.from([0x1f, 0x8b])

export async function openInput(path: string): Promise<OpenFile> {
  if (path === '-' && shell().stdin.isTTY) throw new Mistake('- reads stdin; redirect it, or name a file.')
  const file = await openPlain(path)
  if (!file.read(0, GZIP.length).equals(GZIP)) return file
  using packed = file
  return await copyOf(packed.path, fill => pipeline(packed.pieces(), createGunzip(), fill))
}

async function openPlain(path: string): Promise<OpenFile> {
  if (path === '-') return copyOf('stdin', fill => fill(shell().stdin))
  const isPipe = orCannot(`read ${path}`, () => statSync(path)).isFIFO()
  return isPipe ? copyOf(path, fill => fill(createReadStream(path))) : new OpenFile(path)
}

type Fill = (pieces: AsyncIterable<Buffer>) => Promise<void>

function copyOf(name: string, read: (fill: Fill) => Promise<void>): Promise<OpenFile> {
  return temporaryFile(name, sink =>
    read(async pieces => {
      for await (const piece of pieces) sink(piece, piece.length)
    }),
  )
}

/** A file with what `write` passes to its sink. `name` is what messages call it. */
export async function temporaryFile(
  name: string,
  write: (sink: RdbSink, rewind: () => void) => Promise<void>,
): Promise<OpenFile> {
  const writing = <T>(act: () => T) => orCannot(`copy ${name} to ${tmpdir()} (TMPDIR)`, act)
  const temporary = join(tmpdir(), `holdfast-${randomUUID()}`)
  const fd = writing(() => openSync(temporary, 'ax+', 0o600))
  unlinkSync(temporary)
  try {
    await write(
      (chunk, length) => writing(() => writeFileSync(fd, chunk.subarray(0, length))),
      () => writing(() => ftruncateSync(fd)),
    )
    return new OpenFile(name, fd)
  } catch (error) {
    closeSync(fd)
    throw error instanceof Mistake
      ? error
      : new Mistake(sentence(`Cannot read ${name}: ${(error as Error).message}`))
  }
}
