/** How strings are stored. A long one is written in pieces, unless it is compressed. */
import { stringType } from '../../values/string/string-type.ts'
import { NO_FEATURES } from '../dialect.ts'
import { TYPE_STRING } from '../rdb-format.ts'
import type { OnMainThread, StoredType } from './stored-type.ts'

/** Strings of at least this many bytes are long. */
const LONG_STRING = 256 * 1024

export const storedString: StoredType = {
  value: stringType,
  features: () => NO_FEATURES,
  rdbType: () => TYPE_STRING,
  writeRdb({ writer }, { records }) {
    const { valueLength } = records
    const inPieces = valueLength >= LONG_STRING && !writer.compresses(valueLength)
    if (inPieces) writer.beginString(valueLength)
    else writer.string(records.valueBytes, records.valueAt, valueLength)
    return inPieces
  },
  writeCommands({ writer }, { records }, head) {
    const { valueLength } = records
    const inPieces = valueLength >= LONG_STRING
    writer.request(3, 'SET')
    writer.bytes(head.bytes, head.keyAt, head.keyLength)
    if (inPieces) writer.begin(valueLength)
    else writer.bytes(records.valueBytes, records.valueAt, valueLength)
    return inPieces
  },
  parts: null,
}

/** `RdbReader` reads strings itself, and passes them on without building a value. */
export const stringOnMainThread: OnMainThread = { codecs: () => [], walk: null }
