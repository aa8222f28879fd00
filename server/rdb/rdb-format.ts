/**
 * The constants of the RDB format, versions 1 to 17, with Redis's names. A file consists of `REDIS` and four
 * digits of version, then opcodes and entries (type byte, key, value), the EOF opcode and, since version 5, a
 * CRC64. Valkey's own versions begin at 80, with `VALKEY` and three digits.
 */

export const MAGIC = 'REDIS'
export const MAGIC_VALKEY = 'VALKEY'
/** Valkey 9.2 can compress a file as a whole, which then begins with this, a version and a codec. */
export const MAGIC_COMPRESSED = 'VCS'
export const VERSION_MIN = 1
/** The version to write: the oldest with everything that Redis 7.0 supports, so that it can read the file. */
export const VERSION_WRITTEN = 10
/** Redis 7.2 and Valkey 8: when the consumers of streams were active. */
export const VERSION_ACTIVE_TIME = 11
/** The version to write if hash fields expire, which came with Redis 7.4. */
export const VERSION_FIELD_EXPIRY = 12
/** Redis 8.6: idempotent XADD, and metadata of keys. */
export const VERSION_IDEMPOTENCY = 13
/** Redis 8.8: XNACK, and arrays. */
export const VERSION_NACK = 14
/** Redis 8.10: hash templates. It is only read. */
export const VERSION_TEMPLATES = 15
/** Redis 8.12: compressed bitmaps, and members of sets that expire. */
export const VERSION_MEMBER_EXPIRY = 17
/** The version of Valkey 9. */
export const VERSION_VALKEY = 80
/** Valkey 9.2: path hashes, and commands between the keys. It is only read. */
export const VERSION_COMMANDS = 81
/** From this version on, a file ends with a checksum. */
export const CHECKSUM_SINCE = 5

/** Redis Enterprise: a key's place among those in RAM, and its slot. Each is followed by a number. */
export const OPCODE_RAM_LRU = 107
export const OPCODE_SLOT_NUM = 121
/** After version 15: the next key must not be evicted. */
export const OPCODE_KEY_NOEVICT = 241
/** The same number is a command in Valkey. */
export const OPCODE_HASH_TEMPLATE = 242
/** The same number is the metadata of a key in Redis, and a running import of slots in Valkey. */
export const OPCODE_KEY_META = 243
export const OPCODE_SLOT_INFO = 244
export const OPCODE_FUNCTION2 = 245
export const OPCODE_FUNCTION_PRE_GA = 246
export const OPCODE_MODULE_AUX = 247
export const OPCODE_IDLE = 248
export const OPCODE_FREQ = 249
export const OPCODE_AUX = 250
export const OPCODE_RESIZEDB = 251
export const OPCODE_EXPIRETIME_MS = 252
export const OPCODE_EXPIRETIME = 253
export const OPCODE_SELECTDB = 254
export const OPCODE_EOF = 255

/** Opcodes inside a module's value. */
export const MODULE_OPCODE_EOF = 0
export const MODULE_OPCODE_SINT = 1
export const MODULE_OPCODE_UINT = 2
export const MODULE_OPCODE_FLOAT = 3
export const MODULE_OPCODE_DOUBLE = 4
export const MODULE_OPCODE_STRING = 5

/** First byte of a length: its top two bits choose the form. */
export const LENGTH_14BIT = 0x40
export const LENGTH_32BIT = 0x80
export const LENGTH_64BIT = 0x81
/** From this value on, the "length" is the encoding of a string, named by the low six bits. */
export const ENCODED = 0xc0
export const ENCODING_INT8 = 0
export const ENCODING_INT16 = 1
export const ENCODING_INT32 = 2
export const ENCODING_LZF = 3

/** Value types: the byte before the key. */
export const TYPE_STRING = 0
export const TYPE_LIST = 1
export const TYPE_SET = 2
/** Scores as text. */
export const TYPE_ZSET = 3
export const TYPE_HASH = 4
/** Scores as eight bytes. */
export const TYPE_ZSET_2 = 5
export const TYPE_MODULE = 6
export const TYPE_MODULE_2 = 7
export const TYPE_HASH_ZIPMAP = 9
export const TYPE_LIST_ZIPLIST = 10
export const TYPE_SET_INTSET = 11
export const TYPE_ZSET_ZIPLIST = 12
export const TYPE_HASH_ZIPLIST = 13
/** Nodes are ziplists. */
export const TYPE_LIST_QUICKLIST = 14
/** Streams: since 5.0, since 7.0 (deletions, entries read), since 7.2 (when consumers were active). */
export const TYPE_STREAM_LISTPACKS = 15
export const TYPE_STREAM_LISTPACKS_2 = 19
export const TYPE_STREAM_LISTPACKS_3 = 21
/** Since Redis 8.6 (idempotency), and since 8.8 (entries that XNACK has released). */
export const TYPE_STREAM_LISTPACKS_4 = 26
export const TYPE_STREAM_LISTPACKS_5 = 27
export const TYPE_HASH_LISTPACK = 16
export const TYPE_ZSET_LISTPACK = 17
/** Nodes are listpacks, or single elements. */
export const TYPE_LIST_QUICKLIST_2 = 18
export const TYPE_SET_LISTPACK = 20
/**
 * Fields with their expiry, as in Valkey 9; before the release of Redis 7.4 the number meant something else.
 */
export const TYPE_HASH_2 = 22
/** Fields with their expiry, as in Redis 7.4. */
export const TYPE_HASH_METADATA = 24
export const TYPE_HASH_LISTPACK_EX = 25
/** The arrays of Redis 8.8. */
export const TYPE_ARRAY = 28
/** The hashes with a template of Redis 8.10. */
export const TYPE_HASH_TMPL_LP = 29
export const TYPE_HASH_TMPL_LP_REF = 30
export const TYPE_HASH_TMPL_ARRAY = 31
export const TYPE_HASH_TMPL_ARRAY_REF = 32
/** Members with their expiry, as in Redis 8.12. */
export const TYPE_SET_LISTPACK_EX = 34
export const TYPE_SET_METADATA = 35
/** Kinds of nodes in TYPE_LIST_QUICKLIST_2. */
export const NODE_PLAIN = 1
export const NODE_PACKED = 2

/** The names of the types up to version 14, by number. */
const TYPE_NAMES: readonly string[] = [
  'string',
  'list',
  'set',
  'zset',
  'hash',
  'zset-2',
  'module (pre-release form)',
  'module',
  '',
  'hash-zipmap',
  'list-ziplist',
  'set-intset',
  'zset-ziplist',
  'hash-ziplist',
  'list-quicklist',
  'stream-listpacks',
  'hash-listpack',
  'zset-listpack',
  'list-quicklist-2',
  'stream-listpacks-2',
  'set-listpack',
  'stream-listpacks-3',
  'hash-metadata (pre-release form)',
  'hash-listpack-ex (pre-release form)',
  'hash-metadata',
  'hash-listpack-ex',
  'stream-listpacks-4',
  'stream-listpacks-5',
  'array',
]

/** Whether we know all that this version, or one of its line before it, may contain. */
export function isKnownVersion(version: number): boolean {
  return version <= (version >= VERSION_VALKEY ? VERSION_COMMANDS : VERSION_MEMBER_EXPIRY)
}

/** Whether the version uses this type byte for the form that we know. */
export function isKnownForm(type: number, version: number): boolean {
  if (version >= VERSION_VALKEY) return type <= TYPE_HASH_2
  // A file of ours that is rebuilt from backups may have it too (`Dialect.hasLaterForms`).
  if (type === TYPE_SET_METADATA && version === VERSION_NACK) return true
  if (type === TYPE_SET_LISTPACK_EX || type === TYPE_SET_METADATA) return version > VERSION_TEMPLATES
  const hasTemplate = type >= TYPE_HASH_TMPL_LP && type <= TYPE_HASH_TMPL_ARRAY_REF
  return hasTemplate ? version >= VERSION_TEMPLATES : type !== TYPE_HASH_2
}

/** The name of a value type, or '' when no such version has it. */
export function typeName(type: number): string {
  return TYPE_NAMES[type] ?? ''
}
