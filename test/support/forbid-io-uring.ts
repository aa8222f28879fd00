/*
 * Loaded into a server with --import: a seccomp filter on io_uring_setup. With FORBID=refuse the call fails,
 * as in a container; with FORBID=kill it ends the process, as under some service managers.
 */
import { loadFfi } from '../../shared/io/ffi.ts'

const IO_URING_SETUP = 425n
const [LOAD_NUMBER, JUMP_IF_EQUAL, RETURN] = [0x20n, 0x15n, 0x06n]
const [ALLOW, EPERM, KILL_PROCESS] = [0x7fff0000n, 0x00050001n, 0x80000000n]
const [PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER] = [22, 38, 2n]

const step = (code: bigint, value: bigint, elseSkip = 0n) => code | (elseSkip << 24n) | (value << 32n)

const ffi = loadFfi()
const { prctl } = ffi.dlopen(null, {
  prctl: { return: 'i32', arguments: ['i32', 'u64', 'u64', 'u64', 'u64'] },
}).functions
const steps = new BigUint64Array([
  step(LOAD_NUMBER, 0n),
  step(JUMP_IF_EQUAL, IO_URING_SETUP, 1n),
  step(RETURN, process.env.FORBID === 'kill' ? KILL_PROCESS : EPERM),
  step(RETURN, ALLOW),
])
const filter = new BigUint64Array([BigInt(steps.length), ffi.getRawPointer(steps)])
if (
  prctl(PR_SET_NO_NEW_PRIVS, 1n, 0n, 0n, 0n) !== 0 ||
  prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ffi.getRawPointer(filter), 0n, 0n) !== 0
)
  throw new Error('the seccomp filter was refused')
