/*
 * The `maxmemory` that `up` and `init` derive from a machine. With it a full server refuses writes; without
 * it the system would kill one server after the other.
 */

/** What a process takes beside its data, and the system for itself. */
const RESERVE_MIB = 256
/** Hosts of one size differ by a few megabytes, and should get the same limit. */
const STEP_MIB = 64

/** In MiB: two thirds of each server's share, which leaves room for the bound of docs/memory.md. */
export function maxmemoryFor(machineMib: number, servers: number): number {
  const share = (machineMib - RESERVE_MIB * (servers + 1)) / servers
  return Math.max(1, Math.floor((2 * share) / 3 / STEP_MIB)) * STEP_MIB
}

/** The same as a command of the shell, for the machine that runs it. */
export function maxmemoryCommand(servers: number): string {
  const steps = `(kib - ${1024 * RESERVE_MIB * (servers + 1)}) * 2 / ${1024 * 3 * servers * STEP_MIB}`
  return `read -r _ kib _ </proc/meminfo; n=$((${steps})); echo $(((n < 1 ? 1 : n) * ${STEP_MIB}))`
}
