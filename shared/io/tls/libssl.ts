/** The OpenSSL that Node contains, as far as `link-cipher.ts` needs it. Addresses are bigints. */
import { loadFfi } from '../ffi.ts'
import { bindCalls } from '../loop/bare-calls.ts'
import { LINK_SUITE } from './link-key.ts'

const SET_MIN_PROTO_VERSION = 123
const TLS_1_3 = 0x304n
const VERIFY_PEER = 1

const ffi = loadFfi()

/** Those that run for each message. */
export const { calls: bare } = bindCalls({
  BIO_read: ['u64', 'u64', 'i32'],
  BIO_write: ['u64', 'u64', 'i32'],
  SSL_read: ['u64', 'u64', 'i32'],
  SSL_write: ['u64', 'u64', 'i32'],
  SSL_want: ['u64'],
})

const library = ffi.dlopen(null, {
  TLS_method: { return: 'u64', arguments: [] },
  SSL_CTX_new: { return: 'u64', arguments: ['u64'] },
  SSL_CTX_ctrl: { return: 'i64', arguments: ['u64', 'i32', 'i64', 'u64'] },
  SSL_CTX_set_ciphersuites: { return: 'i32', arguments: ['u64', 'pointer'] },
  SSL_CTX_set_num_tickets: { return: 'i32', arguments: ['u64', 'u64'] },
  SSL_set_verify: { return: 'void', arguments: ['u64', 'i32', 'u64'] },
  SSL_CTX_set_psk_client_callback: { return: 'void', arguments: ['u64', 'u64'] },
  SSL_CTX_set_psk_server_callback: { return: 'void', arguments: ['u64', 'u64'] },
  BIO_s_mem: { return: 'u64', arguments: [] },
  BIO_new: { return: 'u64', arguments: ['u64'] },
  SSL_new: { return: 'u64', arguments: ['u64'] },
  SSL_set_bio: { return: 'void', arguments: ['u64', 'u64', 'u64'] },
  SSL_connect: { return: 'i32', arguments: ['u64'] },
  SSL_accept: { return: 'i32', arguments: ['u64'] },
  SSL_session_reused: { return: 'i32', arguments: ['u64'] },
  SSL_get_shutdown: { return: 'i32', arguments: ['u64'] },
  SSL_free: { return: 'void', arguments: ['u64'] },
  ERR_peek_error: { return: 'u64', arguments: [] },
  ERR_reason_error_string: { return: 'u64', arguments: ['u64'] },
  ERR_clear_error: { return: 'void', arguments: [] },
})

export const ssl = library.functions

/** The caller's key and its name; or how the other side finds the key of a name. */
export type Keying = { psk: Uint8Array; identity: string } | ((identity: string) => Uint8Array | null)

/** OpenSSL asks for it during `shake`. */
let keying: Keying | null = null

function putKey(key: Uint8Array | null, at: bigint, room: number): number {
  if (key === null || key.length > room) return 0
  ffi.exportBuffer(Buffer.from(key), at, room)
  return key.length
}

const nameKey = library.lib.registerCallback(
  { return: 'u32', arguments: ['u64', 'u64', 'u64', 'u32', 'u64', 'u32'] },
  (_ssl, _hint, identityAt, identityRoom, keyAt, keyRoom) => {
    if (keying === null || typeof keying === 'function' || keying.identity.length >= identityRoom) return 0
    ffi.exportString(keying.identity, identityAt, identityRoom)
    return putKey(keying.psk, keyAt, keyRoom)
  },
)

const findKey = library.lib.registerCallback(
  { return: 'u32', arguments: ['u64', 'u64', 'u64', 'u32'] },
  (_ssl, identityAt, keyAt, keyRoom) =>
    typeof keying === 'function' ? putKey(keying(ffi.toString(identityAt) ?? ''), keyAt, keyRoom) : 0,
)

/** For both sides. It has no certificate and trusts none, so only a key can complete a handshake. */
export const context: bigint = ssl.SSL_CTX_new(ssl.TLS_method())
if (context === 0n) throw new Error('OpenSSL makes no context')
ssl.SSL_CTX_ctrl(context, SET_MIN_PROTO_VERSION, TLS_1_3, 0n)
ssl.SSL_CTX_set_ciphersuites(context, Buffer.from(`${LINK_SUITE}\0`))
ssl.SSL_CTX_set_num_tickets(context, 0n)
ssl.SSL_CTX_set_psk_client_callback(context, nameKey)
ssl.SSL_CTX_set_psk_server_callback(context, findKey)

/** Takes a handshake as far as it goes. Returns whether it is complete. */
export function shake(session: bigint, given: Keying): boolean {
  keying = given
  if (typeof given !== 'function') ssl.SSL_set_verify(session, VERIFY_PEER, 0n)
  const result = typeof given === 'function' ? ssl.SSL_accept(session) : ssl.SSL_connect(session)
  keying = null
  return result === 1
}

/** Empties OpenSSL's queue of errors, which Node shares, and returns the first. */
export function takeError(): string {
  const reason = ffi.toString(ssl.ERR_reason_error_string(ssl.ERR_peek_error()))
  ssl.ERR_clear_error()
  return reason ?? 'an error of TLS'
}
