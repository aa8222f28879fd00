/** `cmsgpack.unpack` and its relatives. The open tables are in a list, so it can stop after any value. */
import { STACK_MAX } from '../../runtime/arguments.ts'
import { Work } from '../../runtime/calls.ts'
import { failure, raised } from '../../runtime/errors.ts'
import { mustStop, suspend } from '../../runtime/machine.ts'
import { Parts } from '../../runtime/text-builder.ts'
import type { Result, Value } from '../../runtime/values.ts'
import { Gathered } from './gathered.ts'

const TOO_MANY = 'too many return values at once; use unpack_one or unpack_limit instead.'
const float = new DataView(new ArrayBuffer(8))

/** A table that is being read. */
interface Open {
  readonly isMap: boolean
  /** Where its values begin and will end among those gathered. */
  readonly from: number
  readonly to: number
  /** The values that Redis holds with this table, of which it has room for STACK_MAX. */
  readonly held: number
  readonly outer: Open | null
}

export class Unpacker extends Work {
  declare readonly text: string
  declare readonly parts: Parts
  declare at: number
  declare readonly limit: number | null
  declare readonly gathered: Gathered
  declare open: Open | null

  /** @param limit the most values to read, which follow the offset after them; null: all, and no offset */
  constructor(text: string, offset: number, limit: number | null) {
    super()
    this.text = text
    this.parts = new Parts(text)
    this.at = offset
    this.limit = limit
    this.gathered = new Gathered()
    this.open = null
  }

  resume(): Result {
    const { gathered, text, limit } = this
    while (!mustStop(4)) {
      const { open } = this
      if (open === null && (this.at === text.length || gathered.count === limit)) {
        if (limit === null && gathered.count === 1) return gathered.complete(gathered.values[0] as Value)
        const values = gathered.values.slice(0, gathered.count)
        return gathered.completeAll(
          limit === null ? values : [this.at === text.length ? -1 : this.at, ...values],
        )
      }
      let value: Value | undefined
      if (open === null || gathered.count < open.to) value = this.read()
      else {
        this.open = open.outer
        value = open.isMap ? gathered.pairs(open.from) : gathered.list(open.from)
      }
      if (value !== undefined) this.add(value)
    }
    return suspend(this)
  }

  private add(value: Value): void {
    const { gathered, open } = this
    if (open?.isMap && ((gathered.count - open.from) & 1) === 1) {
      const key = gathered.values[gathered.count - 1]
      if (key === null || Number.isNaN(key)) throw raised(`table index is ${key === null ? 'nil' : 'NaN'}`)
    }
    gathered.add(value)
  }

  private slots(): number {
    const { open, gathered } = this
    if (open === null) return 1 + gathered.count
    return open.held + (open.isMap ? (gathered.count - open.from) & 1 : 1)
  }

  /** Passes so many bytes, and returns where they begin. */
  private take(count: number): number {
    const { at } = this
    if (count > this.text.length - at) throw failure('Missing bytes in input.')
    this.at = at + count
    return at
  }

  private unsigned(size: number): number {
    let n = 0
    for (let at = this.take(size); at < this.at; at++) n = n * 256 + this.text.charCodeAt(at)
    return n
  }

  private string(length: number): string {
    return this.parts.next(this.take(length), this.at)
  }

  private begin(isMap: boolean, count: number): undefined {
    const held = this.slots() + 1
    if (!isMap && held >= STACK_MAX) throw failure('stack overflow (in function mp_decode_to_lua_array)')
    const from = this.gathered.count
    this.open = {
      isMap,
      from,
      to: from + Math.min(2 ** 29, isMap ? 2 * count : count),
      held,
      outer: this.open,
    }
    return undefined
  }

  /** The next value; `undefined` if it is a table, which is then open. */
  private read(): Value | undefined {
    const type = this.text.charCodeAt(this.take(1))
    if (this.slots() >= STACK_MAX) throw failure(`stack overflow (${TOO_MANY})`)
    if (type < 0x80) return type
    if (type < 0xa0) return this.begin(type < 0x90, type & 0xf)
    if (type < 0xc0) return this.string(type & 0x1f)
    return type >= 0xe0 ? type - 0x100 : this.readLong(type)
  }

  private readLong(type: number): Value | undefined {
    switch (type) {
      case 0xc0:
        return null
      case 0xc2:
      case 0xc3:
        return type === 0xc3
      case 0xca:
        float.setUint32(0, this.unsigned(4))
        return float.getFloat32(0)
      case 0xcb:
        float.setUint32(0, this.unsigned(4))
        float.setUint32(4, this.unsigned(4))
        return float.getFloat64(0)
      case 0xcc:
      case 0xcd:
      case 0xce:
        return this.unsigned(1 << (type - 0xcc))
      case 0xd0:
      case 0xd1:
      case 0xd2: {
        const size = 1 << (type - 0xd0)
        return (this.unsigned(size) << (32 - 8 * size)) >> (32 - 8 * size)
      }
      // Redis reads the unsigned type as signed too.
      case 0xcf:
      case 0xd3:
        return (this.unsigned(4) | 0) * 2 ** 32 + this.unsigned(4)
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.string(this.unsigned(1 << (type - 0xd9)))
      case 0xdc:
      case 0xdd:
      case 0xde:
      case 0xdf:
        return this.begin(type >= 0xde, this.unsigned(2 << (type & 1)))
      default:
        throw failure('Bad data format in input.')
    }
  }
}
