/**
 * The stored form of every object:
 *
 *   "HFBK", version 1, 1 if encrypted | body | SHA-256 of the object's name and all before
 *
 * The body is a frame of Zstandard. Encrypted, it is 32 bytes of salt, that frame in AES-256-GCM with the
 * name as additional data, and the tag; key and nonce come from HKDF-SHA-256. The checksum needs no key, so
 * damage is told from a wrong key, and an object is of no use under another name.
 */
import { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto'
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { StoreError } from '../../backup/store.ts'
import { discard } from '../process/discard.ts'

const MAGIC = 'HFBK'
const VERSION = 1
const HEAD_BYTES = MAGIC.length + 2
const SALT_BYTES = 32
const TAG_BYTES = 16
const SUM_BYTES = 32
const CIPHER = 'aes-256-gcm'
const FASTEST = { [constants.ZSTD_c_compressionLevel]: 1 }

/** Node's usual 16 KiB would mean hundreds of calls for a large object. */
function chunkSizeFor(bytes: Uint8Array): number {
  return Math.min(2 ** 20, 1024 + 4 * bytes.length)
}

function checksum(name: string, pieces: readonly Uint8Array[]): Buffer {
  return pieces.reduce((hash, piece) => hash.update(piece), createHash('sha256').update(name)).digest()
}

function derive(key: string, salt: Uint8Array): [key: Buffer, nonce: Buffer] {
  const bytes = Buffer.from(hkdfSync('sha256', key, salt, 'holdfast backup', 32 + 12))
  return [bytes.subarray(0, 32), bytes.subarray(32)]
}

function encrypt(name: string, frame: Uint8Array, key: string): Buffer[] {
  const salt = randomBytes(SALT_BYTES)
  const cipher = createCipheriv(CIPHER, ...derive(key, salt)).setAAD(Buffer.from(name))
  return [salt, cipher.update(frame), cipher.final(), cipher.getAuthTag()]
}

/** Null for a wrong key. */
function decrypt(name: string, body: Buffer, key: string): Buffer | null {
  const secrets = derive(key, body.subarray(0, SALT_BYTES))
  const decipher = createDecipheriv(CIPHER, ...secrets, { authTagLength: TAG_BYTES }).setAAD(
    Buffer.from(name),
  )
  try {
    const frame = decipher.setAuthTag(body.subarray(-TAG_BYTES)).update(body.subarray(SALT_BYTES, -TAG_BYTES))
    decipher.final()
    return frame
  } catch {
    return null
  }
}

/**
 * Frees bytes that have their buffer to themselves, unless they may be a part of Node's pool. The store's
 * thread makes so few objects that V8 would let some 100 MB of buffers gather between its collections.
 */
export function release({ buffer }: Uint8Array): void {
  if (buffer.byteLength > 2 * Buffer.poolSize) discard(buffer as ArrayBuffer)
}

export function wrap(name: string, content: Uint8Array, key: string | undefined): Buffer {
  // Room for the whole frame: of several chunks, only their copy could be released.
  const chunkSize = 1024 + Math.ceil(1.01 * content.length)
  const frame = zstdCompressSync(content, { params: FASTEST, chunkSize })
  const head = Buffer.from([...Buffer.from(MAGIC), VERSION, key === undefined ? 0 : 1])
  const pieces = [head, ...(key === undefined ? [frame] : encrypt(name, frame, key))]
  const wrapped = Buffer.concat([...pieces, checksum(name, pieces)])
  for (const piece of new Set([frame, ...pieces])) release(piece)
  return wrapped
}

/**
 * With keys, a plain object is refused: anybody who can write to the store could have made it.
 * @throws StoreError
 */
export function unwrap(location: string, name: string, stored: Uint8Array, keys: readonly string[]): Buffer {
  const bytes = Buffer.from(stored.buffer, stored.byteOffset, stored.length)
  const unreadable = (why: string): StoreError => new StoreError(why, true)
  if (!checksum(name, [bytes.subarray(0, -SUM_BYTES)]).equals(bytes.subarray(-SUM_BYTES)))
    throw unreadable(`${location}/${name} is damaged: its checksum is wrong`)
  const backup = `The backup in ${location}`
  if (bytes[MAGIC.length] !== VERSION) throw unreadable(`${backup} was written by a later release`)
  const isEncrypted = bytes[MAGIC.length + 1] === 1
  if (isEncrypted && keys.length === 0) throw unreadable(`${backup} is encrypted, and no key file is named`)
  if (!isEncrypted && keys.length > 0) throw unreadable(`${backup} is not encrypted, but a key file is named`)
  const body = bytes.subarray(HEAD_BYTES, -SUM_BYTES)
  const frame = isEncrypted
    ? keys
        .values()
        .map(key => decrypt(name, body, key))
        .find(Boolean)
    : body
  if (!frame) throw unreadable(`${backup} is encrypted with another key`)
  return zstdDecompressSync(frame, { chunkSize: chunkSizeFor(frame) })
}
