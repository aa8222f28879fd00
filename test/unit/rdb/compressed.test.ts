/* Files that Valkey 9.2 has compressed as a whole. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { constants, zstdCompressSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { OpenFile, readRdb } from '../../../cli/core/files/rdb-file.ts'
import { RdbError } from '../../../server/rdb/rdb-error.ts'
import { RdbReader } from '../../../server/rdb/read/rdb-reader.ts'

const VALUE = ''.padEnd(200_000, 'the quick brown fox jumps over the lazy dog, and then some more. ')
const PLAIN = Buffer.from(`VALKEY081\0\x01k\x80\0\x03\x0d\x40${VALUE}\xff${'\0'.repeat(8)}`, 'latin1')
/** What `lz4 -B4 -BD -BX --content-size` makes of it: linked blocks, and every checksum. */
const LZ4 = [
  '04224d185c405a0d030000000000de5d010000ff4356414c4b455930383100016b8000030d4074686520717569636b20',
  '62726f776e20666f78206a756d7073206f76657220746865206c617a7920646f672c20616e64207468656e20736f6d65',
  '206d6f72652e204100',
  'ff'.repeat(256),
  '96506d6f72652eff097ad20a0100000faf',
  'ff'.repeat(257),
  'e85062726f776eaf04328a4a010000f12220666f78206a756d7073206f76657220746865206c617a7920646f672c2061',
  '6e64207468656e20736f6d65206d6f72652e2200bf717569636b2062726f776e4100',
  'ff'.repeat(256),
  'a7506f76657220d5885d891b0000000ff0ffffffffffffffffffffffffffff4b90ff000000000000000070cffb4e0000',
  '0000ed356d81',
].join('')

const zstd = (plain: Buffer): Buffer =>
  zstdCompressSync(plain, { params: { [constants.ZSTD_c_checksumFlag]: 1 } })
const fileOf = (codec: number, frame: Buffer): Buffer =>
  Buffer.from([...Buffer.from('VCS'), 1, codec, 0, 1, ...frame])

/** The number of bytes taken, and whether the value was right at the end; or `refused`. */
function read(file: Uint8Array, step = file.length) {
  let [taken, value, isRight] = [0, '', false]
  const reader = new RdbReader({
    header() {},
    aux() {},
    selectDb() {},
    resizeDb() {},
    functionLibrary() {},
    string(key, found) {
      value = key.text() + found.text()
    },
    end() {
      isRight = value === `k${VALUE}`
    },
  })
  try {
    for (let at = 0; at < file.length; at += step) taken += reader.push(file.subarray(at, at + step))
    reader.finish()
  } catch (error) {
    if (error instanceof RdbError && !isRight) return 'refused'
    throw error
  }
  return { taken, isRight }
}

describe.each([
  ['LZ4', fileOf(1, Buffer.from(LZ4, 'hex'))],
  ['Zstandard', fileOf(2, zstd(PLAIN))],
])('%s', (_, file) => {
  const whole = { taken: file.length, isRight: true }

  test.each([1, 2, 5, 10_000])('is read up to its end in pieces of %i bytes', step => {
    expect(read(Buffer.concat([file, Buffer.from('*1\r\n')]), step)).toEqual(whole)
  })

  test('no cut and no flipped bit gives other data', () => {
    for (let at = 0; at < file.length; at += file[at] === 0xff ? 7 : 1) {
      expect(read(file.subarray(0, at))).toBe('refused')
      expect(['refused', whole]).toContainEqual(read(file.with(at, file[at]! ^ (1 << (at % 8)))))
    }
  })
})

test('a whole frame with a part of the data is refused', () => {
  expect(read(fileOf(2, zstd(PLAIN.subarray(0, -1))))).toBe('refused')
})

test('a tool can wait for its target within a small file that expands a lot', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-compressed-'))
  const path = join(directory.path, 'dump.rdb')
  const keys = Array(200).fill(PLAIN.subarray(9, -9))
  writeFileSync(path, fileOf(2, zstd(Buffer.concat([PLAIN.subarray(0, 9), ...keys, PLAIN.subarray(-9)]))))
  using file = new OpenFile(path)
  const keysByPiece = [0]
  const contents = await readRdb(
    file,
    () => void keysByPiece.unshift(0),
    () => keysByPiece[0]++,
  )
  expect([contents.keys, contents.hasChecksum]).toEqual([200, false])
  expect(Math.max(...keysByPiece)).toBeLessThan(50)
})
