/** Digests of the keys of an RDB file. Equal values have equal digests, whatever their encodings. */
import { digestForm } from '../../../server/digest/digest-image.ts'
import { type Digest, Hasher } from '../../../server/digest/hasher.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import type { Image } from '../../../server/rdb/write/image.ts'
import type { Values } from '../../../server/values/values.ts'
import type { Visited } from '../../core/files/rdb-file.ts'

/** The head of a value without what `ofValue` adds itself. */
const BARE = { expireAt: -1, isBlessed: false, bytes: new Uint8Array(0), keyAt: 0, keyLength: 0 }

/** Each result is valid until the next call of its method. */
export class KeyDigests {
  private readonly names = new Hasher()
  private readonly contents = new Hasher()
  private readonly images = new WeakMap<Values, Image>()
  private readonly nowMs: number

  /** Fields and members that expire up to `nowMs` do not count. */
  constructor(nowMs: number) {
    this.nowMs = nowMs
  }

  /** Of its database and name. */
  idOf({ db, key }: Visited): Digest {
    this.names.double(db)
    this.names.raw(key.bytes, key.off, key.len)
    return this.names.finish()
  }

  /** Of its type, value, expiry time and blessing. */
  ofValue({ value, expireAtMs, isBlessed }: Visited): Digest {
    const { contents } = this
    contents.double(expireAtMs)
    contents.words(Number(isBlessed), Number(value instanceof ByteSlice))
    if (value instanceof ByteSlice) contents.raw(value.bytes, value.off, value.len)
    else {
      const image = this.images.getOrInsertComputed(value.values, values => this.imageOf(values))
      image.head({ ...BARE, meta: value.owner.records.meta }, -1, -1)
      image.write(value.owner)
    }
    return contents.finish()
  }

  private imageOf(values: Values): Image {
    const add = (_id: Digest, _db: number, _name: unknown, { high, low }: Digest): void =>
      this.contents.words(high, low)
    return digestForm({ wants: () => true, add }, this.nowMs)(values)
  }
}
